import TopicLog

/// Keeps a topic's ``TopicProgress`` in step with its log, and decides when to save a snapshot of it.
struct ProgressTracker {
  /// A snapshot is a durable write, so even a fast topic does not take one more often.
  private static let minimumSnapshotIntervalMs: Int64 = 1000

  var judge: PublishJudge
  var logEpoch: UInt32
  /// The counters after the last confirmed entry.
  private(set) var counters: TopicCounters
  /// The counters after the last entry that was handed to the log.
  private(set) var pushedCounters: TopicCounters
  /// The last confirmed entry.
  private(set) var position: Position

  private(set) var entriesSinceSnapshot: Int
  private(set) var lastSnapshotMs: Int64 = 0
  private(set) var isSavingSnapshot: Bool = false
  private var reportedCrowdedOut: Int = 0

  /// - Parameter isSaved: false if entries were replayed after the snapshot. They cannot be trimmed until the next one.
  init(_ progress: TopicProgress, at position: Position, isSaved: Bool) {
    judge = progress.judge
    logEpoch = UInt32(clamping: progress.logEpoch)
    counters = progress.counters
    pushedCounters = progress.counters
    self.position = position
    entriesSinceSnapshot = isSaved ? 0 : 1
  }

  // MARK: Appends

  /// Counts an entry that is handed to the log, and returns the counters that include it.
  mutating func push(messages: Int, bytes: Int, isLocal: Bool) -> TopicCounters {
    pushedCounters.add(messages: messages, bytes: bytes, isLocal: isLocal)
    return pushedCounters
  }

  mutating func confirm(entries: Int, through last: Position, counters: TopicCounters) {
    self.counters = counters
    position = last
    entriesSinceSnapshot += entries
  }

  /// Forgets the entries that the log failed to store. No append may be in flight.
  mutating func forgetUnconfirmed() {
    judge.deduplication.forgetUnpersisted()
    judge.origins.forgetUnpersisted()
    pushedCounters = counters
  }

  // MARK: Snapshots

  /// The snapshot at ``position``.
  func encode(transactions: TransactionBuffer? = nil) -> [UInt8] {
    var progress: TopicProgress = TopicProgress(counters: counters, judge: judge)
    progress.transactions = transactions
    return progress.encode()
  }

  /// The next snapshot is due as if an entry had been confirmed.
  mutating func markChanged() { entriesSinceSnapshot += 1 }

  func isSnapshotDue(entries: Int, intervalMs: Int64, nowMs: Int64) -> Bool {
    guard !isSavingSnapshot, entriesSinceSnapshot > 0 else { return false }
    let elapsed: Int64 = nowMs - lastSnapshotMs
    return elapsed < 0 || elapsed >= intervalMs
      || entriesSinceSnapshot >= entries && elapsed >= Self.minimumSnapshotIntervalMs
  }

  mutating func startSnapshotInterval(nowMs: Int64) { lastSnapshotMs = nowMs }

  /// No snapshot is due until more entries are confirmed.
  mutating func markSaved() { entriesSinceSnapshot = 0 }

  mutating func beginSnapshot() { isSavingSnapshot = true }

  mutating func endSnapshot() { isSavingSnapshot = false }

  /// How many more producers did not fit in the snapshot since the last call.
  mutating func takeCrowdedOut() -> Int {
    let more: Int = max(0, judge.deduplication.crowdedOut - reportedCrowdedOut)
    reportedCrowdedOut += more
    return more
  }
}
