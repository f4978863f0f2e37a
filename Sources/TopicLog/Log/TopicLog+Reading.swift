import EventLoops

extension TopicLog {
  /// An estimate of what a read returns, from the mean size of its ledger's entries. A read returns at least one entry.
  package func expectedBytes(from position: Position, maxEntries: Int, maxBytes: Int) -> Int {
    guard let start = chain.first(atOrAfter: position), let segment = chain.segment(start.ledgerID) else { return 0 }
    let mean: Int = Int(segment.size / max(1, segment.entries)) + 1
    return max(mean, min(maxBytes, mean * min(maxEntries, Int(segment.entries - start.entryID))))
  }

  /// Reads entries from `from` (inclusive) on, over ledger borders and gaps: at least one if any exists there, at most
  /// `maxEntries`, and no more than fit `maxBytes` beyond the first. `[]` when at the end.
  ///
  /// It includes aborted and undecided messages: use `readVisible` for anything that clients or operators see.
  /// `completion` is called on the loop, never before this method has returned.
  public func read(
    from: Position, maxEntries: Int, maxBytes: Int,
    completion: @escaping (Result<LogEntries, TopicLogError>) -> Void
  ) {
    read(from: from, maxEntries: maxEntries, maxBytes: maxBytes, readAhead: maxEntries > 1, completion: completion)
  }

  /// - Parameter readAhead: whether to fetch and cache more than was asked for.
  package func read(
    from: Position, maxEntries: Int, maxBytes: Int, readAhead: Bool,
    completion: @escaping (Result<LogEntries, TopicLogError>) -> Void
  ) {
    reader.read(from: from, maxEntries: maxEntries, maxBytes: maxBytes, readAhead: readAhead, completion: completion)
  }

  /// Nil if the log has no budget. Later reads return the shared entry, so `entry` must be exactly what a read returned.
  package func share(_ entry: LogEntry) -> SharedEntry? {
    storage.map { reader.share(entry, chargedTo: $0.readMemory) }
  }

  /// Reads one entry that exists.
  func readEntry(_ position: Position) async throws -> LogEntry? {
    try await withCheckedThrowingContinuation { continuation in
      read(from: position, maxEntries: 1, maxBytes: .max, readAhead: false) { result in
        continuation.resume(with: result.map(\.first).mapError { $0 as any Error })
      }
    }
  }

  /// The first entry for which `predicate` is false, by binary search; nil if there is none.
  ///
  /// `predicate` must be true for a prefix of the log and false behind it. It is called on the loop.
  public func findPosition(where predicate: @escaping @Sendable (LogEntry) -> Bool) async throws -> Position? {
    try await eventLoop.run {
      try requireOpen()
      // Indexes count from the first entry: it must stay.
      trimmer.hold()
      defer { trimmer.release() }
      var low: Int64 = 0
      var high = chain.totalEntries
      let end = high
      while low < high {
        let middle = low + (high - low) / 2
        guard let position = chain.position(atIndex: middle), let entry = try await readEntry(position) else {
          throw TopicLogError.readFailed(topic: name, reason: "entry number \(middle) no longer exists")
        }
        if predicate(entry) { low = middle + 1 } else { high = middle }
      }
      return low < end ? chain.position(atIndex: low) : nil
    }
  }

  /// The last entry of the leading ledgers that were closed before `cutoffMs`. On the loop.
  package func lastPosition(closedBeforeMs cutoffMs: Int64) -> Position? {
    chain.segments.prefix { $0.closedAtMs > 0 && $0.closedAtMs < cutoffMs }.last { $0.entries > 0 }?.lastPosition
  }

  /// The last entry after `start` that was stored before `cutoffMs`, by binary search; nil if there is none.
  ///
  /// It reads no offloaded ledger that was created since the cutoff, and does not hold back trimming.
  package func lastPosition(
    after start: Position, storedBeforeMs cutoffMs: Int64, storedMs: @Sendable (LogEntry) -> Int64
  ) async throws -> Position? {
    try await eventLoop.run {
      try requireOpen()
      // Indexes into a copy stay valid while the log is trimmed.
      let searched: LedgerChain = chain
      var (low, high): (Int64, Int64) = (
        searched.totalEntries - searched.entryCount(after: start), searched.totalEntries
      )
      var found: Position?
      while low < high {
        let middle: Int64 = low + (high - low) / 2
        guard let position = searched.position(atIndex: middle), let segment = searched.segment(position.ledgerID)
        else { break }
        let isNewer: Bool = segment.location.isOffloaded && segment.createdAtMs >= cutoffMs
        if !isNewer, let entry: LogEntry = try await readEntry(position), storedMs(entry) < cutoffMs {
          (found, low) = (position, middle + 1)
        } else {
          high = middle
        }
        try Task.checkCancellation()
      }
      return found
    }
  }

  func dropCaches() { reader.dropCaches() }
}
