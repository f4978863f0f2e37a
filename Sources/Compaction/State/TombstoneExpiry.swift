import TopicLog

/// Decides when a view may forget that a key was deleted. Until then, an older value that arrives late loses.
///
/// A tombstone expires when two later runs, a retention time apart, have found that it may.
struct TombstoneExpiry: Equatable, Sendable {
  /// The tombstones up to here have had the first of these runs.
  var waitingThrough: Position = .earliest
  var sinceMs: Int64 = 0

  /// A run begins. Returns the position up to which it removes tombstones.
  mutating func begin(through target: Position, mayExpire: Bool, retentionMs: Int64, nowMs: Int64) -> Position {
    guard mayExpire, waitingThrough == .earliest || nowMs - retentionMs >= sinceMs else { return .earliest }
    defer { (waitingThrough, sinceMs) = (target, nowMs) }
    return waitingThrough
  }
}
