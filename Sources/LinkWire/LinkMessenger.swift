/// What is at the other end of a link.
package enum LinkPeer: Hashable, Sendable {
  /// The link is down.
  case unreachable(reason: String)
  /// An Apache Pulsar cluster, or a link that is configured to use Pulsar's protocol only.
  case pulsar
  case meridian(LinkCapabilities)

  /// The reason while the link's first attempt has neither succeeded nor failed.
  package static let connecting: String = "the link is connecting"
}

/// Sends link messages on behalf of modules that do not own the links. Thread-safe.
package protocol LinkMessenger: Sendable {
  /// The state of the link to a region. Starts the link if there is none.
  func peer(_ region: String) -> LinkPeer
  /// Sends a message and returns the reply. Throws if the link is down or the region refuses the message.
  func request<Request: LinkMessage>(_ message: Request, to region: String) async throws -> Request.Reply
  /// As ``request(_:to:)``, but uses the namespace's relays if the direct link is missing or down.
  func route<Request: RoutableMessage>(_ message: Request, to region: String) async throws -> Request.Reply
  /// Sends another region's request to the region at `index` of its path.
  func passOn(_ message: LinkRouted, to index: Int) async -> LinkRoutedReply
}
