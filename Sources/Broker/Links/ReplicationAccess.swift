import Catalog
import EventLoops
import LinkWire
import Topics

/// The replication service, which is in a module that the broker cannot import. Thread-safe.
final class ReplicationAccess: Sendable {
  private let factory: NIOLockedValueBox<(any TopicReplicatorFactory)?> = NIOLockedValueBox(nil)

  /// Nil if nothing is replicated.
  var replicatorFactory: (any TopicReplicatorFactory)? { factory.withLockedValue { $0 } }

  func attach(_ service: any TopicReplicatorFactory) { factory.withLockedValue { $0 = service } }

  /// Sends link messages; nil if nothing is replicated.
  var messenger: (any LinkMessenger)? { replicatorFactory as? any LinkMessenger }

  func needsRelays(to region: String, in namespace: NamespaceName) -> Bool {
    (replicatorFactory as? any RelayedTransport)?.needsRelays(to: region, in: namespace) == true
  }

  /// What is at the other end of the path to a region. Only regions that support every routable message take part in relays.
  func peer(_ region: String, in namespace: NamespaceName, _ messenger: any LinkMessenger) -> LinkPeer {
    needsRelays(to: region, in: namespace) ? .meridian(.all) : messenger.peer(region)
  }

  func reconcilePolicies(with feed: ChangeEventFeed) {
    (replicatorFactory as? any PulsarPolicyReconciler)?.reconcilePolicies(with: feed)
  }

  func ownBacklogShares() async -> BacklogLimitEnforcer.Shares {
    await (replicatorFactory as? any BacklogLimitEnforcer)?.backlogShares() ?? [:]
  }
}
