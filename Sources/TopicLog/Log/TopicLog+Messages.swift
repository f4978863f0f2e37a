import Bytes

/// Keeps the ``RecordIndex``, and measures the log without its records. Used on the loop.
extension TopicLog {
  /// The entries with messages after `start`, through `end`.
  package func messageCount(after start: Position, through end: Position) -> Int64 {
    max(0, chain.messageCount(after: start) - chain.messageCount(after: end))
  }

  /// As ``sizeInBytes(from:)``, without records.
  package func messageSize(from position: Position) -> Int64 { chain.messageSize(from: position) }

  /// The same without assuming that messages have equal sizes.
  package func messageSize(from entry: LogEntry) -> Int64 {
    chain.messageSize(from: entry.position, offset: entry.cumulativeLength - Int64(entry.payload.readableBytes))
  }

  /// The end of the last ledger that is followed by at least so many bytes of messages.
  package func lastLedgerEnd(followedBy bytes: Int64) -> Position? {
    var later: Int64 = 0
    for ledger in chain.segments.reversed() where ledger.entries > 0 {
      if later >= bytes { return ledger.lastPosition }
      later += ledger.size - (chain.records[ledger.ledgerID]?.bytes ?? 0)
    }
    return nil
  }

  /// Learns from entries that the saved index may lack: those after the snapshot, and those of adopted ledgers.
  package func noteRecords(in entries: LogEntries) {
    for index in entries.indices where entries.withBytes(at: index, { LogEntry.isMarker($0) }) {
      let position: Position = entries.label(at: index).position
      if chain.contains(position) { chain.records.note(position, size: entries.size(at: index)) }
    }
  }

  @inline(never)
  func noteRecords(in run: EntryRun, at first: Position) {
    for index in 0..<run.count {
      run.withBytes(at: index) { head, body in
        guard LogEntry.isMarker(body) else { return }
        chain.records.note(
          Position(ledgerID: first.ledgerID, entryID: first.entryID + Int64(index)), size: head.count + body.count)
      }
    }
  }
}
