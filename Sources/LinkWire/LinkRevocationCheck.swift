extension LinkRevocationCheck: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkRevocationCheckReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .revocationCheck }
}

extension LinkRevocationCheck: RoutableMessage {
  package var subject: LinkSubject { .namespace(namespace) }
}
