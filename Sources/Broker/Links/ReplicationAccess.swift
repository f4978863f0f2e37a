import Catalog
import EventLoops
import LinkWire
import Topics

/// The replication service, which is in a module that the broker cannot import. Thread-safe.
package final class ReplicationAccess: Sendable {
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

  /// Whether a region accepts a kind of message, as far as is known without sending one. Throws if it is unreachable.
  package func supports(_ kind: LinkMessageKind, _ region: String, in namespace: NamespaceName) throws(BrokerError)
    -> Bool
  {
    switch messenger.map({ peer(region, in: namespace, $0) }) {
    case .meridian(let capabilities)?: return capabilities.supports(kind)
    case .unreachable(let reason)?: throw .notReady("the link to \(region) is down: \(reason)")
    case .pulsar?, nil: return false
    }
  }

  /// Nil if the region does not support the message.
  package func routeIfSupported<Request: RoutableMessage>(
    _ message: Request, to region: String, in namespace: NamespaceName
  )
    async throws -> Request.Reply?
  {
    guard try supports(Request.kind, region, in: namespace) else { return nil }
    do { return try await messenger?.route(message, to: region) } catch {
      // Relays pass on only the text of a refusal.
      guard "\(error)".hasSuffix("\(WireText.unsupportedLinkMessage.rawValue) \(Request.kind.rawValue)") else {
        throw error
      }
      return nil
    }
  }

  func reconcilePolicies(with feed: ChangeEventFeed) {
    (replicatorFactory as? any PulsarPolicyReconciler)?.reconcilePolicies(with: feed)
  }

  func ownBacklogShares() async -> BacklogLimitEnforcer.Shares {
    await (replicatorFactory as? any BacklogLimitEnforcer)?.backlogShares() ?? [:]
  }
}
