import Compaction
import TopicLog

/// Where a subscription continues in the compacted view, if that is before its mark-delete position.
///
/// A cursor cannot point at entries that the log has trimmed, but the view still has them. The position is kept in the
/// cursor's properties, so it is saved together with the acknowledgements.
enum CompactedStart {
  private static let ledgerProperty: String = "meridian.compacted.ledger"
  private static let entryProperty: String = "meridian.compacted.entry"

  static func position(of cursor: TopicCursor) -> Position? {
    guard let ledger: Int64 = cursor.properties[ledgerProperty], let entry: Int64 = cursor.properties[entryProperty]
    else { return nil }
    return Position(ledgerID: ledger, entryID: entry)
  }

  static func set(_ position: Position?, of cursor: TopicCursor) {
    guard position != self.position(of: cursor) else { return }
    cursor.properties[ledgerProperty] = position?.ledgerID
    cursor.properties[entryProperty] = position?.entryID
  }

  /// The start for a cursor that is put at `initial`; nil if the cursor alone can express it. On the log's loop.
  static func position(for initial: InitialPosition, in log: TopicLog) -> Position? {
    let position: Position
    switch initial {
    case .latest: return nil
    case .earliest: position = .earliest
    case .at(let next): position = next
    }
    return CompactionCursor.hasView(in: log) && position <= log.trimmedThrough ? position : nil
  }

  /// The same as properties of a new cursor.
  static func properties(for initial: InitialPosition, in log: TopicLog) -> [String: Int64] {
    position(for: initial, in: log).map { [ledgerProperty: $0.ledgerID, entryProperty: $0.entryID] } ?? [:]
  }
}
