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
extension Topic: DigestSource {
  package var localOrigin: MessageOrigin { MessageOrigin(region: localCluster, incarnation: incarnation) }

  /// On the topic's loop.
  package var verifiedCopy: TopicCopy {
    var copy: TopicCopy = TopicCopy(origin: localOrigin, plan: policies.plan)
    (copy.exists, copy.end, copy.entries) = (true, log.lastVisible, Int(log.totalEntries))
    copy.storedEnd = copy.end < log.lastConfirmed ? log.lastConfirmed : nil
    (copy.retention, copy.inboundGaps) = (currentRetention, inboundGaps.mapValues(\.records))
    copy.hasCompactedHistory = compactor.hasCursor && log.trimmedThrough > .earliest
    copy.table = TopicCopy.Table(
      isCompacted: compactor.hasCursor, horizon: compactor.current?.view.horizon ?? .earliest)
    copy.watermarks = watermarks.filter { !$0.key.isPulsar && $0.value > OriginPosition.none }.map { key, mark in
      TopicCopy.Watermark(
        MessageOrigin(region: key.region, incarnation: key.incarnation),
        Position(ledgerID: mark.ledgerID, entryID: mark.entryID))
    }
    if localCounters.messages > 0 { copy.watermarks.append(TopicCopy.Watermark(localOrigin, log.lastConfirmed)) }
    for region in copy.destinations.keys {
      guard let cursor = log.cursors[Self.replicatorCursorName(region)] else { continue }
      let progress: ReplicatorProgress? = runningReplicators[region]?.progress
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
    try await withCheckedThrowingContinuation { continuation in
      eventLoop.execute { [log] in
        guard position < log.lastVisible else { return continuation.resume(returning: []) }
        // Reading ahead would push the entries that consumers need out of the cache.
        log.readVisible(
          from: log.position(after: position), maxEntries: maxEntries, maxBytes: maxBytes, readAhead: false
        ) {
          continuation.resume(with: $0.map { Array($0) }.mapError { BrokerError.wrap($0) as any Error })
        }
      }
    }
  }

  package func isHeldBack(through position: Position) async -> Bool {
    await perform { $0.log.lastVisible < min(position, $0.log.lastConfirmed) }
  }

  package func tableReader() async -> TableReader {
    let reader: CompactedReader = await perform { CompactedReader($0.compactor.use()) }
    return { [eventLoop] position, maxBytes in
      try await withCheckedThrowingContinuation { continuation in
        eventLoop.execute {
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

  package func retentionState() async -> RetentionState { await eventLoop.perform { self.currentRetention } }

  /// Without the properties, which the registry ignores when it looks for an existing version.
  package func schemaIdentity(of version: [UInt8]) async throws -> [UInt8] {
    try await schema(version: version).map { Array("\($0.type.rawValue):".utf8) + $0.data } ?? []
  }

  private var currentRetention: RetentionState {
    RetentionState(
      timeLimit: log.configuration.retentionTime, sizeLimit: log.configuration.retentionSize, size: log.totalSize,
      trimmedThrough: log.trimmedThrough, nowMs: WallClock.nowMs())
  }
}
