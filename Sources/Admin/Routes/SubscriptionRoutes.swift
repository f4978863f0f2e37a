import Statistics
import Catalog
import Bytes
import Broker
import TopicLog

/// `…/{topic}/subscriptions` and `…/{topic}/subscription/{name}/…`
struct SubscriptionRoutes {
  private static let partitionedWarning: String =
    "Applied to every partition; Pulsar accepts a position only for a single partition"

  var services: AdminServices
  var domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let domain = domain
    let topic = "\(AdminRoutes.base)/\(domain.rawValue)/:tenant/:namespace/:topic"
    let one = "\(topic)/subscription/:subscription"

    routes.get("\(topic)/subscriptions", needs: .consume) { request in
      var names: Set<Name> = []
      try await services.forEachPart(of: try request.topic(domain)) { part in
        names.formUnion(try await services.broker.subscriptions.subscriptions(of: part).lazy.map(Name.init))
      }
      return try .json(names.sorted().map(\.text))
    }
    routes.put(one, needs: .consume) { request in
      let topic = try request.topic(domain)
      let name = try request.parameter("subscription")
      let start = request.isBodyEmpty ? nil : try request.json(MessageIDBody.self, "message id")
      let isReplicated = try request.flag("replicated")
      var created = false
      var conflict: BrokerError?
      for part in try await services.parts(of: topic) {
        do {
          try await services.broker.subscriptions.createSubscription(
            name, on: part, at: start?.initialPosition ?? .latest, isReplicated: isReplicated,
            properties: start?.properties ?? [:])
          created = true
        } catch let error as BrokerError where error.kind == .conflict {
          conflict = error
        }
      }
      if let conflict, !created { throw conflict }
      return .noContent
    }
    routes.delete(one, needs: .consume) { request in
      let force = try request.flag("force")
      let name = try request.parameter("subscription")
      try await services.forEachPart(having: name, of: try request.topic(domain)) { part in
        try await services.broker.subscriptions.deleteSubscription(name, on: part, force: force)
      }
      guard domain == .nonPersistent, !force else { return .noContent }
      return .noContent(
        warning: "Pulsar answers 404 here: it deletes a non-persistent subscription when its last consumer leaves")
    }
    registerPositions(&routes, topic, one)
    registerProperties(&routes, one)
  }

  private func registerPositions(_ routes: inout RouteBuilder, _ topic: String, _ one: String) {
    let services = services
    let domain = domain
    let warnings: TopicWarnings = TopicWarnings(services: services, domain: domain)
    routes.post("\(one)/resetcursor", needs: .consume) { request in
      let name = try request.parameter("subscription")
      let body = try request.json(MessageIDBody.self, "message id")
      let topic = try request.topic(domain)
      let isPartitioned: Bool = try await services.policies.partitions(of: topic) != nil
      if !body.isEnd, isPartitioned {
        throw AdminFailure(
          405, "Cannot reset a partitioned topic to a message id: specify a partition, or reset by time")
      }
      if let skipped = body.skippedInBatch, skipped > 0 {
        try await services.topicHost.subscriptions.resetCursor(name, on: topic, to: body.position, skipping: skipped)
        return .noContent
      }
      try await services.forEachPart(having: name, of: topic) { part in
        try await services.broker.subscriptions.resetCursor(
          name, on: part, to: body.position, isExcluded: !body.isEnd && body.isExcluded == true)
      }
      return .noContent(warning: isPartitioned ? Self.partitionedWarning : nil)
    }
    routes.post("\(one)/resetcursor/:timestamp", needs: .consume) { request in
      let name = try request.parameter("subscription")
      let timestamp = try request.number("timestamp")
      try await services.forEachPart(having: name, of: try request.topic(domain)) { part in
        try await services.broker.subscriptions.resetCursor(name, on: part, toTimestampMs: timestamp)
      }
      return .noContent
    }
    routes.post("\(one)/skip/:count", needs: .consume) { request in
      let name = try request.parameter("subscription")
      let count = try request.number("count")
      guard count >= 0 else { throw PolicyError(.preconditionFailed, "The number of messages must not be negative") }
      let topic = try request.topic(domain)
      if try await services.policies.partitions(of: topic) != nil {
        throw AdminFailure(405, "Skip messages on a partitioned topic is not allowed: specify a partition")
      }
      try await services.broker.subscriptions.skip(Int(clamping: count), of: name, on: topic)
      return .noContent
    }
    routes.post("\(one)/skip_all", needs: .consume) { request in
      let name = try request.parameter("subscription")
      try await services.forEachPart(having: name, of: try request.topic(domain)) { part in
        try await services.broker.subscriptions.skipAll(of: name, on: part)
      }
      return .noContent
    }
    routes.post("\(one)/expireMessages", needs: .consume) { request in
      let name = try request.parameter("subscription")
      let body = try request.json(MessageIDBody.self, "message id")
      let topic = try request.topic(domain)
      let isPartitioned: Bool = try await services.policies.partitions(of: topic) != nil
      if !body.isEnd, isPartitioned {
        throw AdminFailure(
          405, "Cannot expire messages by message id on a partitioned topic: specify a partition, or expire by time")
      }
      try await services.forEachPart(having: name, of: topic) { part in
        try await services.broker.subscriptions.expireMessages(
          through: body.position, isExcluded: !body.isEnd && body.isExcluded == true, of: name, on: part)
      }
      return .noContent(warning: isPartitioned ? Self.partitionedWarning : nil)
    }
    routes.post("\(one)/expireMessages/:seconds", needs: .consume) { request in
      let name = try request.parameter("subscription")
      let seconds = try Self.age(request)
      var warning: String?
      try await services.forEachPart(having: name, of: try request.topic(domain)) { part in
        if warning == nil { warning = try await warnings.ofExpiry(name, on: part) }
        try await services.broker.subscriptions.expireMessages(olderThanSeconds: seconds, of: name, on: part)
      }
      return .noContent(warning: warning)
    }
    routes.post("\(topic)/all_subscription/expireMessages/:seconds", needs: .administer) { request in
      let seconds = try Self.age(request)
      var warning: String?
      try await services.forEachPart(of: try request.topic(domain)) { part in
        if warning == nil { warning = try await warnings.ofExpiry(nil, on: part) }
        try await services.broker.subscriptions.expireMessages(olderThanSeconds: seconds, of: nil, on: part)
      }
      return .noContent(warning: warning)
    }
  }

  private static func age(_ request: AdminRequest) throws -> Int {
    let seconds = try request.number("seconds")
    guard seconds >= 0, seconds <= Int64(Int32.max) else {
      throw PolicyError(.preconditionFailed, "Invalid message age \(seconds) s: must be between 0 and \(Int32.max)")
    }
    return Int(seconds)
  }

  private func registerProperties(_ routes: inout RouteBuilder, _ one: String) {
    let services = services
    let domain = domain
    routes.get("\(one)/properties", needs: .consume) { request in
      let name = try request.parameter("subscription")
      var properties: NameMap<String> = [:]
      try await services.forEachPart(having: name, of: try request.topic(domain)) { part in
        let stats = try await services.broker.statistics.topicStats(part, StatsOptions())
        guard let subscription = stats.subscriptions[name] else {
          throw BrokerError.subscriptionNotFound(name, part)
        }
        properties.merge(subscription.subscriptionProperties) { $1 }
      }
      return try .json(properties)
    }
    routes.put("\(one)/properties", needs: .consume) { request in
      let name: String = try request.parameter("subscription")
      let properties: NameMap<String> =
        request.isBodyEmpty ? [:] : try request.json(NameMap<String>.self, "subscription properties")
      try await services.forEachPart(having: name, of: try request.topic(domain)) { part in
        try await services.topicHost.subscriptions.setProperties(properties, of: name, on: part)
      }
      return .noContent
    }
    routes.get("\(one)/replicatedSubscriptionStatus", needs: .consume) { request in
      let name = try request.parameter("subscription")
      var answer: [String: Bool] = [:]
      try await services.forEachPart(of: try request.topic(domain)) { part in
        let stats = try await services.broker.statistics.topicStats(part, StatsOptions())
        guard let subscription = stats.subscriptions[name] else {
          throw BrokerError.subscriptionNotFound(name, part)
        }
        answer[part.description] = subscription.isReplicated
      }
      return try .json(answer)
    }
    routes.post("\(one)/replicatedSubscriptionStatus", needs: .consume) { request in
      let (name, isOn) = (try request.parameter("subscription"), try request.json(Bool.self, "true or false"))
      try await services.forEachPart(having: name, of: try request.topic(domain)) { part in
        try await services.broker.subscriptions.setReplicated(isOn, subscription: name, on: part)
      }
      return .noContent
    }
  }
}
