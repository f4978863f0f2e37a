import TopicLog

/// Keeps a topic's ``TopicProgress`` in step with its log.
struct ProgressTracker {
  var judge: PublishJudge
  var logEpoch: UInt32
  /// The counters after the last confirmed entry.
  private(set) var counters: TopicCounters
  /// The counters after the last entry that was handed to the log.
  private(set) var pushedCounters: TopicCounters
  /// The last confirmed entry.
  private(set) var position: Position

  init(_ progress: TopicProgress, at position: Position) {
    judge = progress.judge
    logEpoch = UInt32(clamping: progress.logEpoch)
    counters = progress.counters
    pushedCounters = progress.counters
    self.position = position
  }

  // MARK: Appends

  /// Counts an entry that is handed to the log, and returns the counters that include it.
  mutating func push(messages: Int, bytes: Int, isLocal: Bool) -> TopicCounters {
    pushedCounters.add(messages: messages, bytes: bytes, isLocal: isLocal)
    return pushedCounters
  }

  mutating func confirm(through last: Position, counters: TopicCounters) {
    self.counters = counters
    position = last
  }

  /// Forgets the entries that the log failed to store. No append may be in flight.
  mutating func forgetUnconfirmed() {
    judge.deduplication.forgetUnpersisted()
    judge.origins.forgetUnpersisted()
    pushedCounters = counters
  }

  // MARK: Snapshots

  /// The snapshot at ``position``.
  func encode(transactions: TransactionBuffer? = nil, runs: RunIndex? = nil) -> [UInt8] {
    var progress: TopicProgress = TopicProgress(counters: counters, judge: judge)
    progress.transactions = transactions
    progress.runs = runs
    return progress.encode()
  }
}
