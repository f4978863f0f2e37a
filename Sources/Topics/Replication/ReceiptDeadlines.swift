import EventLoops

/// How long the receipts of one replication stream may be held back.
///
/// A stream may always advance twice as fast as its origin stored the entries. So a backlog shrinks, and the receipts of a stream
/// that is caught up are due on arrival. Only differences of the origin's times count, so the regions' clocks need not agree.
struct ReceiptDeadlines {
  /// Far below the time after which a sender takes its stream for stalled.
  static let longestHold: TimeAmount = .milliseconds(500)
  /// How unevenly the entries of a stream that is caught up may arrive.
  private static let jitter: TimeAmount = .seconds(1)

  private var last: (storedAtMs: Int64, due: NIODeadline)?

  /// The deadline of the next receipt, whose last entry the origin stored at `storedAtMs`.
  mutating func next(storedAtMs: Int64, now: NIODeadline) -> NIODeadline {
    var due: NIODeadline = .distantPast
    if let last {
      let spanMs: Double = min(max(0, Double(storedAtMs) - Double(last.storedAtMs)), 1e12)
      due = min(now + Self.longestHold, last.due + .microseconds(Int64(spanMs * 500)))
    }
    last = (storedAtMs, due + Self.jitter < now ? now - Self.jitter : due)
    return due
  }
}
