import Catalog
import LinkWire
import Topics

/// Answers the requests that reach this region through relays, and forwards those for other regions. Thread-safe.
final class RoutedRequestReceiver: Sendable {
  private let context: BrokerContext
  private let linkInbox: LinkInbox
  private let replication: ReplicationAccess
  private let linkAdmission: LinkAdmission

  init(context: BrokerContext, linkInbox: LinkInbox, replication: ReplicationAccess, linkAdmission: LinkAdmission) {
    (self.context, self.linkInbox) = (context, linkInbox)
    (self.replication, self.linkAdmission) = (replication, linkAdmission)
  }

  /// Throws if this region cannot be on the path, so that the source tries another one.
  func receive(_ message: LinkRouted, from carrier: LinkSender) async throws -> LinkRoutedReply {
    let namespace: NamespaceName = try NamespaceName(message.namespace)
    let (path, local): ([String], String) = (message.path, context.policies.localCluster)
    try linkAdmission.requireReplicator(carrier, into: namespace)
    guard let plan = context.policies.replicationPlan(in: namespace), let relay = plan.relay,
      let messenger = replication.messenger
    else {
      throw BrokerError(.notAllowed, "Relays are not enabled for namespace \(namespace) in region \(local)")
    }
    guard Set(path).count == path.count, zip(path, path.dropFirst()).allSatisfy({ relay.isLinked($0, $1) }),
      let index = path.firstIndex(of: local), index > 0, path[index - 1] == carrier.region
    else {
      throw BrokerError(
        .notAllowed,
        "The path \(path.joined(separator: "→").shown) does not match the relay topology of \(namespace) in \(local)")
    }
    guard index == path.count - 1 else {
      guard !plan.isLocalDenied, plan.forwardableClusters.contains(path[index + 1]) else {
        return .with {
          $0.unreached = UInt32(index + 1)
          $0.error = "the policies of \(namespace) in \(local) do not allow forwarding to \(path[index + 1])"
        }
      }
      return await messenger.passOn(message, to: index + 1)
    }
    // The relay acts on behalf of the source, with its own permissions.
    let source: LinkSender = LinkSender(
      region: path[0], incarnation: message.sourceIncarnation, principal: carrier.principal, relayedFor: namespace,
      relayPath: path)
    var reply: LinkRoutedReply = LinkRoutedReply()
    do {
      reply.body = try await linkInbox.handle(kind: message.kind, body: message.body, from: source)
      reply.incarnation = context.configuration.incarnation
    } catch {
      reply.error = BrokerError.wrap(error).message
    }
    return reply
  }
}

extension LinkSender {
  /// A relay is trusted for one namespace only, so it must not act for another region in any other matter.
  func requireInScope(_ request: some LinkMessage) throws {
    guard let relayedFor else { return }
    switch (request as? any RoutableMessage)?.subject {
    case .topic(let name)? where try TopicName(name).namespace == relayedFor: return
    case .namespace(let name)? where try NamespaceName(name) == relayedFor: return
    default: throw BrokerError(.notAllowed, "The relayed request does not concern namespace \(relayedFor)")
    }
  }
}
