import EventLoops

/// Counts through the entries that readers get as messages. Positions alone cannot tell them from a transaction's records
/// and aborted messages, so it reads the log, in pages that grow. Thread-safe.
package struct VisibleMessages: Sendable {
  /// The entry that was asked for, or the furthest one if there are fewer, and how many were counted.
  package typealias Found = (position: Position?, count: Int)

  /// The last message up to `searchedThrough`.
  struct Last: Sendable {
    var position: Position?
    var searchedThrough: Position
  }

  private static let pageEntries: Int = 1024
  private static let pageBytes: Int = 2 << 20

  private let log: TopicLog

  package init(of log: TopicLog) { self.log = log }

  /// The `number`th message, from 1, that the cursor has not acknowledged; without a cursor, that the log has.
  package func first(_ number: Int, after start: Position = .earliest, unacknowledgedBy cursor: TopicCursor? = nil)
    async throws -> Found
  {
    try await log.eventLoop.run {
      var (found, done, size): (Found, Position, Int) = ((nil, 0), start, min(number, Self.pageEntries))
      let end: Position = log.lastVisible
      while found.count < number {
        try Task.checkCancellation()
        let next: Position = log.position(after: cursor?.endOfAcknowledged(after: done) ?? done)
        guard next <= end else { break }
        let page: LogEntries = try await log.visibleEntries(from: next, maxEntries: size, maxBytes: Self.pageBytes)
        for entry in page where found.count < number && !entry.isMarker {
          if cursor?.isAcknowledged(entry.position) != true { found = (entry.position, found.count + 1) }
        }
        (done, size) = (page.last?.position ?? end, min(size * 4, Self.pageEntries))
      }
      return found
    }
  }

  /// The `number`th message, from 1, counted from the newest.
  package func last(_ number: Int) async throws -> Found {
    try await log.eventLoop.run { try await search(number, backFrom: log.lastVisible, to: .earliest) }
  }

  /// The position of the last message; nil if the log has none. Readers ask often and any number of records can follow it,
  /// so each entry is searched once while the log is open.
  package func lastPosition(through limit: Position? = nil) async throws -> Position? {
    try await log.eventLoop.run {
      let end: Position = min(log.lastVisible, limit ?? .latest)
      let known: Last? = log.lastMessage.flatMap { $0.searchedThrough <= end ? $0 : nil }
      let found: Found = try await search(1, backFrom: end, to: known?.searchedThrough ?? .earliest)
      let last: Last = Last(position: found.position ?? known?.position, searchedThrough: end)
      if end >= log.lastMessage?.searchedThrough ?? .earliest { log.lastMessage = last }
      return last.position.flatMap { log.contains($0) ? $0 : nil }
    }
  }

  /// Searches the entries after `start`, through `end`.
  private func search(_ number: Int, backFrom end: Position, to start: Position) async throws -> Found {
    var (found, next, size): (Found, Position?, Int) = ((nil, 0), end, max(2, min(number, Self.pageEntries)))
    while found.count < number, let last: Position = next, last > start, log.contains(last) {
      try Task.checkCancellation()
      let count: Int64 = min(
        Int64(size), last.entryID + 1, log.entryCount(from: log.position(after: start), through: last))
      let first: Position = Position(ledgerID: last.ledgerID, entryID: last.entryID - count + 1)
      let messages: [Position] = try await positions(in: first...last)
      for position in messages.reversed() where found.count < number { found = (position, found.count + 1) }
      (next, size) = (log.position(before: first), min(size * 4, Self.pageEntries))
    }
    return found
  }

  private func positions(in range: ClosedRange<Position>) async throws -> [Position] {
    var (messages, next): ([Position], Position) = ([], range.lowerBound)
    while next <= range.upperBound {
      let count: Int = Int(range.upperBound.entryID - next.entryID) + 1
      let page: LogEntries = try await log.visibleEntries(from: next, maxEntries: count, maxBytes: Self.pageBytes)
      guard let last: Position = page.last?.position else { break }
      messages += page.filter { range.contains($0.position) && !$0.isMarker }.map(\.position)
      next = log.position(after: last)
    }
    return messages
  }
}
