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
      try await visit(from: Position(ledgerID: ledger, entryID: 0), through: Position(ledgerID: ledger, entryID: .max))
      { entry, _ in
        found.note(entry)
      }
    }
    guard !found.isEmpty || !verdicts.isEmpty else { return found }
    try await visit(from: .earliest, through: .latest) { found.follow($0, at: $1) }
    return found
  }

  private func visit(from start: Position, through end: Position, _ body: (TransactionEntry, Position) -> Void)
    async throws
  {
    try await HistoryReader(loading: log).forEachPage(from: start, through: end) { page in
      await log.eventLoop.perform { log.noteRecords(in: page.entries) }
      for entry in page.entries {
        // A replay skips what it cannot parse too.
        guard let header = try? EntryHeader.parse(entry.payload), let broker = header.brokerEntryMetadata,
          let id: TransactionID = broker.transaction, let content = TransactionEntry.Content(header)
        else { continue }
        body(TransactionEntry(content, of: id, broker), entry.position)
      }
    }
  }
}
