import Bytes
import Catalog
import EventLoops
import Failover
import FoundationEssentials
import PulsarWire
import TopicLog

/// Finds the messages that were published here and had not reached the active region at a forced failover.
extension Topic {
  private struct DivergentEntry {
    let entry: LogEntry
    let messages: Int
    let bytes: Int
    let storedAtMs: Int64?
  }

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
    var next: Position? = cut
    while let position = next {
      try Task.checkCancellation()
      let page = try await divergentEntries(from: active, after: position)
      for found in page.entries {
        result.messages += found.messages
        result.bytes += found.bytes
        if found.entry.position > confirmed { result.pendingMessages += found.messages }
        result.firstStoredAtMs = result.firstStoredAtMs ?? found.storedAtMs
        result.lastStoredAtMs = found.storedAtMs
      }
      next = page.next
    }
    return result.messages > 0 || result.isTrimmed ? result : nil
  }

  package func divergencePage(from active: String, after position: Position) async throws -> DivergencePage {
    let page = try await divergentEntries(from: active, after: position)
    return DivergencePage(
      entries: page.entries.map {
        .init(position: $0.entry.position, data: Data($0.entry.payload.readableBytesView).base64EncodedString())
      }, next: page.next)
  }

  private func divergentEntries(from active: String, after position: Position) async throws
    -> (entries: [DivergentEntry], next: Position?)
  {
    let (reading, published) = await perform { topic in
      let (log, promise) = (topic.log, topic.eventLoop.makePromise(of: LogEntries.self))
      let start = Position(ledgerID: position.ledgerID, entryID: min(position.entryID, .max - 1) + 1)
      if position < log.lastConfirmed, let first = log.firstPosition(atOrAfter: start) {
        log.read(from: first, maxEntries: 1000, maxBytes: 1 << 20) {
          promise.completeWith($0.mapError { $0 as any Error })
        }
      } else {
        promise.succeed([])
      }
      return (promise.futureResult, topic.localCounters.messages)
    }
    let batch = try await reading.get()
    var found: [DivergentEntry] = []
    for entry in batch {
      let header = try EntryHeader.parse(entry.payload)
      let (broker, metadata) = (header.brokerEntryMetadata, try MessageMetadataView(header.metadata))
      let recipients = metadata.replicateTo ?? []
      if broker?.origin == nil, !metadata.isReplicated, metadata.markerType == nil,
        recipients.isEmpty || recipients.contains(active)
      {
        let bytes = entry.payload.readableBytes - header.producerBytesOffset
        found.append(
          DivergentEntry(
            entry: entry, messages: metadata.facts.messageCount(inBytes: bytes), bytes: bytes,
            storedAtMs: broker?.brokerTimestampMs))
      }
      // Everything after the last local message came from other regions.
      if broker?.localMessages == Int64(bitPattern: published) { return (found, nil) }
    }
    return (found, batch.last?.position)
  }
}
