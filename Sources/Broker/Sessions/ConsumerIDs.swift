import Catalog
import PulsarWire
import Subscriptions
import TopicLog
import Topics

/// The message ids of one consumer. They are fixed when it subscribes, because its client compares them with each other.
struct ConsumerIDs: Sendable {
  var numbering: MessageNumbering = MessageNumbering()
  /// A reader's start entry, under the id that the reader used. Its client recognizes the entry by that id, and drops the messages
  /// of it that were read already.
  var alias: (position: Position, id: Position)?
  /// Whether the client may remember a cumulative acknowledgement that this broker knows nothing about.
  var mayDiscard: Bool = false
  /// The namespace's epoch when it subscribed. That of ``numbering`` is higher if it had to be raised.
  var namespaceEpoch: Int64 = 0

  /// Whether the consumer must subscribe again to get the IDs of `home`, whose active region this is.
  func isOutdated(under home: NamespaceHome) -> Bool {
    if numbering.isShared || home.series != nil { return namespaceEpoch != home.idEpoch }
    return mayDiscard && namespaceEpoch < home.idEpoch
  }

  @inline(__always)
  func shown(_ position: Position) -> Position {
    if let alias, alias.position == position { return alias.id }
    return numbering.shown(position)
  }

  @inline(__always)
  func acknowledged(_ id: Position) -> Position {
    if let alias, alias.id == id { return alias.position }
    return numbering.acknowledged(id)
  }

  /// After an earlier entry with a higher id, the client would discard the aliased one.
  mutating func willDeliver(from first: Position) {
    if let alias, first < alias.position { self.alias = nil }
  }
}

extension MessageIDData {
  var position: Position {
    get { Position(ledgerID: ledgerID, entryID: entryID) }
    set { (ledgerID, entryID) = (newValue.ledgerID, newValue.entryID) }
  }
}
