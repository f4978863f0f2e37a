import Catalog
import Bytes
import Statistics
import TopicLog

/// `/admin/v2/{persistent|non-persistent}/{tenant}/{namespace}[/{topic}]`: the life of topics.
struct TopicRoutes {
  var services: AdminServices
  var domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let domain = domain
    let namespace = "\(AdminRoutes.base)/\(domain.rawValue)/:tenant/:namespace"
    let one = "\(namespace)/:topic"

    routes.creation(one) { request in
      let properties = request.isBodyEmpty ? [:] : try request.json(NameMap<String>.self, "topic properties")
      let topic = try properties.isEmpty ? request.topic(domain) : request.wholeTopic(domain)
      try services.authorizeCreation(of: topic, hasProperties: !properties.isEmpty, request)
      try await services.broker.creator.createTopic(topic, properties: properties)
      return .noContent(warning: TopicWarnings.ofProperties(properties))
    }
    routes.delete(one, needs: .administer) { request in
      let topic = try request.topic(domain)
      if try await services.policies.partitions(of: topic) != nil {
        throw PolicyError(.notFound, "\(topic) is a partitioned topic: delete it at …/partitions")
      }
      if try request.flag("allRegions") {
        return try await services.deleteInAllRegions(topic, isPartitioned: false, force: try request.flag("force"))
      }
      try await services.broker.deleter.deleteTopic(topic, force: try request.flag("force"))
      try await forgetGrants(on: topic)
      return .noContent
    }
    routes.put("\(one)/unload", needs: .administer) { request in
      try await services.forEachPart(of: try request.topic(domain)) {
        try await services.broker.operations.unloadTopic($0)
      }
      return .noContent
    }
    routes.post("\(one)/terminate", needs: .administer) { request in
      let topic = try request.topic(domain)
      if try await services.policies.partitions(of: topic) != nil {
        throw AdminFailure(405, "Termination of a partitioned topic is not allowed: use …/terminate/partitions")
      }
      try await services.policies.requireUnprotected(topic.namespace, to: "terminate topic \(topic)")
      return try .json(MessageIDBody(try await services.broker.operations.terminateTopic(topic), of: topic))
    }
    routes.post("\(one)/terminate/partitions", needs: .administer) { request in
      let topic = try request.topic(domain)
      guard try await services.broker.creator.partitions(of: topic, allowAutoCreation: false) > 0 else {
        throw AdminFailure(405, "Termination of a non-partitioned topic is not allowed here: use …/terminate")
      }
      try await services.policies.requireUnprotected(topic.namespace, to: "terminate topic \(topic)")
      var ends: [String: MessageIDBody] = [:]
      try await services.forEachPart(of: topic) { part in
        ends[String(part.partition ?? -1)] = MessageIDBody(
          try await services.broker.operations.terminateTopic(part), of: part)
      }
      return try .json(ends)
    }
    routes.post("\(one)/trim", needs: .administer) { request in
      try await services.forEachPart(of: try request.topic(domain)) {
        try await services.broker.operations.trimTopic($0)
      }
      return .noContent
    }
    routes.delete("\(one)/truncate", needs: .administer) { request in
      try await services.forEachPart(of: try request.topic(domain)) { part in
        let subscriptions = try await services.broker.statistics.topicStats(part, StatsOptions()).subscriptions
        for name in try await services.broker.subscriptions.durableSubscriptions(of: part) {
          // Freeing one region's disk must not clear the backlog of the others. Unlike a skip, expiry is not replicated.
          if subscriptions[name]?.isReplicated == true {
            try await services.broker.subscriptions.expireMessages(
              through: .latest, isExcluded: false, of: name, on: part)
          } else {
            try await services.broker.subscriptions.skipAll(of: name, on: part)
          }
        }
        try await services.broker.operations.truncateTopic(part)
      }
      guard try await services.policies.isProtected(request.namespace) else { return .noContent }
      return .noContent(
        warning: "The messages stay readable for the namespace's protection time, and are then deleted. To undo this, "
          + "run `meridian topics reset-cursor` on any durable subscription of the topic; create one if it has none. "
          + "A failover also cancels the deletion")
    }
    registerPartitions(&routes, one)
    routes.warning(TopicWarnings(services: services, domain: domain).ofMissingTopic) { registerProperties(&$0, one) }
    registerPermissions(&routes, one)
    CompactionRoutes(services: services, domain: domain).register(&routes, one)
  }

  private func registerPartitions(_ routes: inout RouteBuilder, _ one: String) {
    let services = services
    let domain = domain
    routes.get("\(one)/partitions", needs: .lookUp) { request in
      let topic = try request.topic(domain)
      if let coordinators = try services.coordinatorLookup(of: topic, for: request) {
        return try .json(PartitionsAnswer(PartitionedTopicMetadata(partitions: coordinators.partitions)))
      }
      let create = try request.flag("checkAllowAutoCreation")
      // Admin tools do not send this parameter.
      if request.query["checkAllowAutoCreation"] != nil,
        let count = try await services.clientQueries(for: request)?.partitions(of: topic, allowAutoCreation: create)
      {
        return try .json(PartitionsAnswer(PartitionedTopicMetadata(partitions: count)))
      }
      let count = try await services.broker.creator.partitions(of: topic, allowAutoCreation: create)
      var metadata = count > 0 ? try await services.policies.partitions(of: topic) : nil
      if metadata != nil, let synced = services.policies.cachedTopicPolicyRecord(for: topic)?.local.properties {
        let own = metadata?.properties ?? [:]
        metadata?.properties = own.merging(synced) { $1 }
      }
      return try .json(PartitionsAnswer(metadata ?? PartitionedTopicMetadata(partitions: count)))
    }
    routes.creation("\(one)/partitions") { request in
      let topic = try request.topic(domain)
      let wanted = try PartitionsBody(request)
      guard topic.partition == nil else {
        throw PolicyError(.preconditionFailed, "Partitioned Topic Name should not contain '-partition-': \(topic)")
      }
      let isLocalOnly: Bool = try request.flag("createLocalTopicOnly")
      try services.authorizeCreation(of: topic, hasProperties: !wanted.properties.isEmpty, request)
      try await services.broker.creator.createPartitionedTopic(
        topic, partitions: wanted.partitions, properties: wanted.properties, isLocalOnly: isLocalOnly)
      return .noContent(
        warning: TopicWarnings.ofProperties(wanted.properties) ?? services.warning(topic, isLocalOnly: isLocalOnly))
    }
    routes.post("\(one)/partitions", needs: .administer) { request in
      let wanted = try PartitionsBody(request)
      let topic = try request.topic(domain)
      try await requireGrowth(of: topic, to: wanted.partitions)
      let isLocalOnly: Bool = try request.flag("updateLocalTopicOnly")
      try await services.broker.creator.updatePartitions(topic, to: wanted.partitions, isLocalOnly: isLocalOnly)
      return .noContent(warning: services.warning(topic, isLocalOnly: isLocalOnly))
    }
    routes.delete("\(one)/partitions", needs: .administer) { request in
      if try request.flag("allRegions") {
        let topic = try request.topic(domain)
        return try await services.deleteInAllRegions(topic, isPartitioned: true, force: try request.flag("force"))
      }
      try await services.broker.deleter.deletePartitionedTopic(
        try request.topic(domain), force: try request.flag("force"))
      try await forgetGrants(on: request.topic(domain))
      return .noContent
    }
    routes.post("\(one)/createMissedPartitions", needs: .lookUp) { request in
      let topic = try request.topic(domain)
      _ = try await services.partitionedTopic(topic)
      try await services.broker.creator.createMissingPartitions(of: topic)
      return .noContent
    }
  }

  private func requireGrowth(of topic: TopicName, to wanted: Int) async throws {
    _ = try await services.policies.policies(for: topic.namespace)
    guard let current = try await services.policies.partitions(of: topic)?.partitions else {
      throw PolicyError(
        .conflict, "Topic \(topic) is not the partitioned topic: only a partitioned topic can get more partitions")
    }
    guard wanted >= current else {
      throw PolicyError(
        .unprocessable, "Desired partitions \(wanted) can't be less than the current partitions \(current)")
    }
  }

  private func registerProperties(_ routes: inout RouteBuilder, _ one: String) {
    let domain = domain
    let policies = services.policies
    routes.get("\(one)/properties", needs: .lookUp) { request in
      try .json(await policies.properties(of: request.topic(domain)))
    }
    routes.put("\(one)/properties", needs: .administer) { request in
      let topic = try request.wholeTopic(domain)
      let properties = try request.json(NameMap<String>.self, "topic properties")
      try await policies.updateProperties(of: topic) { $0.merge(properties) { $1 } }
      return .noContent(warning: TopicWarnings.ofProperties(properties))
    }
    routes.delete("\(one)/properties", needs: .administer) { request in
      let topic = try request.wholeTopic(domain)
      guard let key = request.query["key"] else { throw PolicyError(.badRequest, "The query parameter key is missing") }
      try await policies.updateProperties(of: topic) { $0[key] = nil }
      return .noContent
    }
  }

  private func registerPermissions(_ routes: inout RouteBuilder, _ one: String) {
    let domain = domain
    let policies = services.policies
    routes.get("\(one)/permissions", needs: .administer) { request in
      let topic = try request.topic(domain)
      let auth = try await policies.policies(for: topic.namespace).authPolicies ?? AuthPolicies()
      return try .json(auth.grants(on: topic))
    }
    routes.set("\(one)/permissions/:role", needs: .administer) { request in
      let topic = try request.topic(domain)
      let role = try request.parameter("role")
      let actions = try NamespaceRoutes.actions(request)
      try await policies.updateNamespace(topic.namespace) { present in
        var auth = present.authPolicies ?? AuthPolicies()
        auth.topicAuth[topic.description, default: [:]][role] = actions
        present.authPolicies = auth
      }
      return services.granted(actions)
    }
    routes.delete("\(one)/permissions/:role", needs: .administer) { request in
      let topic = try request.topic(domain)
      let role = try request.parameter("role")
      var wasGranted: Bool = false
      try await policies.updateNamespace(topic.namespace, services.revocation(request)) { present in
        wasGranted = try present.authPolicies?.revoke(role, on: topic) ?? false
      }
      return .noContent(
        warning: wasGranted ? nil : "Nothing was revoked: \(role) has no grant on \(topic)")
    }
  }

  /// A later topic of that name must not inherit them.
  private func forgetGrants(on topic: TopicName) async throws {
    try await services.policies.revokeGrants(onDeleted: topic, isEverywhere: false)
  }
}

/// The body that names partitions: a number, or an object with properties too.
private struct PartitionsBody {
  private struct Long: Decodable {
    var partitions: Int
    var properties: NameMap<String>?
  }

  var partitions: Int
  var properties: NameMap<String> = [:]

  init(_ request: AdminRequest) throws {
    let first = request.body.first { $0 != 0x20 && $0 != 0x0a && $0 != 0x0d && $0 != 0x09 }
    if first == UInt8(ascii: "{") {
      let long = try request.json(Long.self, "partitions")
      partitions = long.partitions
      properties = long.properties ?? [:]
    } else {
      partitions = try request.json(Int.self, "number of partitions")
    }
    guard partitions > 0 else { throw AdminFailure(406, "Number of partitions should be more than 0") }
  }
}

/// Partition metadata as Pulsar answers it: `properties` is never missing.
struct PartitionsAnswer: Codable, Equatable {
  var partitions: Int
  var deleted: Bool
  var properties: NameMap<String>

  init(_ metadata: PartitionedTopicMetadata) {
    partitions = metadata.partitions
    deleted = metadata.deleted
    properties = metadata.properties ?? [:]
  }
}
