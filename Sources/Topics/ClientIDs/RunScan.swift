import Compaction
import PulsarWire
import TopicLog

/// Builds a ``RunIndex`` from the entries of a topic's log and compacted view. Must run in a task on the topic's loop.
struct RunScan: Sendable {
  /// A run of this length probably continues, so its end is searched for instead of being read.
  private static let longRun: Int = 64

  let topic: Topic

  /// The messages through `end` that were published since `epoch`. It stops early with more than `limit` rows.
  func index(since epoch: Int, through end: Position, limit: Int = .max) async throws -> RunIndex {
    // With several origins, the two ends of a run prove nothing about the entries between them.
    let hasOneOrigin: Bool = topic.watermarks.count + (topic.localCounters.messages > 0 ? 1 : 0) <= 1
    var index: RunIndex = RunIndex()
    var from: Position = try await start(of: epoch)
    while from <= end, index.rows.count <= limit {
      let entries: LogEntries = try await read(from: from, count: hasOneOrigin ? 2 * Self.longRun : 1000)
      guard let last: Position = entries.last?.position else { break }
      for entry in entries where entry.position <= end && !entry.isMarker { index.add(RunIndex.Row(entry)) }
      from = last.successor
      if hasOneOrigin, let row = index.rows.last, row.count >= Self.longRun, topic.log.contains(row.last) {
        let found: RunIndex.Row = try await lastEntry(continuing: row, through: end)
        index.add(found)
        from = max(from, found.last.successor)
      }
    }
    return index
  }

  private func start(of epoch: Int) async throws -> Position {
    guard epoch > 0 else { return .earliest }
    let end: Position = topic.log.lastConfirmed.successor
    let found: Position? = try await topic.log.findPosition {
      // An entry that cannot be read only makes the scan begin earlier.
      (try? EntryHeader.parse($0.payload))?.brokerEntryMetadata?.logEpoch ?? epoch < epoch
    }
    // Unless the log still has an earlier entry, the epoch may begin in the compacted view.
    return topic.log.position(before: found ?? end)?.successor ?? .earliest
  }

  private func lastEntry(continuing row: RunIndex.Row, through end: Position) async throws -> RunIndex.Row {
    let ledgerEnd: Position = Position(ledgerID: row.first.ledgerID, entryID: .max)
    var known: RunIndex.Row = row
    var left: Int64 = topic.log.entryCount(from: row.last.successor, through: min(end, ledgerEnd))
    var step: Int64 = left
    while left > 0 {
      let probe: Position = known.last.moved(by: step)
      let entry: LogEntry? = try await read(from: probe, count: 1).first
      if let found = entry.map(RunIndex.Row.init), found.first == probe, row.leads(to: found) {
        (known, left) = (found, left - step)
      } else {
        left = step - 1
      }
      step = (left + 1) / 2
    }
    return known
  }

  private func read(from: Position, count: Int) async throws -> LogEntries {
    try topic.requireOpen()
    topic.usage.noteUse()
    return try await HistoryReader(of: topic).page(from: from, maxEntries: count).entries
  }
}
