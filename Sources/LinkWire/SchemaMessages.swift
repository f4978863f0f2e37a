extension LinkSchemas: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkSchemasReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .schemas }
}

extension LinkSchemaClaim: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkSchemaClaimReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .schemaClaim }
}

extension LinkSchemas: RoutableMessage {
  package var subject: LinkSubject { .namespace(namespace) }
}

extension LinkSchemaClaim: RoutableMessage {
  package var subject: LinkSubject { .topic(topic) }
}
