import EventLoops
import TopicLog

/// The `__compaction` cursor. It keeps the log from being trimmed before it is compacted. Its properties describe the
/// compaction of a topic that is not loaded.
package enum CompactionCursor {
  package static let name: String = "__compaction"

  /// Whether compaction holds messages, in the view or in the log.
  package static func keepsMessages(properties: [String: Int64], backlogEntries: Int64) -> Bool {
    backlogEntries > 0 || properties[.viewLedger] != nil
  }

  package static func keepsMessages(in log: StoredLog) -> Bool {
    log.cursors[name].map { keepsMessages(properties: $0.properties, backlogEntries: $0.backlogEntries) } ?? false
  }

  /// Whether the log has a view with entries. On the log's loop.
  package static func hasView(in log: TopicLog) -> Bool { log.cursors[name]?.properties[.viewLedger] != nil }

  /// Has the log compacted again from `first`, where entries were inserted. Returns whether the cursor has changed. On the
  /// log's loop, before the log has a ``TopicCompaction``.
  package static func reopen(_ cursor: TopicCursor, of log: TopicLog, at first: Position, order: CompactionOrder)
    -> Bool
  {
    // Otherwise the view has keys that the log lacks, and later tombstones may be gone.
    guard log.trimmedThrough < first, var state = try? CompactionState(attachment: cursor.attachment) else {
      return false
    }
    let before: Position = log.position(before: first) ?? log.trimmedThrough
    guard state.reopen(after: before, order: order, nowMs: WallClock.nowMs()) else { return false }
    cursor.requireLedger()
    cursor.rewind(to: state.view.horizon.successor)
    cursor.properties[.compactionUnfinished] = 1
    cursor.stageMarkDelete(state.view.horizon, attachment: state.encoded)
    return true
  }

  /// Whether a topic that is not loaded must be loaded to be compacted.
  package static func isDue(in log: StoredLog, threshold: Int64) -> Bool {
    guard let cursor: StoredLog.Cursor = log.cursors[name] else { return threshold > 0 && log.totalSize > 0 }
    return cursor.properties[.compactionUnfinished] != nil || threshold > 0 && cursor.backlogSize > threshold
  }
}
