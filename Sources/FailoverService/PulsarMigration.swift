import Broker
import Catalog
import Failover
import MeshHealth

/// Pulsar's cluster and namespace migration, as a planned failover that the broker of the old region coordinates.
package struct PulsarMigration: Sendable {
  private let broker: Broker
  private var policies: PolicyStore { broker.policies }

  private let reports: (any MeshReporting)?

  package init(broker: Broker, reports: (any MeshReporting)?) { (self.broker, self.reports) = (broker, reports) }

  /// Moves the clients of a namespace to the URLs that the cluster's migration names, or makes all regions active again.
  package func setMigrated(_ isMigrated: Bool, _ namespace: NamespaceName) async throws {
    let present = try await policies.policies(for: namespace)
    guard isMigrated else { return present.migrated ? try await end(namespace) : () }
    let url = try await policies.cluster(policies.localCluster).migratedClusterUrl
    let (target, address) = try target(at: url, among: broker.resolver.destinations(of: namespace))
    try await requireMovable(namespace, to: target)
    try await move(namespace, to: target, at: address)
  }

  /// The same for all namespaces that are replicated to the cluster at `url`. Returns the number of those that stay.
  package func setClusterMigrated(_ isMigrated: Bool, to url: ClusterUrl?) async throws -> Int {
    let all = policies.namespaces()
    var staying = 0
    if isMigrated {
      let (target, address) = try target(at: url, among: Set(all.flatMap(broker.resolver.destinations)))
      let moving = all.filter { broker.resolver.destinations(of: $0).contains(target) }
      for namespace in moving { try await requireMovable(namespace, to: target) }
      for namespace in moving { try await move(namespace, to: target, at: address) }
      staying = all.count - moving.count
    } else if try await policies.cluster(policies.localCluster).migrated == true {
      for namespace in all { try await setMigrated(false, namespace) }
    }
    try await policies.update(.cluster(policies.localCluster), ClusterData.self) { present in
      var data = present
      data?.migrated = isMigrated
      data?.migratedClusterUrl = url
      return data
    }
    return staying
  }

  /// Clients may reach a cluster at other URLs than links do, so URLs that match no cluster stand for the only destination.
  private func target(at url: ClusterUrl?, among destinations: Set<String>) throws -> (String, BrokerAddress?) {
    func address(_ cluster: String) -> BrokerAddress { BrokerAddress(policies.cachedCluster(cluster) ?? ClusterData()) }
    let wanted = BrokerAddress(
      ClusterData(
        serviceUrl: url?.serviceUrl, serviceUrlTls: url?.serviceUrlTls, brokerServiceUrl: url?.brokerServiceUrl,
        brokerServiceUrlTls: url?.brokerServiceUrlTls))
    let urls = Set(wanted.urls).subtracting([""])
    let named = policies.clusters().filter { !urls.isDisjoint(with: address($0).urls) }
    let candidates = named.isEmpty ? destinations : destinations.intersection(named)
    guard candidates.count == 1, let target = candidates.first else {
      throw BrokerError(
        .preconditionFailed,
        "Migration requires replication to the new cluster, and a migration URL that identifies it; messages are "
          + "replicated to \(destinations.isEmpty ? "no cluster" : destinations.sorted().joined(separator: ", "))")
    }
    return (target, urls.isEmpty ? nil : wanted)
  }

  private func requireMovable(_ namespace: NamespaceName, to target: String) async throws {
    try await refusing(namespace) {
      if let active = broker.resolver.home(of: namespace).region, active != policies.localCluster {
        guard active == target else { throw FailoverError(.refused, "it is active in region \(active)") }
        return
      }
      try await PlannedMove(namespace, to: target, .migration, broker, reports).requireReady()
    }
  }

  private func move(_ namespace: NamespaceName, to target: String, at address: BrokerAddress?) async throws {
    let links: LinkedFailover = LinkedFailover(broker: broker)
    let address: BrokerAddress =
      if let address { address } else { try await links.clientAddress(of: target, in: namespace) }
    try await refusing(namespace) {
      try await PlannedMove(namespace, to: target, .migration, broker, reports).run(at: address)
    }
    try await setFlag(true, namespace)
  }

  private func refusing(_ namespace: NamespaceName, _ body: () async throws -> Void) async throws {
    do { try await body() } catch let error as FailoverError {
      throw BrokerError(.preconditionFailed, "Cannot migrate namespace \(namespace): \(error)")
    }
  }

  private func end(_ namespace: NamespaceName) async throws {
    if let active = broker.resolver.home(of: namespace).region {
      do {
        _ = try await LinkedFailover(broker: broker).coordinator(namespace, target: active).release()
      } catch let error as FailoverError {
        throw BrokerError(.preconditionFailed, "Cannot end the migration of namespace \(namespace): \(error)")
      }
    }
    try await setFlag(false, namespace)
  }

  private func setFlag(_ isMigrated: Bool, _ namespace: NamespaceName) async throws {
    try await policies.update(.namespace(namespace), NamespacePolicies.self) { present in
      var changed = present
      changed?.migrated = isMigrated
      return changed
    }
  }

}
