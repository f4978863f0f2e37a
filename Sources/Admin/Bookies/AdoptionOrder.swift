import Catalog
import Ledgers
import PulsarWire
import TopicLog

/// A log is in the order of its ledgers' IDs, which is not their order in time after all metadata was lost.
enum AdoptionOrder {
  /// Warns if the topic has newer messages before the ledger. Ledgers that the bookies cannot provide are skipped.
  static func warnings(attaching first: OrphanReport?, to topic: TopicName, _ operations: LedgerOperator) async throws
    -> [String]
  {
    guard let first, let storedAtMs: Int64 = first.lastMs ?? first.firstMs else { return [] }
    let listed: [LedgerID] = try await TopicLog.ledgers(of: topic.storagePath, in: operations.metadata)?.log ?? []
    for id in listed.reversed() where id < first.ledgerId {
      guard let entry: LedgerEntry = try? await operations.read(id, from: 0, through: 0).first,
        let header: EntryHeader = try? EntryHeader.parse(entry.payload),
        let otherMs: Int64 = header.brokerEntryMetadata?.brokerTimestampMs
      else { continue }
      guard otherMs > storedAtMs else { return [] }
      return ["consumers receive the adopted messages after newer ones, which \(topic) has in ledger \(id)"]
    }
    return []
  }
}
