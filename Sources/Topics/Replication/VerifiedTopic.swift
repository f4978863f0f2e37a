import PulsarWire
import Bytes
import Compaction
import Access
import Catalog
import EventLoops
import Schemas
import Statistics
import TopicLog
import Verification

/// The topic's side of `meridian verify`.
package struct VerifiedTopic: DigestSource {
  private let topic: Topic

  package init(_ topic: Topic) { self.topic = topic }

  private var log: TopicLog { topic.log }
  package var localOrigin: MessageOrigin { MessageOrigin(region: topic.localCluster, incarnation: topic.incarnation) }

  /// On the topic's loop.
  package var copy: TopicCopy {
    var copy: TopicCopy = TopicCopy(origin: localOrigin, plan: topic.policies.plan)
    (copy.exists, copy.end, copy.entries) = (true, log.lastVisible, Int(log.totalEntries))
    copy.storedEnd = copy.end < log.lastConfirmed ? log.lastConfirmed : nil
    (copy.retention, copy.inboundGaps) = (currentRetention, topic.inboundGaps.mapValues(\.records))
    copy.hasCompactedHistory = topic.compactor.hasCursor && log.trimmedThrough > .earliest
    copy.table = TopicCopy.Table(
      isCompacted: topic.compactor.hasCursor, horizon: topic.compactor.current?.view.horizon ?? .earliest)
    copy.watermarks = topic.watermarks.filter { !$0.key.isPulsar && $0.value > OriginPosition.none }.map { key, mark in
      TopicCopy.Watermark(
        MessageOrigin(region: key.region, incarnation: key.incarnation),
        Position(ledgerID: mark.ledgerID, entryID: mark.entryID))
    }
    if topic.localCounters.messages > 0 { copy.watermarks.append(TopicCopy.Watermark(localOrigin, log.lastConfirmed)) }
    for region in copy.destinations.keys {
      guard let cursor = log.cursors[Topic.replicatorCursorName(region)] else { continue }
      let progress: ReplicatorProgress? = topic.runningReplicators[region]?.progress
      var stream: TopicCopy.Destination = TopicCopy.Destination()
      (stream.passed, stream.confirmed) = (progress?.passed ?? cursor.markDelete, progress?.watermark)
      stream.gaps = ReplicationGaps(properties: cursor.properties, region: region).records
      if let start = LateStart(properties: cursor.properties) { stream.gaps.insert(start.gap, at: 0) }
      stream.problem = progress.flatMap { $0.reason.isEmpty ? nil : $0.reason }
      copy.destinations[region] = stream
    }
    return copy
  }

  package func entries(after position: Position, maxEntries: Int, maxBytes: Int) async throws -> [LogEntry] {
    let end: Position = await topic.eventLoop.perform { log.lastVisible }
    guard position < end else { return [] }
    do {
      let page: HistoryReader.Page = try await HistoryReader(of: topic, readsView: false).page(
        from: position.moved(by: 1), through: end, maxEntries: maxEntries, maxBytes: maxBytes)
      guard let outcomes = page.outcomes else { return Array(page.entries) }
      return zip(page.entries, outcomes).map { $1 == .visible || $0.isMarker ? $0 : $0.withoutMessage }
    } catch { throw BrokerError.wrap(error) }
  }

  package func isHeldBack(through position: Position) async -> Bool {
    await topic.perform { $0.log.lastVisible < min(position, $0.log.lastConfirmed) }
  }

  package func tableReader() async -> TableReader {
    let reader: CompactedReader = await topic.perform { topic -> CompactedReader in
      let reader: CompactedReader = CompactedReader(topic.compactor.use())
      // Without its tombstone, a deleted key would seem to be missing if another region has an older value.
      reader.mayHaveValues = true
      return reader
    }
    return { position, maxBytes in
      try await withCheckedThrowingContinuation { continuation in
        topic.eventLoop.execute {
          reader.read(from: position.successor, maxEntries: 1000, maxBytes: maxBytes) {
            continuation.resume(with: $0.map { Array($0) }.mapError { BrokerError.wrap($0) as any Error })
          }
        }
      }
    }
  }

  package func tableUpdates(in entry: EntryHeader) -> [(key: ByteBuffer, value: ByteBuffer?)]? {
    TableUpdate.all(in: entry)?.map { ($0.key, $0.value) }
  }

  package func isCompactedBatch(_ entry: ByteBuffer, messages: Int) -> Bool {
    CompactedBatch.checkedBits(of: entry, messages: messages) != nil
  }

  package func retentionState() async -> RetentionState { await topic.eventLoop.perform { self.currentRetention } }

  /// Without the properties, which the registry ignores when it looks for an existing version.
  package func schemaIdentity(of version: [UInt8]) async throws -> [UInt8] {
    try await topic.schema(version: version).map { Array("\($0.type.rawValue):".utf8) + $0.data } ?? []
  }

  private var currentRetention: RetentionState {
    RetentionState(
      timeLimit: log.configuration.retentionTime, sizeLimit: log.configuration.retentionSize, size: log.totalSize,
      trimmedThrough: log.trimmedThrough, nowMs: WallClock.nowMs())
  }
}
