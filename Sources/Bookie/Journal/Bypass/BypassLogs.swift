import EventLoops

/// The entry logs that records of one journal name. Any thread.
///
/// Such a log may hold acknowledged entries that the index does not know yet. So it counts as being written, which keeps it
/// from compaction and removal, until the checkpoint has passed the last of those records.
final class BypassLogs: Sendable {
  let logs: EntryLogs
  /// Logs that take no more entries, with the last record that may name each.
  private let held: NIOLockedValueBox<[UInt32: UInt64]> = NIOLockedValueBox([:])

  private let checkpoint: NIOLockedValueBox<JournalMark?> = NIOLockedValueBox(nil)

  init(_ logs: EntryLogs) {
    self.logs = logs
  }

  /// Nothing more is written to the log, and no record after `sequence` names it.
  func hold(_ logID: UInt32, through sequence: UInt64) {
    logs.reopen(logID)
    held.withLockedValue { $0[logID] = sequence }
  }

  /// Replay will begin behind `mark`.
  func release(before mark: JournalMark) {
    checkpoint.withLockedValue { $0 = mark }
    let passed: [UInt32] = held.withLockedValue { held in
      let passed: [UInt32] = held.compactMap { $0.value <= mark.sequence ? $0.key : nil }
      for logID in passed { held[logID] = nil }
      return passed
    }
    for logID in passed { logs.completed(logID) }
  }

  /// For a log that was sealed after the last checkpoint. A read-only bookie writes no further one.
  func releaseSealed() { if let mark = checkpoint.withLockedValue({ $0 }) { release(before: mark) } }

  /// Whether replay from `mark` on would read one of the logs that take no more entries.
  func isNeeded(after mark: JournalMark) -> Bool {
    held.withLockedValue { $0.values.contains { $0 > mark.sequence } }
  }
}
