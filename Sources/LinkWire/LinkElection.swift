extension LinkElection: LinkMessage {
  /// Its body is an array of the messages that the voter has for the sender.
  public typealias Reply = LinkElection
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .election }
}
