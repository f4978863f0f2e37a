import Catalog
import Ledgers
import TopicLog

/// Finds out whether a topic has served entries that follow adopted ones. Subscriptions are then moved back, but the position
/// of a reader is kept by its application.
struct PassedLedgers: Sendable {
  let operations: LedgerOperator
  /// Whether to close an open ledger, without which its newest entry cannot be read.
  let fences: Bool

  /// - Parameter adopted: the ledgers that are new in the topic, or have become longer.
  func warning(for topic: TopicName, adopted: [LedgerID]) async -> String? {
    // It also warns if the check fails.
    guard (try? await hasEntries(after: adopted, in: topic)) != false else { return nil }
    return "\(topic) has newer messages, and a reader that has received those skips the recovered ones: restart it "
      + "from a time before the backup of the metadata"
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
