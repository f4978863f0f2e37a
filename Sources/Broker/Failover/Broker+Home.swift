import Access
import Catalog
import EventLoops
import Failover
import Ownership
import Topics

/// What sessions need to know about the active region of a namespace. Any thread may ask.
extension Broker {
  /// Below the 30 s after which clients give up a request.
  private static let longestParking: TimeAmount = .seconds(20)

  /// The failover operations of this broker's region.
  package var failover: RegionFailover { RegionFailover(broker: self) }

  package func home(of namespace: NamespaceName) -> NamespaceHome {
    policies.cachedPolicies(for: namespace)?.home ?? NamespaceHome()
  }

  package func homeEpoch(of namespace: NamespaceName) -> Int { home(of: namespace).epoch }

  package func clientAccess(to namespace: NamespaceName, for client: ClientAccess.Client) -> ClientAccess {
    // In this order: a peer counts as heard only after its records are stored.
    let (wait, now) = (homeExchange.startupWait, NIODeadline.now())
    let home = home(of: namespace)
    let access = home.access(for: client, in: policies.localCluster)
    guard access == .serve, wait.isRunning(at: now),
      let peer = wait.awaited(among: destinations(of: namespace), home, at: now)
    else { return access }
    return .wait(reason: "the broker has just started, and is asking region \(peer) whether it has taken over")
  }

  /// Parks a request while the answer is to wait, for a limited time. A client that is refused backs off exponentially.
  package func awaitClientAccess(to namespace: NamespaceName, for client: ClientAccess.Client) async -> ClientAccess {
    let deadline = NIODeadline.now() + Self.longestParking
    while true {
      let seen = homeExchange.changes.count
      let access = clientAccess(to: namespace, for: client)
      guard case .wait = access, .now() < deadline, !Task.isCancelled else { return access }
      // The wait after a start ends without a signal.
      await homeExchange.changes.wait(since: seen, until: .now() + .milliseconds(250))
    }
  }

  func destinations(of namespace: NamespaceName) -> Set<String> {
    policies.replicationPlan(in: namespace)?.remoteClusters ?? []
  }

  func requireReplicator(_ sender: LinkSender, into namespace: NamespaceName) throws {
    try configuration.doorkeeper.require(Permission(.replicate, namespace), of: sender.principal, by: policies)
    guard policies.replicationPlan(in: namespace)?.acceptedClusters?.contains(sender.region) != false else {
      throw BrokerError(.notAllowed, "Region \(sender.region) is not among the allowed clusters of \(namespace)")
    }
  }
}
