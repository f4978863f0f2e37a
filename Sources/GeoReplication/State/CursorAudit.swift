import Telemetry
import TopicLog

/// Checks that a replicator leaves out no entry of its log, across streams and independently of ``ReplicatorState``.
///
/// It does not apply to a relay, which advances by watermarks without reading, and may trim what the origin can send itself.
struct CursorAudit: Sendable {
  typealias Violation = ReplicationAudit.Violation

  /// Every entry up to here is confirmed, filtered out, recorded as a gap, or in flight.
  private var examined: Position

  init(cursor: Position) { examined = cursor }

  /// The entries up to `position` were sent or skipped, or the remote already has them.
  mutating func passed(_ position: Position) { examined = max(examined, position) }

  /// The entries after `position` have to be read again.
  mutating func rewound(to position: Position) { examined = min(examined, position) }

  /// A read that continues after `position` asked for the entry `requested`, and starts with `first`.
  func read(after position: Position, requested: Position, first: Position?) -> Violation? {
    if position > examined {
      return Violation(
        invariant: .noSilentSkip,
        detail: "the entries after \(examined) up to \(position) were skipped without being read")
    }
    guard let first, first > requested else { return nil }
    return Violation(invariant: .safeTrim, detail: "entry \(requested) was trimmed before it was replicated")
  }

  func movingCursor(to position: Position) -> Violation? {
    guard position > examined else { return nil }
    return Violation(
      invariant: .noSilentSkip,
      detail: "the cursor was about to move to \(position), but no entry after \(examined) was read")
  }
}
