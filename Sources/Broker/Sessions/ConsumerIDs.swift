import Catalog
import PulsarWire
import Subscriptions
import TopicLog
import Topics

/// The message ids of one consumer. They are fixed when it subscribes, because its client compares them with each other.
struct ConsumerIDs: Sendable {
  var ids: ClientMessageIDs = ClientMessageIDs()
  /// A reader's start entry, under the id that the reader used. Its client recognizes the entry by that id, and drops the messages
  /// of it that were read already.
  var alias: (position: Position, id: Position)?
  /// Whether the client may remember a cumulative acknowledgement that this broker knows nothing about.
  var mayDiscard: Bool = false

  @inline(__always)
  func shown(_ position: Position) -> Position {
    if let alias, alias.position == position { return alias.id }
    return Position(ledgerID: ids.shown(ledgerID: position.ledgerID), entryID: position.entryID)
  }

  @inline(__always)
  func acknowledged(_ id: Position) -> Position {
    if let alias, alias.id == id { return alias.position }
    return ids.acknowledged(id)
  }

  /// After an earlier entry with a higher id, the client would discard the aliased one.
  mutating func willDeliver(from first: Position) {
    if let alias, first < alias.position { self.alias = nil }
  }
}

extension Broker {
  /// Replaces a reader's start id with a local position. A reader with an unknown id starts at the oldest message.
  func prepareIDs(for spec: inout SubscribeSpec, on loaded: LoadedTopic) async throws -> ConsumerIDs {
    let current = messageIDs(in: loaded.name.namespace)
    guard !spec.isDurable, let id = spec.start?.position, ClientMessageIDs.isMessage(id),
      case .persistent(let topic) = loaded
    else {
      return ConsumerIDs(
        ids: current, mayDiscard: spec.isDurable && (spec.type == .exclusive || spec.type == .failover))
    }
    let start = try await resolve(id, in: topic, ids: current) ?? ResolvedID(position: .earliest, isExact: false)
    if start.position == id, current.epoch == 0 { return ConsumerIDs() }
    guard let ids = current.continuing(after: id, at: start.position) else {
      throw BrokerError(
        .notAllowed, "Message ids cannot continue after \(id): create a new reader that starts at a time")
    }
    spec.start?.position = start.position
    return ConsumerIDs(ids: ids, alias: start.isExact ? (start.position, id) : nil)
  }
}

extension MessageIDData {
  var position: Position {
    get { Position(ledgerID: ledgerID, entryID: entryID) }
    set { (ledgerID, entryID) = (newValue.ledgerID, newValue.entryID) }
  }
}
