import Bytes
import EventLoops
import Queues

/// The newest entries of a log, kept for those who read at its end.
///
/// Counts bytes, and says what it gave up, so that the owner can settle with the shared budget.
struct TailCache {
  private struct Run {
    let first: Position
    var entries: EntryRun
    /// Of its ledger.
    let lengthBefore: Int64
    let insertedAt: NIODeadline

    var last: Position { position(at: entries.count - 1) }

    func position(at index: Int) -> Position {
      Position(ledgerID: first.ledgerID, entryID: first.entryID + Int64(index))
    }
  }

  /// In order, without gaps.
  private var runs: Deque<Run> = []
  /// Bytes of the entries.
  private(set) var bytes = 0

  var isEmpty: Bool { runs.isEmpty }
  var count: Int { runs.reduce(0) { $0 + $1.entries.count } }
  var firstPosition: Position? { runs.first?.first }

  /// Adds the entries that follow the last one; `cumulativeLength` is their ledger's length with them.
  mutating func append(_ entries: EntryRun, at position: Position, cumulativeLength: Int64, now: NIODeadline) {
    bytes += entries.byteCount
    runs.append(
      Run(first: position, entries: entries, lengthBefore: cumulativeLength - Int64(entries.byteCount), insertedAt: now)
    )
  }

  /// Entries from `position` on, as many as the limits allow and at least one; none if `position` is not here.
  ///
  /// The first read of a run joins its parts; later readers share the result.
  mutating func read(from position: Position, maxEntries: Int, maxBytes: Int) -> LogEntries {
    let start = runs.partitioningIndex { $0.last >= position }
    guard start < runs.count, runs[start].first <= position else { return [] }
    var result: LogEntries = []
    var total = 0
    for place in start..<runs.count {
      runs[place].entries.join()
      let run = runs[place]
      for index in (place == start ? Int(position.entryID - run.first.entryID) : 0)..<run.entries.count {
        total += run.entries.size(at: index)
        guard result.isEmpty || (total <= maxBytes && result.count < maxEntries) else { return result }
        let length = run.lengthBefore + Int64(run.entries.byteCount(through: index))
        result.append((run.position(at: index), length), bodyAt: index, of: run.entries)
      }
    }
    return result
  }

  // MARK: Giving up whole runs; each returns the bytes that became free.

  mutating func evict(before position: Position) -> Int {
    evict { $0.last < position }
  }

  mutating func evict(olderThan deadline: NIODeadline) -> Int {
    evict { $0.insertedAt < deadline }
  }

  /// Gives up the oldest entries until `bytes` are free or nothing is left.
  mutating func evict(atLeast bytes: Int) -> Int {
    var freed = 0
    while freed < bytes, !runs.isEmpty { freed += evictFirst() }
    return freed
  }

  mutating func evictAll() -> Int {
    defer {
      runs = []
      bytes = 0
    }
    return bytes
  }

  private mutating func evict(while condition: (borrowing Run) -> Bool) -> Int {
    var freed = 0
    while let first = runs.first, condition(first) { freed += evictFirst() }
    return freed
  }

  private mutating func evictFirst() -> Int {
    let freed = runs.removeFirst().entries.byteCount
    if runs.isEmpty { runs = [] }
    bytes -= freed
    return freed
  }
}
