import EventLoops
import TopicLog

/// Everything that a topic still has, in order: the entries of the compacted view that the log has trimmed, then the log.
///
/// Applying it in order gives the same table as the view does. A reader that keeps the log from being trimmed misses no
/// deletion, even if the view is replaced meanwhile. Confined to the log's loop.
package struct TopicHistory: Sendable {
  package typealias Completion = (Result<LogEntries, TopicLogError>) -> Void

  private let log: TopicLog
  private let compaction: TopicCompaction?

  package init(_ log: TopicLog, _ compaction: TopicCompaction?) { (self.log, self.compaction) = (log, compaction) }

  /// The position through which the view stands in for the log; nil if it stands in for nothing.
  package var viewThrough: Position? {
    guard let compaction, log.trimmedThrough > .earliest,
      compaction.view.horizon >= log.trimmedThrough || compaction.damage != nil
    else { return nil }
    return log.trimmedThrough
  }

  /// Where to read after `position`; nil at the end. Within the view, the result need not have an entry.
  package func first(after position: Position) -> Position? {
    if let end: Position = viewThrough, position < end { return position.successor }
    return log.firstPosition(atOrAfter: log.position(after: position))
  }

  /// Upper bounds of what a reader has left of the view at `position`.
  package func viewBacklog(from position: Position) -> (entries: Int64, bytes: Int64) {
    guard let compaction, let end: Position = viewThrough, position <= end else { return (0, 0) }
    return compaction.view.segments.filter { $0.last >= position }.reduce((0, 0)) {
      ($0.0 + $1.entries, $0.1 + $1.size)
    }
  }

  package func sizeInBytes(from position: Position) -> Int64 {
    log.sizeInBytes(from: position) + viewBacklog(from: position).bytes
  }

  /// Reads entries at or after `from`; none at the end. `completion` is called after this has returned.
  package func read(from: Position, maxEntries: Int, maxBytes: Int, readAhead: Bool, completion: @escaping Completion) {
    guard let end: Position = viewThrough, from <= end else {
      return log.read(
        from: from, maxEntries: maxEntries, maxBytes: maxBytes, readAhead: readAhead, completion: completion)
    }
    nonisolated(unsafe) let completion: Completion = completion
    Task(on: log.eventLoop) {
      do {
        let entries: LogEntries = try await readView(from: from, maxEntries: maxEntries, maxBytes: maxBytes)
        guard entries.isEmpty else { return completion(.success(entries)) }
        log.read(from: from, maxEntries: maxEntries, maxBytes: maxBytes, readAhead: readAhead, completion: completion)
      } catch {
        completion(.failure(.readFailed(topic: log.name, reason: "compacted view: \(error)")))
      }
    }
  }

  /// Reads entries from `from` up to ``viewThrough``; none if there are no more. Must run in a task on the log's loop.
  package func readView(from: Position, maxEntries: Int = 1000, maxBytes: Int = 1 << 20) async throws -> LogEntries {
    while let compaction, let end: Position = viewThrough, from <= end {
      if let damage: CompactionError = compaction.damage { throw damage }
      let scanner: ViewScanner = compaction.scanners.take(at: from, of: compaction.view, in: log.sideLedgers)
      do {
        let read: LogEntries = try await scanner.read(from: from, maxEntries: max(1, maxEntries), maxBytes: maxBytes)
        let entries: LogEntries = read.part(0..<(read.firstIndex { $0.position > end } ?? read.count))
        if let last: LogEntry = entries.last, last.position < end, entries.count == read.count {
          compaction.scanners.keep(scanner, at: last.position.successor, on: log.eventLoop)
        }
        if !entries.isEmpty || end == viewThrough { return entries }
      } catch {
        // The ledgers of a view that was replaced meanwhile are deleted.
        guard scanner.view != compaction.view else { throw error }
      }
    }
    return []
  }

  /// The first entry up to ``viewThrough`` for which `isBefore` is false. It must be true for a prefix of the view. Must run
  /// in a task on the log's loop.
  package func firstInView(after isBefore: @Sendable (LogEntry) -> Bool) async throws -> Position? {
    try await compaction?.firstPosition(after: isBefore).flatMap { $0 <= log.trimmedThrough ? $0 : nil }
  }
}

/// The scanners of recent reads, so that a read which continues one needs no search. Confined to the log's loop.
final class IdleScanners: @unchecked Sendable {
  private static let capacity: Int = 8
  private static let lifetime: TimeAmount = .seconds(10)

  private var idle: [(next: Position, scanner: ViewScanner)] = []
  private var isSweepScheduled: Bool = false

  func take(at position: Position, of view: CompactedView, in ledgers: SideLedgers) -> ViewScanner {
    idle.firstIndex { $0.next == position && $0.scanner.view == view }.map { idle.remove(at: $0).scanner }
      ?? ViewScanner(view, in: ledgers)
  }

  func keep(_ scanner: ViewScanner, at next: Position, on loop: any EventLoop) {
    if idle.count == Self.capacity { idle.removeFirst() }
    idle.append((next, scanner))
    guard !isSweepScheduled else { return }
    isSweepScheduled = true
    loop.scheduleTask(in: Self.lifetime) { [weak self] () -> Void in
      guard let self else { return }
      (idle, isSweepScheduled) = ([], false)
    }
  }
}
