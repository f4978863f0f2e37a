extension LinkTopicOwner: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkTopicOwnerReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .topicOwner }
}
