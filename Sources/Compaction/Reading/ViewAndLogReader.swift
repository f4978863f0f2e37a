import EventLoops
import TopicLog

/// Reads the stored entries of the current view up to its horizon, and then the visible ones of the log.
///
/// Confined to the log's loop.
final class ViewAndLogReader: @unchecked Sendable {
  typealias Completion = (Result<LogEntries, TopicLogError>) -> Void

  private let compaction: TopicCompaction
  /// Nil during a read: an overlapping read, after a rewind, makes its own.
  private var idleScanner: ViewScanner?

  init(_ compaction: TopicCompaction) { self.compaction = compaction }

  /// Reads entries at or after `from`; none at the end. `completion` is called after this has returned.
  func read(from: Position, maxEntries: Int, maxBytes: Int, completion: @escaping Completion) {
    let log: TopicLog = compaction.log
    guard from > compaction.view.horizon, compaction.damage == nil else {
      nonisolated(unsafe) let completion: Completion = completion
      Task(on: log.eventLoop) { await self.readView(from, maxEntries, maxBytes, completion) }
      return
    }
    idleScanner = nil
    log.readVisible(from: from, maxEntries: maxEntries, maxBytes: maxBytes) { [self] result in
      guard from <= compaction.view.horizon else { return completion(result) }
      // A compaction finished meanwhile, so the log may have been trimmed under the read.
      read(from: from, maxEntries: maxEntries, maxBytes: maxBytes, completion: completion)
    }
  }

  func read(from: Position) async throws -> LogEntries {
    try await withCheckedThrowingContinuation { continuation in
      read(from: from, maxEntries: 10_000, maxBytes: 2 << 20) {
        continuation.resume(with: $0.mapError { $0 as any Error })
      }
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
