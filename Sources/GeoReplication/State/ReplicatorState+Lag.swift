import EventLoops
import TopicLog

/// Feeds and reads ``LagState``. Nothing here changes what is sent.
extension ReplicatorState {
  /// What is behind, for the lag report; `nil` while it is not known yet.
  ///
  /// - Parameter incarnation: the one that the link leads to. A rebuilt region lacks what it had acknowledged, and only the
  ///     next stream finds out how much that is.
  public func figures(head: LagState.Head, incarnation: UInt64? = nil, now: NIODeadline) -> LagState.Figures? {
    guard lastStored == nil || !remote.isNew(incarnation) else { return nil }
    return lag.figures(
      head: head, done: acknowledged,
      oldestKnown: firstInFlight.map { ($0.facts.position, $0.bornAtMs) }, now: now)
  }

  /// Compares the wall clock with the loop's. To be called with every append and every second or so.
  public mutating func noteClock(now: NIODeadline, nowMs: Int64, head: Position) {
    lag.noteClock(now: now, nowMs: nowMs, head: head, done: acknowledged)
  }

  /// Tells the lag that everything in the log is stored remotely at this moment, if it is so.
  public mutating func noteCaughtUp(head: Position, now: NIODeadline) {
    if acknowledged >= head { lag.caughtUp(now: now) }
  }

  /// If only entries of other regions follow the cursor, the next local one cannot be older than this moment.
  mutating func noteNoLocalBacklog(head: LagState.Head, now: NIODeadline) {
    if figures(head: head, now: now)?.messages == 0 { lag.caughtUp(now: now) }
  }

  /// The last entry from before the replicator started was looked at.
  public mutating func noteNewest(position: Position, storedAtMs: Int64) { lag.noteStored(position, atMs: storedAtMs) }

  /// The first entry that waits was looked at.
  ///
  /// - Parameters:
  ///   - position: where it is.
  ///   - storedAtMs: when it was stored.
  ///   - before: the log's counters right before it.
  public mutating func noteOldest(
    position: Position, storedAtMs: Int64, before: (messages: UInt64, bytes: UInt64), now: NIODeadline
  ) {
    guard position > acknowledged else { return }
    let bornAtMs: Int64 = lag.bornAtMs(position, storedAtMs: storedAtMs, now: now)
    lag.sawOldest(position, bornAtMs: bornAtMs)
    lag.learned(
      Counters(position: position, messages: before.messages, bytes: before.bytes, storedAtMs: storedAtMs))
  }
}
