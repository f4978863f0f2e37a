extension LinkCopies: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkCopies
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .copies }
}

extension LinkCopies: RoutableMessage {
  package var subject: LinkSubject { .namespace(namespace) }
}
