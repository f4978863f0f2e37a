import Compaction
import TopicLog

/// Where a subscription continues in the compacted view, if that is before its mark-delete position.
///
/// A cursor cannot point at entries that the log has trimmed, but the view still has them. The position is kept in the
/// cursor's properties, so it is saved together with the acknowledgements.
enum CompactedStart {
  static func position(of cursor: TopicCursor) -> Position? { cursor.properties[.compactedLedger, .compactedEntry] }

  static func set(_ position: Position?, of cursor: TopicCursor) {
    guard position != self.position(of: cursor) else { return }
    cursor.properties[.compactedLedger, .compactedEntry] = position
    if !cursor.inView.isEmpty { cursor.editInView { $0.remove(before: position ?? .latest) } }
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
    var properties: [String: Int64] = [:]
    properties[.compactedLedger, .compactedEntry] = position(for: initial, in: log)
    return properties
  }
}
