extension LinkReadPosition: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkReadPositionReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .readPosition }
}
