import Compaction
import EventLoops
import TopicLog

/// Reads a topic's compacted view and then its log in pages, for every scan. From any thread.
///
/// A topic forgets the outcomes of trimmed entries, so a read that a trim overtakes is repeated.
package struct HistoryReader: Sendable {
  package struct Page: Sendable {
    /// Empty at the end.
    package var entries: LogEntries = []
    package var isView: Bool = false
    /// Whether entries were trimmed while they were read.
    package var wasOvertaken: Bool = false
    /// For each entry, as in ``HistoryEntry/outcome``. Nil if nothing can be hidden, as in a view.
    package var outcomes: [EntryState]?

    var next: Position? { entries.last?.position.successor }

    func parsed() throws -> [HistoryEntry] {
      try entries.indices.map { try HistoryEntry(entries[$0], outcome: outcomes?[$0] ?? .visible) }
    }
  }

  private let log: TopicLog
  private let topic: Topic?
  private let readsView: Bool

  package init(of topic: Topic, readsView: Bool = true) {
    (log, self.topic, self.readsView) = (topic.log, topic, readsView)
  }

  /// For a topic that is being loaded. The pages have no outcomes.
  init(loading log: TopicLog) { (self.log, topic, readsView) = (log, nil, false) }

  package func page(
    from start: Position, through end: Position = .latest, maxEntries: Int = 1000, maxBytes: Int = 1 << 20
  )
    async throws -> Page
  {
    try Task.checkCancellation()
    return try await withTaskExecutorPreference(log.eventLoop) {
      var page = Page()
      while true {
        if readsView,
          let view = try await topic?.history.readView(from: start, maxEntries: maxEntries, maxBytes: maxBytes),
          !view.isEmpty
        {
          (page.entries, page.isView) = (view.part(0..<(view.firstIndex { $0.position > end } ?? view.count)), true)
          return page
        }
        let last: Position = min(end, log.lastConfirmed)
        guard start <= last, let first = log.firstPosition(atOrAfter: start), first <= last else { return page }
        let count: Int = min(maxEntries, Int(log.entryCount(from: first, through: last)))
        let result: Result<LogEntries, TopicLogError> = await withCheckedContinuation { continuation in
          // Reading ahead would push the entries that consumers need out of the cache.
          log.read(from: first, maxEntries: count, maxBytes: maxBytes, readAhead: false) {
            continuation.resume(returning: $0)
          }
        }
        if log.contains(first) {
          page.entries = try result.get()
          page.outcomes = outcomes(of: page.entries)
          return page
        }
        page.wasOvertaken = true
      }
    }
  }

  func forEachPage(from start: Position, through end: Position = .latest, _ body: (Page) async throws -> Void)
    async throws
  {
    var from: Position = start
    while case let page = try await page(from: from, through: end), let next = page.next {
      try await body(page)
      from = next
    }
  }

  /// Up to `count` entries of the log before `end`, for reading backwards; nil at its start.
  func range(of count: Int, before end: Position) async -> ClosedRange<Position>? {
    await log.eventLoop.perform {
      guard let last = log.position(before: min(end, log.lastConfirmed.successor)) else { return nil }
      return (sequence(first: last) { log.position(before: $0) }.prefix(count).min() ?? last)...last
    }
  }

  private func outcomes(of entries: LogEntries) -> [EntryState]? {
    guard let topic, log.hidesEntries else { return nil }
    let buffer: TransactionBuffer = topic.transactionDesk?.buffer ?? TransactionBuffer()
    return entries.indices.map { index in
      entries.withBytes(at: index) {
        EntryState(
          of: $0, at: entries.label(at: index).position, buffer, withdrawn: log.withdrawn,
          isSavingWithdrawal: topic.isSavingWithdrawal)
      }
    }
  }
}
