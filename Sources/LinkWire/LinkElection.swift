extension LinkElection: LinkMessage {
  /// A voter answers with a message of its own.
  public typealias Reply = LinkDone
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .election }
}
