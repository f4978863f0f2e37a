import Access
import Catalog
import EventLoops
import FoundationEssentials
import LinkWire
import Protobuf

/// The authenticated region that a link message came from.
package struct LinkSender: Sendable {
  package let region: String
  package let incarnation: UInt64
  /// The role of the connection, for permission checks and the audit log.
  package let principal: Principal
  /// The fingerprint of the stored CA of that region that has verified the connection, if one has.
  package var authority: String?
  /// Set if relays of this namespace delivered the message. The principal is then that of the last relay.
  var relayedFor: NamespaceName?
  /// The regions that such a message has passed, from its source to this one.
  var relayPath: [String] = []
}

/// Routes the link messages that other regions send to their handlers. Thread-safe.
///
/// A broker announces a capability for each kind that has a handler, so handlers are registered before it starts. The
/// session has verified the sender's region; a handler must still check what that region is allowed to do.
package final class LinkInbox: Sendable {
  private typealias Handler = @Sendable (Data, LinkSender) async throws -> Data

  private let handlers = NIOLockedValueBox<[LinkMessageKind: Handler]>([:])
  private let isClosed: ManagedAtomic<Bool> = ManagedAtomic(false)

  /// The kinds of messages that this broker accepts.
  var capabilities: LinkCapabilities {
    LinkCapabilities(handlers.withLockedValue { $0.keys.map(LinkCapabilities.init) })
  }

  /// Sets the handler of one kind of message. An error that it throws is sent to the other region.
  package func register<Request: LinkMessage>(
    _ type: Request.Type, _ handle: @escaping @Sendable (Request, LinkSender) async throws -> Request.Reply
  ) {
    let kind = Request.kind
    let handler: Handler = { body, sender in
      let request: Request
      do { request = try Request(serializedBytes: body) } catch {
        throw BrokerError.badRequest("Invalid link message of kind \(kind): \(error)")
      }
      try sender.requireInScope(request)
      return try await handle(request, sender).serializedData()
    }
    handlers.withLockedValue { $0[kind] = handler }
  }

  /// Releases the handlers, which usually refer to the broker.
  func close() {
    isClosed.store(true, ordering: .sequentiallyConsistent)
    handlers.withLockedValue { $0 = [:] }
  }

  /// Returns the encoded reply.
  func handle(kind: UInt32, body: Data, from sender: LinkSender) async throws -> Data {
    guard let handler = LinkMessageKind(rawValue: kind).flatMap({ kind in handlers.withLockedValue { $0[kind] } })
    else {
      // The sender would take a missing handler for an earlier release, and go on without an answer.
      if isClosed.load(ordering: .sequentiallyConsistent) { throw BrokerError.notReady("This broker is stopping") }
      throw BrokerError(.unsupported, "This broker \(WireText.unsupportedLinkMessage.rawValue) \(kind)")
    }
    do {
      return try await handler(body, sender)
    } catch let refusal as PolicyError {
      throw BrokerError(refusal)
    }
  }
}
