extension LinkClientQuery: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkClientQueryReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .clientQuery }
}

extension LinkClientQuery: RoutableMessage {
  package var subject: LinkSubject { question == .topics ? .namespace(name) : .topic(name) }
}
