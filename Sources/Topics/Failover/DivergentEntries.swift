import Bytes
import Catalog
import EventLoops
import Failover
import FoundationEssentials
import PulsarWire
import TopicLog
import Transactions

/// Finds the messages that were published here and had not reached the active region at a forced failover.
package struct DivergentEntries: Sendable {
  private typealias DivergentEntry = (stored: LogEntry, facts: DivergenceTally.Entry)

  private let topic: Topic
  private let active: String

  package init(of topic: Topic, from active: String) { (self.topic, self.active) = (topic, active) }

  /// Nil if the topic has none.
  package func summary(after cut: Position) async throws -> TopicDivergence? {
    let (confirmed, trimmed, published) = await topic.perform {
      ($0.log.cursors[Topic.replicatorCursorName(active)]?.markDelete, $0.log.trimmedThrough, $0.localCounters.messages)
    }
    guard let confirmed, published > 0 else { return nil }
    var result = TopicDivergence(topic: topic.name.description, cut: cut)
    // The replication cursor keeps held messages from being trimmed.
    let isHeld = await topic.perform { $0.fence?.home.heldRegions.isEmpty == false }
    result.isTrimmed = !isHeld && trimmed > cut
    var (tally, next): (DivergenceTally, Position?) = (DivergenceTally(result, confirmed: confirmed), cut)
    while let position = next {
      let page = try await divergentEntries(after: position)
      for found in page.entries { tally.add(found.facts) }
      next = page.next
    }
    return tally.result
  }

  /// It has only plain and committed messages.
  package func page(after position: Position) async throws -> DivergencePage {
    let page = try await divergentEntries(after: position)
    return DivergencePage(
      entries: page.entries.compactMap { stored, facts -> DivergencePage.Entry? in
        guard case .committed(let isAtomic) = facts.disposition, facts.marker == nil else { return nil }
        return DivergencePage.Entry(
          position: stored.position, data: Data(stored.payload.readableBytesView).base64EncodedString(),
          transaction: isAtomic ? facts.transaction?.description : nil)
      }, next: page.next)
  }

  private func divergentEntries(after position: Position) async throws -> (entries: [DivergentEntry], next: Position?) {
    let published: UInt64 = await topic.perform { $0.localCounters.messages }
    let start = Position(ledgerID: position.ledgerID, entryID: min(position.entryID, .max - 1) + 1)
    let page: HistoryReader.Page = try await HistoryReader(of: topic, readsView: false).page(from: start)
    var found: [DivergentEntry] = []
    for entry in try page.parsed() {
      if entry.origin == nil, !entry.metadata.isReplicated, entry.isAddressed(to: active) {
        var facts = DivergenceTally.Entry(
          position: entry.stored.position, storedAtMs: entry.broker?.brokerTimestampMs,
          transaction: entry.broker?.transaction,
          disposition: entry.disposition)
        if entry.state != .record {
          (facts.bytes, facts.messages) = (entry.bytes, entry.messages)
          facts.isWithdrawn = facts.transaction == nil && entry.state != .visible
          found.append((entry.stored, facts))
        } else if facts.transaction != nil, case .marker(let marker)? = entry.record {
          facts.marker = marker
          found.append((entry.stored, facts))
        }
      }
      // Everything after the last local message came from other regions.
      if entry.broker?.localMessages == Int64(bitPattern: published) { return (found, nil) }
    }
    return (found, page.entries.last?.position)
  }
}
