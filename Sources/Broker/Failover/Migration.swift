import Access
import Catalog
import Election
import Failover
import FoundationEssentials
import Inputs
import LinkWire
import Telemetry
import Topics

/// Pulsar's cluster and namespace migration, as a planned failover that the broker of the old region coordinates.
package struct Migration: Sendable {
  /// Another region of the namespace. The target is reached over the link; the others fetch the record by themselves.
  private struct LinkedSite: FailoverSite {
    let region: String
    let target: String
    let broker: Broker
    /// A migration is never forced.
    let refill: (any RefillSite)? = nil

    func settle(_ home: NamespaceHome, of namespace: NamespaceName) async throws -> FailoverState {
      var stored = home
      if region == target, let messenger = broker.replication.messenger {
        switch broker.replication.peer(region, in: namespace, messenger) {
        case .unreachable(let reason): throw BrokerError.notReady(reason)
        case .meridian(let capabilities) where capabilities.supports(.migration):
          stored = try await messenger.route(LinkHome(home, of: namespace), to: region).decoded().home
        case .meridian, .pulsar: break
        }
      }
      return FailoverState(
        namespace: namespace.description, region: region, home: stored, address: BrokerAddress(ClusterData()),
        destinations: [target])
    }

    func state(of namespace: NamespaceName) async throws -> FailoverState {
      try await settle(NamespaceHome(), of: namespace)
    }

    func decide(_ decision: FailoverDecision, of namespace: NamespaceName) async throws -> FailoverState {
      let present = try await state(of: namespace)
      return present.home > decision.basedOn ? present : try await settle(decision.home, of: namespace)
    }

    func discardHeld(of namespace: NamespaceName) async throws -> FailoverState {
      throw BrokerError(.unsupported, "Held messages cannot be discarded over a link")
    }
  }

  private let broker: Broker
  private var policies: PolicyStore { broker.policies }

  package init(broker: Broker) { self.broker = broker }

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

  /// The planned failover with which a namespace with automatic failover returns to its preferred region.
  func failBack(_ namespace: NamespaceName, to target: String) async throws {
    try await requireMovable(namespace, to: target)
    try await run(namespace, to: target, FailoverCoordinator.Options())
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

  /// The target's public address, or else the one that links use.
  private func clientAddress(of target: String, in namespace: NamespaceName) async throws -> BrokerAddress {
    if let messenger = broker.replication.messenger,
      case .meridian(let capabilities) = broker.replication.peer(target, in: namespace, messenger),
      capabilities.supports(.migration)
    {
      let reply: LinkHome = try await messenger.route(LinkHome(NamespaceHome(), of: namespace), to: target)
      if reply.hasPublicAddress {
        let json: [UInt8] = Array(reply.publicAddress.prefix(16 << 10))
        return try PolicyJSON.decode(BrokerAddress.self, from: json, what: "public address of \(target)")
      }
    }
    return BrokerAddress(policies.cachedCluster(target) ?? ClusterData())
  }

  /// Unlike the command line, these calls show no plan, so they refuse whatever would make a consumer miss messages.
  private func requireMovable(_ namespace: NamespaceName, to target: String) async throws {
    func refusal(_ reason: String) -> BrokerError {
      BrokerError(.preconditionFailed, "Cannot migrate namespace \(namespace): \(reason)")
    }
    if let active = broker.resolver.home(of: namespace).region, active != policies.localCluster {
      guard active == target else { throw refusal("it is active in region \(active)") }
      return
    }
    let facts = try await broker.failover.facts(of: namespace, to: target)
    if let problem = facts.problems.first { throw BrokerError.notReady(problem) }
    for topic in facts.topics {
      for subscription in topic.subscriptions
      where !topic.isReplicated || !subscription.isReplicated || subscription.copy?.wouldSkip == true {
        throw refusal(
          "subscription \(subscription.name.shown) of \(topic.name) would not continue in \(target); "
            + "see `meridian failover plan`")
      }
    }
  }

  private func move(_ namespace: NamespaceName, to target: String, at address: BrokerAddress?) async throws {
    var options = FailoverCoordinator.Options()
    options.address = if let address { address } else { try await clientAddress(of: target, in: namespace) }
    try await run(namespace, to: target, options)
    try await setFlag(true, namespace)
  }

  private func run(_ namespace: NamespaceName, to target: String, _ options: FailoverCoordinator.Options) async throws {
    let coordinator = coordinator(namespace, target: target)
    do {
      _ = try await coordinator.run(to: target, options)
    } catch let error as FailoverError {
      if error.kind == .timedOut || error.kind == .unreachable && hasVoters(namespace) {
        await broker.context.logger.attempt("cancel the migration of \(namespace)") {
          _ = try await coordinator.cancel()
        }
      }
      throw BrokerError(.preconditionFailed, "Cannot migrate namespace \(namespace): \(error)")
    }
  }

  private func hasVoters(_ namespace: NamespaceName) -> Bool {
    broker.context.votes.vote(of: namespace)?.mandate.needsLease == true
  }

  private func end(_ namespace: NamespaceName) async throws {
    if let active = broker.resolver.home(of: namespace).region {
      do {
        _ = try await coordinator(namespace, target: active).release()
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

  private func coordinator(_ namespace: NamespaceName, target: String) -> FailoverCoordinator {
    var sites: [String: any FailoverSite] = [policies.localCluster: broker.failover]
    for region in broker.resolver.destinations(of: namespace) {
      sites[region] =
        hasVoters(namespace)
        ? LinkedRegion(region: region, replication: broker.replication)
        : LinkedSite(region: region, target: target, broker: broker)
    }
    var coordinator = FailoverCoordinator(namespace, sites: sites)
    coordinator.stepTimeout = .seconds(10)
    return coordinator
  }

  /// The target's side. A source that this region does not replicate to may not stop the clients of any region but itself.
  func receive(_ message: LinkHome, from sender: LinkSender) async throws -> LinkHome {
    let (namespace, home) = try message.decoded()
    try broker.linkAdmission.requireReplicator(sender, into: namespace)
    let (destinations, present) = (broker.resolver.destinations(of: namespace), broker.resolver.home(of: namespace))
    let local = policies.localCluster
    let keepsClients = home.isActive(local) || home.region == present.region && home.address == present.address
    let isHarmless =
      destinations.isEmpty && keepsClients && home.takeover == nil && home.transition?.to ?? local == local
    guard home <= present || destinations.contains(sender.region) || isHarmless else {
      throw BrokerError(
        .notAllowed,
        "Region \(sender.region) may not change the active region of \(namespace): \(local) does not replicate to it")
    }
    let stored: NamespaceHome = try await broker.failover.store(home, of: namespace, learnedFrom: sender.region)
    var reply: LinkHome = try LinkHome(stored, of: namespace)
    if let address = broker.initialConfiguration.publicAddress {
      reply.publicAddress = Data(try PolicyJSON.encode(address))
    }
    return reply
  }
}
