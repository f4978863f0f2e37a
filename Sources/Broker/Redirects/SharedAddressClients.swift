import Catalog
import EventLoops

/// The rules for clients that have come through a namespace's shared address. They are never redirected: the load balancer
/// finds the active region for them.
package struct SharedAddressClients: Sendable {
  /// About twice what the printed HAProxy file needs to notice a failover.
  private static let switchingTime: TimeAmount = .seconds(3)

  private let broker: Broker

  package init(of broker: Broker) { self.broker = broker }

  /// The namespace's shared address, if `serverName` is its host.
  package func address(of namespace: NamespaceName, usedAs serverName: String?) -> SharedAddress? {
    guard serverName != nil, let address = broker.policies.cachedPolicies(for: namespace)?.sharedAddress else {
      return nil
    }
    return address.hasHost(serverName) ? address : nil
  }

  /// Coordinators belong to no namespace, so any namespace's address counts for them.
  package func address(for topic: TopicName, usedAs serverName: String?) -> SharedAddress? {
    guard topic.isCoordinatorAssignment, serverName != nil else {
      return address(of: topic.namespace, usedAs: serverName)
    }
    return broker.policies.replicatedNamespaces().lazy.compactMap { address(of: $0, usedAs: serverName) }.first
  }

  /// Whether a connection to the region reaches every topic, even if it names no broker.
  package var hasOneBroker: Bool { broker.ownership?.others.isEmpty ?? true }

  /// Parks a lookup until this region serves the namespace, or the load balancer has had time to end the connection.
  /// An early answer would only build up the client's backoff. Returns whether this region serves.
  package func awaitService(of namespace: NamespaceName) async -> Bool {
    if await broker.router.awaitClientAccess(to: namespace, for: .consumer) == .serve { return true }
    let deadline: NIODeadline = .now() + Self.switchingTime
    while .now() < deadline, !Task.isCancelled {
      await pauseUnlessCancelled(for: .milliseconds(100))
      if broker.router.clientAccess(to: namespace, for: .consumer) == .serve { return true }
    }
    return false
  }

  package func refusal(in namespace: NamespaceName) -> BrokerError {
    .notReady(
      "Namespace \(namespace) is not active in region \(broker.policies.localCluster): "
        + "try again when the load balancer has switched")
  }
}
