extension LinkGaps: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkDone
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .gaps }
}

extension LinkTopicUse: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkTopicUseReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .topicUse }
}

extension LinkProtectionCheck: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkProtectionCheckReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .protectionCheck }
}

extension LinkTopicDeletion: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkTopicDeletionReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .topicDeletion }
}
