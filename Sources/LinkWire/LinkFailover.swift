extension LinkFailover: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkFailover
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .failover }
}

extension LinkFailover: RoutableMessage {
  package var subject: LinkSubject { .namespace(namespace) }
}
