import Access
import Catalog
import Election
import Failover
import FoundationEssentials
import LinkWire
import Topics

/// Both ends of a failover that a broker coordinates over the links.
package struct LinkedFailover: Sendable {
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
      return present.home.supersedes(decision.basedOn) ? present : try await settle(decision.home, of: namespace)
    }

    func series(_ call: SeriesCall, in namespace: NamespaceName) async throws -> SeriesAnswer {
      try await LinkedRegion(region: region, replication: broker.replication).series(call, in: namespace)
    }

    func discardHeld(of namespace: NamespaceName) async throws -> FailoverState {
      throw BrokerError(.unsupported, "Held messages cannot be discarded over a link")
    }
  }

  private let broker: Broker
  private var policies: PolicyStore { broker.policies }

  package init(broker: Broker) { self.broker = broker }

  package func hasVoters(_ namespace: NamespaceName) -> Bool {
    broker.votes.vote(of: namespace)?.mandate.needsLease == true
  }

  /// The target's public address, or else the one that links use.
  package func clientAddress(of target: String, in namespace: NamespaceName) async throws -> BrokerAddress {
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

  package func coordinator(_ namespace: NamespaceName, target: String) -> FailoverCoordinator {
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
