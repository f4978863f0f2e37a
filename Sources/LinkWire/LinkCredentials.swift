extension LinkCredentials: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkCredentialsReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .credentials }
}

extension LinkCredentials: RoutableMessage {
  package var subject: LinkSubject { .namespace(namespace) }
}
