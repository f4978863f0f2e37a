import Broker
import Bytes
import Catalog
import FailoverService
import JSONCoding

/// `/admin/v2/namespaces/{tenant}/{namespace}/{policy}`: the table of policies, and the few that need more than a field.
struct NamespacePolicyRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let policies = services.policies
    let cluster = services.localCluster
    let one = "\(AdminRoutes.base)/namespaces/:tenant/:namespace"
    for endpoint in NamespacePolicyEndpoint.all {
      let key = PolicySyncKey.policy(endpoint.path)
      routes.get("\(one)/\(endpoint.path)", needs: .administer) { request in
        var stored: NamespacePolicies = try await policies.policies(for: request.namespace)
        let offload: OffloadPolicy = OffloadPolicy(topic: nil, namespace: stored, broker: OffloadFields())
        stored.offloadPolicies = offload.completing(stored.offloadPolicies)
        return try endpoint.get(stored.hidingSecrets, services.configuration.defaults, cluster)
      }
      routes.set("\(one)/\(endpoint.path)", needs: endpoint.facts.isForSuperusers ? .operate : .administer) { request in
        var warning: String?
        var offload: JSONValue?
        switch endpoint.path {
        case "persistence":
          let persistence = try request.value(PersistencePolicies.self, endpoint.path)
          try await services.check(persistence)
          let affinity = try await policies.policies(for: try request.namespace).bookieAffinityGroup
          if let affinity { warning = try await services.shortage(of: affinity, persistence) }
        case "persistence/bookieAffinity":
          let persistence = try await policies.policies(for: try request.namespace).persistence
          warning = try await services.shortage(of: request.value(BookieAffinityGroup.self, endpoint.path), persistence)
        case "protection": try await services.requireProtectingBrokers(for: request.namespace)
        case "offloadPolicies": offload = try await services.authorizedNamespaceOffloadPolicy(request)
        case "isAllowAutoUpdateSchema": try await services.storeReplicatorExemption(request)
        case "backup":
          try await services.backups.enable(request.value(BackupPolicy.self, endpoint.path), in: request.namespace)
          return .noContent
        case "migration":
          guard let broker = services.sources.member else { break }
          try await PulsarMigration(broker: broker, reports: services.sources.mesh).setMigrated(
            request.value(Bool.self, endpoint.path), request.namespace)
          return .noContent
        default: break
        }
        var edit: PolicyEdit = try request.edit(of: key)
        edit.mayStopBackup = services.isSuperuser(request)
        try await policies.updateNamespace(try request.namespace, edit) {
          try endpoint.set(&$0, request, cluster)
          if let offload { $0.offloadPolicies = offload }
          $0.alignOffloadPolicy(changedAt: endpoint.path)
        }
        if endpoint.path == "protection" {
          try await services.protectionChanged(in: request.namespace)
        }
        if endpoint.path == "delayedDelivery" { return services.storedDelayedDelivery(request) }
        if endpoint.path == "retention" { return try await services.quotaOrRetentionChanged(in: request.namespace) }
        if endpoint.path == "residencyDeny" {
          warning = services.warning(denying: try await policies.policies(for: request.namespace).residencyDeny)
          if let stopped = try await services.stoppedBackupWarning(in: request.namespace) {
            warning = warning.map { "\(stopped). \($0)" } ?? stopped
          }
        }
        if endpoint.path.hasPrefix("offload") {
          warning = try await services.offloadPolicyChanged(in: request.namespace)
        }
        return warning == nil ? services.stored(endpoint.facts) : .noContent(warning: warning)
      }
      routes.delete("\(one)/\(endpoint.path)", needs: endpoint.facts.isForSuperusers ? .operate : .administer) {
        request in
        if endpoint.path == "backup", let backups = services.sources.backups {
          try await backups.disable(request.namespace)
          return .noContent
        }
        if endpoint.path == "migration", let broker = services.sources.member {
          try await PulsarMigration(broker: broker, reports: services.sources.mesh).setMigrated(
            false, request.namespace)
        }
        try await policies.updateNamespace(try request.namespace, request.edit(of: key)) {
          endpoint.clear(&$0, cluster)
          $0.alignOffloadPolicy(changedAt: endpoint.path)
        }
        if endpoint.path == "protection" { try await services.protectionChanged(in: request.namespace) }
        return .noContent
      }
    }
    routes.delete("\(one)/removeOffloadPolicies", needs: .administer) { request in
      try await policies.updateNamespace(try request.namespace) {
        ($0.offloadPolicies, $0.offloadDeletionLagMs) = (nil, nil)
        ($0.offloadThreshold, $0.offloadThresholdInSeconds) = (nil, nil)
      }
      return .noContent
    }
    registerClusters(&routes, one)
    registerProperties(&routes, one)
    routes.post("/meridian/v1/namespaces/:tenant/:namespace/unset", needs: .operate) { try await unset($0) }
    PolicySyncRoutes(services: services).register(&routes)
  }

  /// The key is in the body, because a stored name can be empty or too long for a path.
  private func unset(_ request: AdminRequest) async throws -> AdminResponse {
    let text: String = try request.json(String.self, "key")
    switch PolicySyncKey(text) {
    case nil, .policy?:
      throw PolicyError(.badRequest, "Invalid key \(text.shown): expected e.g. grant/ROLE or property/NAME")
    case let key?:
      try await services.policies.updateNamespace(request.namespace, services.revocation(request)) {
        try $0.setShared(key, to: nil, in: services.localCluster)
      }
    }
    var answer: AdminResponse = .noContent
    answer.audited = text
    return answer
  }

  private func registerClusters(_ routes: inout RouteBuilder, _ one: String) {
    let policies = services.policies
    routes.get("\(one)/replication", needs: .administer) { request in
      try .json(await policies.policies(for: try request.namespace).replicationClusters)
    }
    routes.post("\(one)/replication", needs: .administer) { request in
      let clusters: [String] = request.isBodyEmpty ? [] : try request.json([String].self, "list of clusters")
      try await services.authorize(replicationClusters: clusters, request)
      let warning: String? = try await PartitionComparison(services: services, namespace: request.namespace)
        .run(for: clusters, request)
      try await policies.setReplicationClusters(try request.namespace, clusters)
      return .noContent(warning: warning)
    }
    routes.get("\(one)/allowedClusters", needs: .administer) { request in
      try .json(await policies.policies(for: try request.namespace).allowedClusters)
    }
    routes.post("\(one)/allowedClusters", needs: .administer) { request in
      try await policies.setAllowedClusters(
        try request.namespace, request.isBodyEmpty ? [] : try request.json([String].self, "list of clusters"),
        mayStopBackup: services.isSuperuser(request))
      return .noContent(warning: try await services.stoppedBackupWarning(in: request.namespace))
    }
    routes.post("\(one)/resourcegroup/:group", needs: .administer) { request in
      let group = try request.parameter("group")
      try await policies.updateNamespace(try request.namespace) { $0.resourceGroupName = group }
      return services.stored(PolicyTable.shared.resourceGroupName.facts)
    }
  }

  private func registerProperties(_ routes: inout RouteBuilder, _ one: String) {
    let policies = services.policies
    // Setting properties adds to those that are there; the table's replacing form is not Pulsar's.
    routes.set("\(one)/properties", needs: .administer) { request in
      let properties = try request.json(NameMap<String>.self, "properties")
      try await policies.updateNamespace(try request.namespace) { $0.properties.merge(properties) { $1 } }
      return .noContent
    }
    routes.get("\(one)/property/:key", needs: .administer) { request in
      let key = try request.parameter("key")
      return try await policies.policies(for: request.namespace).properties[key].map { .text($0) } ?? .noContent
    }
    routes.set("\(one)/property/:key/:value", needs: .administer) { request in
      let key = try request.parameter("key")
      let value = try request.parameter("value")
      try await policies.updateNamespace(try request.namespace) { $0.properties[key] = value }
      return .noContent
    }
    routes.delete("\(one)/property/:key", needs: .administer) { request in
      let key = try request.parameter("key")
      var removed: String?
      try await policies.updateNamespace(try request.namespace) { removed = $0.properties.removeValue(forKey: key) }
      return removed.map { .text($0) } ?? .noContent
    }
  }
}
