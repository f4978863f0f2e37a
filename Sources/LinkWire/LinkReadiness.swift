extension LinkReadiness: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkReadiness
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .readiness }
}

extension LinkReadiness: RoutableMessage {
  package var subject: LinkSubject { .namespace(namespace) }
}
