import EventLoops

extension TopicLog {
  /// The last entry after `start` for which `predicate` is true, by binary search; nil if there is none.
  ///
  /// `predicate` must be true for a prefix of those entries. It is called on the loop.
  package func lastEntry(after start: Position, where predicate: @Sendable (LogEntry) -> Bool) async throws -> LogEntry?
  {
    try await lastEntry(after: start, through: .latest, where: predicate)
  }

  package func lastEntry(in range: ClosedRange<Position>, where predicate: @Sendable (LogEntry) -> Bool) async throws
    -> LogEntry?
  {
    let start: Position = Position(ledgerID: range.lowerBound.ledgerID, entryID: range.lowerBound.entryID - 1)
    return try await lastEntry(after: start, through: range.upperBound, where: predicate)
  }

  private func lastEntry(after start: Position, through end: Position, where predicate: @Sendable (LogEntry) -> Bool)
    async throws -> LogEntry?
  {
    try await eventLoop.run {
      try requireOpen()
      // Indexes into a copy stay valid while the log is trimmed.
      let searched: LedgerChain = chain
      var low: Int64 = searched.totalEntries - searched.entryCount(after: start)
      var high: Int64 = searched.totalEntries - searched.entryCount(after: end)
      var found: LogEntry?
      while low < high {
        let middle: Int64 = low + (high - low) / 2
        if let position = searched.position(atIndex: middle), let entry = try await readEntry(position),
          predicate(entry)
        {
          (found, low) = (entry, middle + 1)
        } else {
          high = middle
        }
      }
      return found
    }
  }

  /// The exact size of the ledgers that follow the one with `position`. On the loop.
  package func sizeOfLedgers(after position: Position) -> Int64 {
    sizeInBytes(from: Position(ledgerID: position.ledgerID + 1, entryID: 0))
  }
}
