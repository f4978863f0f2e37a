import Statistics
import TopicLog

/// An operator's order to pass over the next entries that a region is owed, and the record of those that were.
struct SkipOrder: Sendable {
  /// Entries that are still to be passed over.
  private(set) var left: Int
  /// Those that were; `nil` before the first.
  private(set) var gap: ReplicationGap?
  private let count: Int
  private let givenAtMs: Int64

  init(_ count: Int, nowMs: Int64) {
    self.count = count
    left = count
    givenAtMs = nowMs
  }

  /// Entries that were passed over.
  var skipped: Int { count - left }

  /// Whether an entry that is owed is to be passed over.
  ///
  /// - Parameter done: everything up to there is stored in the region or not for it.
  mutating func takes(_ position: Position, done: Position) -> Bool {
    guard left > 0 else { return false }
    left -= 1
    let from = gap.map { Position(ledgerID: $0.fromLedgerId, entryID: $0.fromEntryId) } ?? done
    gap = ReplicationGap(from: from, through: position, recordedAtMs: givenAtMs, reason: .skipped)
    return true
  }
}
