import EventLoops
import Statistics
import TopicLog

/// The progress of one replicator's drops, and the choice of the gap record for each.
///
/// A topic extends one gap record throughout an outage, so the gap can include messages that were in flight or
/// delivered between two drops.
struct BacklogDrops: Sendable {
  private(set) var isRunning: Bool = false
  /// The size of the drop in progress. The next round must not drop as much again from other topics.
  private(set) var claimedBytes: Int64 = 0
  /// The record that is being saved. No entry is skipped before it is durable: after a crash, a destination's watermark would
  /// otherwise count as proof that the destination stores the skipped entries.
  private var pending: ReplicationGap?
  private var lastSince: NIODeadline?
  private var isFailing: Bool = false

  mutating func begin() { isRunning = true }

  mutating func claim(_ bytes: Int64) { claimedBytes = bytes }

  /// Returns whether this is the first of consecutive failures.
  mutating func end(hasFailed: Bool) -> Bool {
    defer { (isRunning, claimedBytes, pending, isFailing) = (false, 0, nil, hasFailed) }
    return hasFailed && !isFailing
  }

  /// The record for dropping the entries after `cursor` through `last`.
  ///
  /// The latest record grows if nothing was delivered after it. It also grows while a slow link stays at the limit, and then
  /// includes delivered entries, because a record for each drop would displace all others.
  mutating func prepare(
    after cursor: Position, through last: Position, lastStored: Position?, gaps: ReplicationGaps, since: NIODeadline,
    nowMs: Int64
  ) -> ReplicationGap {
    var gap: ReplicationGap = ReplicationGap(from: cursor, through: last, recordedAtMs: nowMs, reason: .skipped)
    if let latest = gaps.records.last, latest.byBacklogLimit == true, latest.from <= cursor,
      lastStored ?? .earliest <= latest.through || since == lastSince
    {
      gap = ReplicationGap(
        from: latest.from, through: max(last, latest.through), recordedAtMs: latest.recordedAtMs, reason: .skipped)
    }
    gap.byBacklogLimit = true
    pending = gap
    return gap
  }

  /// The prepared record has taken effect.
  mutating func commit(since: NIODeadline) { (pending, lastSince) = (nil, since) }

  /// The records to save with the cursor.
  func including(_ gaps: ReplicationGaps) -> ReplicationGaps {
    var all: ReplicationGaps = gaps
    if let pending { all.add(pending) }
    return all
  }
}
