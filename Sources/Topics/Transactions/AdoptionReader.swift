import EventLoops
import PulsarWire
import TopicLog
import Transactions

/// Reads the transactions of ledgers that a log has adopted.
struct AdoptionReader: Sendable {
  let log: TopicLog

  /// Reads the rest of the log only if the ledgers have transactions, or there are verdicts.
  func transactions(in ledgers: [Int64], verdicts: [TransactionID: TransactionOutcome]) async throws
    -> AdoptedTransactions
  {
    var found: AdoptedTransactions = AdoptedTransactions(verdicts: verdicts)
    for ledger in ledgers where ledger >= 0 {
      try await visit(after: Position(ledgerID: ledger, entryID: -1), throughLedger: ledger) { entry, _ in
        found.note(entry)
      }
    }
    guard !found.isEmpty || !verdicts.isEmpty else { return found }
    try await visit(after: .earliest, throughLedger: .max) { found.follow($0, at: $1) }
    return found
  }

  private func visit(
    after start: Position, throughLedger ledger: Int64, _ body: (TransactionEntry, Position) -> Void
  ) async throws {
    var next: Position = start
    while next.ledgerID <= ledger, case let batch:LogEntries = try await read(after: next), let last = batch.last {
      for entry in batch where entry.position.ledgerID <= ledger {
        // A replay skips what it cannot parse too.
        guard let header = try? EntryHeader.parse(entry.payload), let broker = header.brokerEntryMetadata,
          let id: TransactionID = broker.transaction, let content = TransactionEntry.Content(header)
        else { continue }
        body(TransactionEntry(content, of: id, broker), entry.position)
      }
      next = last.position
    }
  }

  private func read(after position: Position) async throws -> LogEntries {
    try await withCheckedThrowingContinuation { continuation in
      log.eventLoop.execute {
        log.read(from: log.position(after: position), maxEntries: 1000, maxBytes: 8 << 20) {
          if case .success(let entries) = $0 { log.noteRecords(in: entries) }
          continuation.resume(with: $0.mapError { $0 as any Error })
        }
      }
    }
  }
}
