import EventLoops

/// Decides when a stream has waited too long for its destination.
///
/// The timer pauses for up to five minutes while the stream's entries are queued on a connection that is making
/// progress.
struct StallWatch: Sendable {
  private var lastProgress: NIODeadline = .distantPast
  private(set) var awaitsSchema: Bool = false
  /// Whether the last check has found entries unconfirmed for far longer than storing them takes.
  private(set) var isSilent: Bool = false

  mutating func progressed(now: NIODeadline) { lastProgress = now }

  mutating func setAwaitsSchema(_ isWaiting: Bool, now: NIODeadline) { (awaitsSchema, lastProgress) = (isWaiting, now) }

  /// The reason to give the stream up, or nil.
  ///
  /// - Parameter queueProgress: when the connection last made progress, if the oldest entry in flight is still queued on it.
  mutating func check(oldestSentAt: NIODeadline?, queueProgress: NIODeadline?, timeout: TimeAmount, now: NIODeadline)
    -> String?
  {
    isSilent = false
    guard oldestSentAt != nil || awaitsSchema else { return nil }
    lastProgress = max(lastProgress, oldestSentAt ?? lastProgress, queueProgress ?? lastProgress)
    isSilent = !awaitsSchema && now - lastProgress >= .seconds(5)
    guard now - lastProgress >= timeout else { return nil }
    return "no progress for \(timeout.nanoseconds / 1_000_000_000) s with entries in flight; reopening the stream"
  }
}
