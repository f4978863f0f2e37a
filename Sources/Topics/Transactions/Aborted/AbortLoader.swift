import EventLoops
import PulsarWire
import Telemetry
import TopicLog
import Transactions

/// Loads the segments of aborted transactions that a topic's snapshot leaves out.
struct AbortLoader: Sendable {
  let store: AbortStore
  let log: TopicLog
  let logger: Logger

  func load(for buffer: TransactionBuffer) async throws -> SealedAborts {
    let sealed: SealedAborts = try await store.load()
    guard sealed.newest < buffer.aborted.newestSegment else { return sealed }
    // The store was restored from a backup, and the snapshot in the cursor's ledger is newer.
    logger.warning(
      "the metadata store lacks IDs of aborted transactions; reading the whole log to find them",
      metadata: ["topic": "\(log.name)"])
    var found: AbortedTransactions = try await search(besides: buffer)
    // Only the last write raises the newest number, so a crash before it repeats the search.
    var name: AbortSegment.Name = AbortStore.name(after: buffer.aborted.newestSegment)
    let last: AbortSegment = AbortSegment(name, [], lastLedger: -1)
    name.number = sealed.newest
    while let change: AbortedTransactions.Change = found.sealing(named: name) {
      if let segment: AbortSegment = change.added { try await store.put(segment) }
      found.apply(change)
      name.token &+= 1
    }
    try await store.put(last)
    return try await store.load()
  }

  /// The ended transactions that have a marker other than a commit, or none.
  private func search(besides buffer: TransactionBuffer) async throws -> AbortedTransactions {
    var (found, recent): (AbortedTransactions, RecentOutcomes) = (AbortedTransactions(), RecentOutcomes())
    var unmarked: [TransactionID: Int64] = [:]
    try await HistoryReader(loading: log).forEachPage(from: .earliest) { page in
      for entry in page.entries {
        let header: EntryHeader = try EntryHeader.parse(entry.payload)
        guard let broker = header.brokerEntryMetadata, let id: TransactionID = broker.transaction, !broker.isVoid,
          buffer.open[id] == nil, buffer.recent[id] != .committed
        else { continue }
        switch TransactionEntry.Content(header) {
        case .messages?: if recent[id] != .committed { unmarked[id] = entry.position.ledgerID }
        case .record(.marker(let marker))?:
          unmarked[id] = nil
          recent.note(id, marker.outcome)
          if marker.outcome != .committed { found.insert(id, throughLedger: entry.position.ledgerID) }
        default: break
        }
      }
    }
    for (id, ledger) in unmarked.sorted(by: { $0.key < $1.key }) { found.insert(id, throughLedger: ledger) }
    return found
  }
}
