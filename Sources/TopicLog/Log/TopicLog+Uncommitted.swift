import EventLoops

/// A message as an operator sees it who asks for those of unfinished and aborted transactions too.
package struct UncommittedEntry: Sendable {
  package let entry: LogEntry
  /// Includes void transactions.
  package let isAborted: Bool
  /// Whether it belongs to an undecided transaction, or follows a message that does.
  package let isHeldBack: Bool
}

extension TopicLog {
  /// The `number`th message, from 1, that the cursor has not acknowledged, whatever has become of its transaction.
  package func uncommittedEntry(_ number: Int, unacknowledgedBy cursor: TopicCursor) async throws -> UncommittedEntry? {
    try await eventLoop.run {
      var (left, done, size): (Int, Position, Int) = (number, .earliest, max(1, min(number, 256)))
      let end: Position = lastConfirmed
      while case let next = position(after: cursor.endOfAcknowledged(after: done)), next <= end {
        try Task.checkCancellation()
        size = min(4 * size, 1024)
        let page: LogEntries = try await storedEntries(from: next, count: size)
        // The outcomes of entries that were trimmed during the read are forgotten.
        for entry in page where contains(entry.position) && !entry.isMarker && !cursor.isAcknowledged(entry.position) {
          let isAborted: Bool = entry.payload.withUnsafeReadableBytes { visibility?.hides($0) == true }
          guard isAborted || !isHidden(entry) else { continue }
          left -= 1
          if left == 0 {
            return UncommittedEntry(entry: entry, isAborted: isAborted, isHeldBack: entry.position > lastVisible)
          }
        }
        done = page.last?.position ?? end
      }
      return nil
    }
  }

  private func storedEntries(from start: Position, count: Int) async throws -> LogEntries {
    try await withCheckedThrowingContinuation { continuation in
      read(from: start, maxEntries: count, maxBytes: 2 << 20, readAhead: false) {
        continuation.resume(with: $0.mapError { $0 as any Error })
      }
    }
  }
}
