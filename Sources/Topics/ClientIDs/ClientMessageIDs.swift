import MetadataStore
import TopicLog

/// Converts between stored positions and the message ids that one producer or consumer sees.
///
/// Clients discard every message whose id is below their last cumulative acknowledgement, and each region has a random range of
/// ledger ids. The failover epoch therefore goes into the ten bits above the ledger id, so that ids grow with every failover.
package struct ClientMessageIDs: Hashable, Sendable {
  /// 1023 is left out: it is part of the id that means "latest".
  package static let maximumEpoch: Int64 = 1022
  private static let epochShift: Int64 = 53
  private static let rangeShift: Int64 = 33

  package let epoch: Int64

  package init(epoch: Int64 = 0) { self.epoch = min(max(0, epoch), Self.maximumEpoch) }

  /// Negative ledger ids, such as that of a duplicate's receipt, are not positions and stay as they are.
  @inline(__always)
  package func shown(ledgerID: Int64) -> Int64 { ledgerID < 0 ? ledgerID : ledgerID | epoch << Self.epochShift }

  @inline(__always)
  package func shown(_ position: Position) -> Position {
    Position(ledgerID: shown(ledgerID: position.ledgerID), entryID: position.entryID)
  }

  /// The position that an acknowledgement means; `earliest`, which acknowledges nothing, if that is ambiguous.
  @inline(__always)
  package func acknowledged(_ id: Position) -> Position {
    if epoch == 0, id.ledgerID >> Self.epochShift == 0 { return id }
    return isAmbiguous(id) ? .earliest : Self.stored(id)
  }

  /// Ledgers that are older than the ranges have the same ids in every region. Only the epoch distinguishes them.
  package func isAmbiguous(_ id: Position) -> Bool { Self.range(of: id) == 0 && Self.epoch(of: id) != epoch }

  /// The ids for a reader that last saw `id` and continues at the stored position `start`. They are never below `id`, even if the
  /// reader changed regions without a failover. Nil if the epochs have run out.
  package func continuing(after id: Position, at start: Position) -> ClientMessageIDs? {
    let needed = Self.epoch(of: id) + (start < Self.stored(id) ? 1 : 0)
    return needed <= Self.maximumEpoch ? ClientMessageIDs(epoch: max(epoch, needed)) : nil
  }

  /// Whether an id refers to a message, and not to an end of the topic.
  package static func isMessage(_ id: Position) -> Bool { (0...maximumEpoch).contains(epoch(of: id)) }

  /// An id without its epoch.
  package static func stored(_ id: Position) -> Position {
    isMessage(id) ? Position(ledgerID: id.ledgerID & (LedgerNumbers.end - 1), entryID: id.entryID) : id
  }

  /// The first ledger id of the range that an id is in. It identifies the region that issued the id.
  package static func range(of id: Position) -> Int64 { (stored(id).ledgerID >> rangeShift) << rangeShift }

  private static func epoch(of id: Position) -> Int64 { id.ledgerID >> epochShift }
}
