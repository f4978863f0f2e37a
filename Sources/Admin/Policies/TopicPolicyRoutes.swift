import Catalog
import JSONCoding

/// `…/{topic}/{policy}?isGlobal&applied`: the table of topic policies, and the few that need more than a field.
struct TopicPolicyRoutes {
  var services: AdminServices
  var domain: TopicDomain

  func register(_ routes: inout RouteBuilder) {
    let one = "\(AdminRoutes.base)/\(domain.rawValue)/:tenant/:namespace/:topic"
    for endpoint in TopicPolicyEndpoint.all { register(endpoint, &routes, one) }
    // Routes below replace those of the table.

    let policies = services.policies
    let domain = domain
    routes.set("\(one)/messageTTL", needs: .administer) { request in
      // Pulsar's tools name the value in the query.
      let seconds =
        try request.queryNumber("messageTTL") ?? (request.isBodyEmpty ? nil : request.value(Int.self, "messageTTL"))
      try await policies.updateTopicPolicies(
        try request.wholeTopic(domain), isGlobal: try request.flag("isGlobal"), request.edit(of: .policy("messageTTL"))
      ) {
        $0.messageTTLInSeconds = seconds
      }
      return .noContent
    }
    routes.set("\(one)/backlogQuota", needs: .administer) { request in
      let type = try NamespaceRoutes.quotaType(request)
      let quota = try request.backlogQuota()
      try await policies.updateTopicPolicies(
        try request.wholeTopic(domain), isGlobal: try request.flag("isGlobal"),
        request.edit(of: .backlogQuota(type: type))
      ) {
        $0.backlogQuotaMap = ($0.backlogQuotaMap ?? [:]).merging([type: quota]) { $1 }
      }
      return try await services.quotaOrRetentionChanged(in: request.namespace, topic: request.topic(domain))
    }
    routes.delete("\(one)/backlogQuota", needs: .administer) { request in
      let type = try NamespaceRoutes.quotaType(request)
      try await policies.updateTopicPolicies(
        try request.wholeTopic(domain), isGlobal: try request.flag("isGlobal"),
        request.edit(of: .backlogQuota(type: type))
      ) {
        $0.backlogQuotaMap?[type] = nil
        if $0.backlogQuotaMap?.isEmpty == true { $0.backlogQuotaMap = nil }
      }
      return .noContent
    }
    routes.delete("\(one)/policies", needs: .administer) { request in
      try await policies.clearTopicPolicies(try request.wholeTopic(domain))
      return .noContent
    }
    registerReplication(&routes, one)
  }

  private func registerReplication(_ routes: inout RouteBuilder, _ one: String) {
    let policies = services.policies
    let domain = domain
    routes.set("\(one)/replication", needs: .administer) { request in
      let topic = try request.wholeTopic(domain)
      let clusters = request.isBodyEmpty ? [] : try request.json([String].self, "list of clusters")
      guard !clusters.isEmpty else {
        throw PolicyError(.preconditionFailed, "ClusterIds should not be null or empty")
      }
      try policies.validate(clusters: clusters, of: topic.namespace)
      let allowed = try await policies.policies(for: topic.namespace).allowedClusters
      if !allowed.isEmpty, let outside = clusters.first(where: { !allowed.contains($0) }) {
        throw PolicyError(
          .badRequest, "Cluster [\(outside)] is not in the list of allowed clusters of namespace \(topic.namespace)")
      }
      let warning: String? = try await PartitionComparison(services: services, namespace: topic.namespace, topic: topic)
        .run(for: clusters, request)
      try await policies.updateTopicPolicies(topic, isGlobal: try request.flag("isGlobal")) {
        $0.replicationClusters = clusters
      }
      return .noContent(warning: warning)
    }
  }

  private func register(
    _ endpoint: TopicPolicyEndpoint, _ routes: inout RouteBuilder, _ one: String
  ) {
    let policies = services.policies
    let cluster = services.localCluster
    let domain = domain
    let services = services
    routes.get("\(one)/\(endpoint.path)", needs: .administer) { request in
      let topic = try request.topic(domain)
      let inherited: NamespacePolicies = try await policies.policies(for: topic.namespace)
      let record = try await policies.topicPolicies(for: topic)
      if try request.flag("applied") {
        let defaults: PolicyDefaults = services.shownDefaults(for: record.effective, in: inherited)
        var applied: TopicPolicies = record.effective
        let offload: OffloadPolicy = OffloadPolicy(
          topic: applied, namespace: inherited, broker: services.offloadDefaults)
        applied.offloadPolicies = offload.completing(applied.offloadPolicies ?? inherited.offloadPolicies)
        return try endpoint.get(applied.hidingSecrets, (inherited.hidingSecrets, defaults), cluster)
      }
      let own = try request.flag("isGlobal") ? record.global : record.local
      return try endpoint.get(own.hidingSecrets, nil, cluster)
    }
    routes.delete("\(one)/\(endpoint.path)", needs: .administer) { request in
      try await policies.updateTopicPolicies(
        try request.wholeTopic(domain), isGlobal: try request.flag("isGlobal"), request.edit(of: .policy(endpoint.path))
      ) {
        endpoint.clear(&$0)
      }
      return .noContent
    }
    routes.set("\(one)/\(endpoint.path)", needs: .administer) { request in
      if endpoint.path == "persistence" {
        try await services.check(try request.value(PersistencePolicies.self, endpoint.path))
      }
      try await services.authorize(topicPolicy: endpoint.facts, request)
      var offload: JSONValue?
      if endpoint.path == "offloadPolicies" {
        offload = try await services.authorizedOffloadPolicy(of: request.wholeTopic(domain), request)
      }
      try await policies.updateTopicPolicies(
        try request.wholeTopic(domain), isGlobal: try request.flag("isGlobal"), request.edit(of: .policy(endpoint.path))
      ) {
        try endpoint.set(&$0, request)
        if let offload { $0.offloadPolicies = offload }
      }
      if endpoint.path == "delayedDelivery" { return services.storedDelayedDelivery(request) }
      if endpoint.path == "retention" {
        return try await services.quotaOrRetentionChanged(in: request.namespace, topic: request.topic(domain))
      }
      guard endpoint.path == "offloadPolicies" else { return services.stored(endpoint.facts) }
      return .noContent(
        warning: try await services.offloadPolicyChanged(in: request.namespace, topic: request.topic(domain)))
    }
  }
}
