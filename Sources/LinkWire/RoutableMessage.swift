extension LinkRouted: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkRoutedReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .routed }
}

/// The topic or namespace that a message concerns.
package enum LinkSubject: Sendable {
  case topic(String)
  case namespace(String)
}

/// A request that relays may pass on. It must be safe to repeat, because it is sent again if a path fails.
package protocol RoutableMessage: LinkMessage {
  var subject: LinkSubject { get }
}

extension LinkTopicUse: RoutableMessage {
  package var subject: LinkSubject { .topic(topic) }
}

extension LinkProtectionCheck: RoutableMessage {
  package var subject: LinkSubject { .topic(topic) }
}

extension LinkTopicDeletion: RoutableMessage {
  package var subject: LinkSubject { .topic(topic) }
}

extension LinkSubscriptions: RoutableMessage {
  package var subject: LinkSubject { .topic(topic) }
}

extension LinkReadPosition: RoutableMessage {
  package var subject: LinkSubject { .topic(topic) }
}

extension LinkTopicOwner: RoutableMessage {
  package var subject: LinkSubject { .topic(topic) }
}

extension LinkHome: RoutableMessage {
  package var subject: LinkSubject { .namespace(namespace) }
}

/// No chain of relays currently reaches a region.
package struct NoRouteError: Error, CustomStringConvertible {
  package let description: String

  package init(to region: String, reason: String) { description = "no relay reaches \(region): \(reason)" }
}
