import EventLoops
import TopicLog

/// A topic as one `readCompacted` subscription sees it: the current view up to its horizon, then the log.
///
/// Confined to the log's loop.
package final class CompactedReader: @unchecked Sendable {
  package typealias Completion = (Result<LogEntries, TopicLogError>) -> Void

  private let compaction: TopicCompaction
  /// Nil during a read: an overlapping read, after a rewind, makes its own.
  private var idleScanner: ViewScanner?

  package init(_ compaction: TopicCompaction) { self.compaction = compaction }

  /// Reads entries at or after `from`; none at the end. `completion` is called after this has returned.
  package func read(from: Position, maxEntries: Int, maxBytes: Int, completion: @escaping Completion) {
    let log: TopicLog = compaction.log
    guard from > compaction.view.horizon, compaction.damage == nil else {
      nonisolated(unsafe) let completion: Completion = completion
      Task(on: log.eventLoop) { await self.readView(from, maxEntries, maxBytes, completion) }
      return
    }
    idleScanner = nil
    log.read(from: from, maxEntries: maxEntries, maxBytes: maxBytes) { [self] result in
      guard from <= compaction.view.horizon else { return completion(result) }
      // A compaction finished meanwhile, so the log may have been trimmed under the read.
      read(from: from, maxEntries: maxEntries, maxBytes: maxBytes, completion: completion)
    }
  }

  private func readView(_ from: Position, _ maxEntries: Int, _ maxBytes: Int, _ completion: @escaping Completion) async
  {
    let view: CompactedView = compaction.view
    let scanner: ViewScanner =
      idleScanner.take().flatMap { $0.view == view ? $0 : nil } ?? ViewScanner(view, in: compaction.log.sideLedgers)
    var next: Position = from
    do {
      if let damage: CompactionError = compaction.damage { throw damage }
      let entries: LogEntries = try await scanner.read(from: from, maxEntries: maxEntries, maxBytes: maxBytes)
      guard entries.isEmpty else {
        idleScanner = scanner
        return completion(.success(entries))
      }
      next = max(from, view.horizon.successor)
    } catch {
      // The ledgers of a view that was replaced meanwhile are deleted.
      guard view != compaction.view else {
        return completion(.failure(.readFailed(topic: compaction.log.name, reason: "compacted view: \(error)")))
      }
    }
    read(from: next, maxEntries: maxEntries, maxBytes: maxBytes, completion: completion)
  }
}
