import Bytes
import Catalog
import EventLoops
import Failover
import FoundationEssentials
import PulsarWire
import TopicLog
import Transactions

/// Finds the messages that were published here and had not reached the active region at a forced failover.
extension Topic {
  private typealias DivergentEntry = (stored: LogEntry, facts: DivergenceTally.Entry)

  /// Nil if the topic has none.
  package func divergence(from active: String, after cut: Position) async throws -> TopicDivergence? {
    let (confirmed, trimmed, published) = await perform {
      ($0.log.cursors[Self.replicatorCursorName(active)]?.markDelete, $0.log.trimmedThrough, $0.localCounters.messages)
    }
    guard let confirmed, published > 0 else { return nil }
    var result = TopicDivergence(topic: name.description, cut: cut)
    // The replication cursor keeps held messages from being trimmed.
    let isHeld = await perform { $0.fence?.home.heldRegions.isEmpty == false }
    result.isTrimmed = !isHeld && trimmed > cut
    var (tally, next): (DivergenceTally, Position?) = (DivergenceTally(result, confirmed: confirmed), cut)
    while let position = next {
      try Task.checkCancellation()
      let page = try await divergentEntries(from: active, after: position)
      for found in page.entries { tally.add(found.facts) }
      next = page.next
    }
    return tally.result
  }

  /// It has only plain and committed messages.
  package func divergencePage(from active: String, after position: Position) async throws -> DivergencePage {
    let page = try await divergentEntries(from: active, after: position)
    return DivergencePage(
      entries: page.entries.compactMap { stored, facts -> DivergencePage.Entry? in
        guard case .committed(let isAtomic) = facts.disposition, facts.marker == nil else { return nil }
        return DivergencePage.Entry(
          position: stored.position, data: Data(stored.payload.readableBytesView).base64EncodedString(),
          transaction: isAtomic ? facts.transaction?.description : nil)
      }, next: page.next)
  }

  private func divergentEntries(from active: String, after position: Position) async throws
    -> (entries: [DivergentEntry], next: Position?)
  {
    let (reading, published) = await perform { topic in
      let start = Position(ledgerID: position.ledgerID, entryID: min(position.entryID, .max - 1) + 1)
      return (JudgedEntries.read(from: start, in: topic), topic.localCounters.messages)
    }
    let batch = try await reading.get()
    var found: [DivergentEntry] = []
    for entry in batch.entries {
      let header = try EntryHeader.parse(entry.payload)
      let (broker, metadata) = (header.brokerEntryMetadata, try MessageMetadataView(header.metadata))
      let recipients = metadata.replicateTo ?? []
      if broker?.origin == nil, !metadata.isReplicated, recipients.isEmpty || recipients.contains(active) {
        var facts: DivergenceTally.Entry = DivergenceTally.Entry(
          position: entry.position, storedAtMs: broker?.brokerTimestampMs, transaction: broker?.transaction,
          disposition: batch.disposition(of: broker))
        if metadata.markerType == nil {
          facts.bytes = entry.payload.readableBytes - header.producerBytesOffset
          facts.messages = metadata.facts.messageCount(inBytes: facts.bytes)
          facts.isWithdrawn = batch.withdrawn?.contains(entry) == true
          found.append((entry, facts))
        } else if broker?.transaction != nil, let type = metadata.markerType,
          case .marker(let marker)? = TransactionRecord(decoding: header.payload, markerType: type)
        {
          facts.marker = marker
          found.append((entry, facts))
        }
      }
      // Everything after the last local message came from other regions.
      if broker?.localMessages == Int64(bitPattern: published) { return (found, nil) }
    }
    return (found, batch.entries.last?.position)
  }
}
