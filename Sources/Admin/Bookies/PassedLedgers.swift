import Catalog
import Ledgers
import TopicLog

/// Finds out whether a topic has served entries that follow adopted ones. Subscriptions are then moved back, but the position
/// of a reader is kept by its application.
struct PassedLedgers: Sendable {
  let operations: LedgerOperator
  /// Whether to close an open ledger, without which its newest entry cannot be read.
  let fences: Bool

  /// - Parameters:
  ///   - adopted: the ledgers that are new in each topic, or have become longer.
  ///   - corrected: the topics that may have hidden a committed transaction.
  func warnings(adopted: [TopicName: [LedgerID]], corrected: [String]) async -> [String] {
    var topics: Set<String> = Set(corrected)
    // It also warns if the check fails.
    for (topic, ledgers) in adopted.sorted(by: { $0.key < $1.key })
    where (try? await hasEntries(after: ledgers, in: topic)) != false {
      topics.insert(topic.description)
    }
    guard !topics.isEmpty else { return [] }
    return [
      "readers that have received newer messages skip the recovered ones, so restart them from a time before the metadata's "
        + "backup and the transactions that were open then: \(topics.sorted().joined(separator: ", "))"
    ]
  }

  private func hasEntries(after adopted: [LedgerID], in topic: TopicName) async throws -> Bool {
    guard let first: LedgerID = adopted.min(),
      let log: StoredLog = try await StoredLog.read(name: topic.storagePath, metadata: operations.metadata)
    else { return false }
    if log.trimmedThrough.ledgerID > first { return true }
    for ledger in try await TopicLog.contents(of: topic.storagePath, in: operations.metadata).log
    where ledger.id > first && !adopted.contains(ledger.id) {
      if ledger.entries > 0 { return true }
      if fences { _ = try await operations.recover(ledger.id) }
      do {
        if try await !operations.read(ledger.id, from: 0, through: 0).isEmpty { return true }
      } catch LedgerError.noSuchEntry {
        continue
      }
    }
    return false
  }
}
