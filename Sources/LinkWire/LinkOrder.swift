extension LinkOrderTurn: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkOrderTurnReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .orderTurn }
}

extension LinkOwedEntries: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkOwedEntriesReply
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .owedEntries }
}

extension LinkOwedEntries: RoutableMessage {
  package var subject: LinkSubject { .topic(topic) }
}
