import Protobuf

/// The kinds of messages in `link.proto`. The raw value is sent, and is the kind's bit in ``LinkCapabilities``.
public enum LinkMessageKind: UInt32, CaseIterable, Sendable {
  case globalPolicies = 0
  case policySync = 1
  case gaps = 2
  case lagReports = 3
  case trust = 4
  case credentials = 24
  case topicUse = 5
  case topicDeletion = 6
  case subscriptions = 7
  case homes = 8
  case migration = 9
  case streamBarrier = 10
  case readPosition = 11
  case topicOwner = 12
  case relay = 13
  case routed = 14
  case schemas = 15
  case schemaClaim = 16
  case clientQuery = 17
  case orderTurn = 20
  case owedEntries = 21
  case election = 25
  case failover = 26
  case coordinator = 27
  case readiness = 28
  case revocationCheck = 29
  case protectionCheck = 30
  case copies = 31
}

/// A request that one region sends to another over a link.
public protocol LinkMessage: Message {
  /// What the receiver answers on success.
  associatedtype Reply: Message
  /// Identifies the message on the wire.
  static var kind: LinkMessageKind { get }
}

extension LinkGlobalPolicies: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkDone
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .globalPolicies }
}

extension LinkPolicySync: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkPolicySyncReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .policySync }
}

extension LinkSubscriptions: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkSubscriptionsReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .subscriptions }
}

extension LinkStreamBarrier: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkDone
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .streamBarrier }
}

extension LinkHomes: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkHomesReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .homes }
}

extension LinkHome: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkHome
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .migration }
}
