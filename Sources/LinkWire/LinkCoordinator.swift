extension LinkCoordinator: LinkMessage {
  /// What the receiver answers on success.
  public typealias Reply = LinkCoordinator
  /// Identifies the message on the wire.
  public static var kind: LinkMessageKind { .coordinator }
}

extension LinkCoordinator: RoutableMessage {
  package var subject: LinkSubject { .namespace(namespace) }
}
