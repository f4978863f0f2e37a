extension LinkRelay: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkRelayReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .relay }
}
