import EventLoops
import TopicLog

/// The exact size of a backlog in messages. Cursors count only entries, so the entries have to be read.
package struct BacklogAnalysis: Sendable {
  package private(set) var entries: Int = 0
  /// Includes the acknowledged messages of a partly acknowledged batch, as in Pulsar.
  package private(set) var messages: Int = 0
  package private(set) var first: Position?
  package private(set) var last: Position?
  /// Whether a limit ended the scan before the end of the backlog.
  package private(set) var isAborted: Bool = false

  /// Reads the unacknowledged entries from `start` to the last visible one, without markers. Throws ``SubscriptionError``.
  package init(
    of subscription: Subscription, from start: Position, maxEntries: Int = 10_000, timeout: TimeAmount = .seconds(20)
  ) async throws {
    let (log, cursor): (TopicLog, TopicCursor) = (subscription.log, subscription.cursor)
    let (end, deadline): (Position, NIODeadline) = await log.eventLoop.perform { (log.lastVisible, .now() + timeout) }
    var done: Position = await log.eventLoop.perform { start > end ? end : log.position(before: start) ?? .earliest }
    while true {
      let (next, isLate): (Position, Bool) = await log.eventLoop.perform { [done] in
        (log.position(after: cursor.endOfAcknowledged(after: done)), NIODeadline.now() > deadline)
      }
      guard next <= end else { return }
      isAborted = isLate || entries >= maxEntries
      guard !isAborted else { return }
      let page: [Entry] = try await Self.read(cursor, from: next, count: min(500, maxEntries - entries))
      for entry in page where entry.isBacklog && entry.position <= end {
        entries += 1
        messages += entry.messages
        (first, last) = (first ?? entry.position, entry.position)
      }
      done = page.last?.position ?? end
    }
  }

  private typealias Entry = (position: Position, messages: Int, isBacklog: Bool)

  private static func read(_ cursor: TopicCursor, from start: Position, count: Int) async throws -> [Entry] {
    let promise: EventLoopPromise<[Entry]> = cursor.log.eventLoop.makePromise(of: [Entry].self)
    cursor.log.eventLoop.execute {
      cursor.log.readVisible(from: start, maxEntries: count, maxBytes: 1 << 20, readAhead: false) { result in
        switch result {
        case .failure(let error): promise.fail(Subscription.translated(error))
        case .success(let page):
          promise.succeed(
            page.map { entry in
              let facts: EntryFacts = EntryFacts(entry.payload, needsKey: false)
              return (entry.position, facts.messages, !facts.isMarker && !cursor.isAcknowledged(entry.position))
            })
        }
      }
    }
    return try await promise.futureResult.get()
  }
}
