import Access
import Catalog
import Compaction
import EventLoops
import PulsarWire
import Statistics
import Subscriptions
import TopicLog
import Transactions

/// The facts about one topic that the health report of a mesh needs.
package struct TopicInventory: Sendable {
  /// The last entry that the topic received from one incarnation of another region.
  package struct Origin: Sendable {
    package let key: OriginKey
    package let position: OriginPosition
    /// When the origin stored that entry, by the origin's clock.
    package let storedAtMs: Int64
    package let hasStream: Bool
  }

  package let name: TopicName
  /// Whether retention or a durable subscription keeps messages.
  package let keepsMessages: Bool
  /// The regions that have a replication cursor but no replicator.
  package let unservedCursors: [String]
  package let inboundGaps: [InboundGaps]
  package var origins: [Origin] = []
  /// The oldest stored entry, or the end of the view before it; it changes when the log is trimmed.
  package var firstEntry: OriginPosition?
  /// The copies of its replicated subscriptions, in all destinations.
  package var copies: [SubscriptionCopyStats] = []
  /// For each destination, the number of durable subscriptions that have no copy there. Zero is left out.
  package var uncopied: [(region: String, count: Int)] = []
  package var quorum: ReplicationQuorumStats?
  package var relays: [RelayStats] = []
  package var stalledConsumers: [StalledConsumer] = []
  /// They count as abandoned once they stop changing.
  package var inheritedTransactions: [AbandonedTransaction] = []
}

/// How many of the messages that a topic stores from one origin are missing in other regions.
package struct MissingMessages: Sendable {
  package var counts: [String: UInt64]
  /// False if the search ended at its limit, so that the counts are lower bounds.
  package var isExact: Bool = false
}

extension IdleTopic {
  /// Watermarks are not included, because they are known only once the topic is loaded.
  package func inventory(_ name: TopicName, plan: ReplicationPlan?, hasRetention: Bool) -> TopicInventory {
    TopicInventory(
      name: name, keepsMessages: hasRetention || !subscriptions.isEmpty || log.cursors[CompactionCursor.name] != nil,
      unservedCursors: log.cursors.compactMap { Topic.cluster(ofCursor: $0.key) }.filter {
        plan?.remoteClusters.contains($0) == false
      },
      inboundGaps: InboundGaps.all(of: name, in: log.cursors[Topic.progressCursorName]?.properties ?? [:]))
  }
}

extension Topic {
  /// The most that ``missingMessages(of:in:receivedByMs:)`` reads.
  private static let searchLimit: (entries: Int, bytes: Int) = (200_000, 256 << 20)
  private static let searchStep: Int = 512

  /// Call it on the topic's loop. It does not count as a use of the topic.
  package var inventory: TopicInventory {
    eventLoop.assertInEventLoop()
    let watermarks = writer.origins
    var inventory = TopicInventory(
      name: name,
      keepsMessages: sharedPolicies.value.retentionTimeMinutes != 0
        || subscriptions.values.contains(where: \.isDurable) || compactor.hasCursor,
      unservedCursors: log.cursors.values.compactMap { Self.cluster(ofCursor: $0.name) }.filter {
        !sharedPolicies.value.plan.remoteClusters.contains($0) && !replicators.clusters.contains($0)
      },
      inboundGaps: InboundGaps.all(of: name, in: progressCursor.properties),
      origins: watermarks.persisted.filter { !$0.key.isPulsar && $0.value > OriginPosition.none }.map { key, position in
        .init(
          key: key, position: position, storedAtMs: watermarks.stamp(key).storedAtMs,
          hasStream: inbound.stream(of: key) != nil)
      },
      firstEntry: (history.viewThrough ?? log.firstPosition).map {
        OriginPosition(ledgerID: $0.ledgerID, entryID: $0.entryID)
      })
    inventory.quorum = quorumStats
    inventory.relays = relayStats
    inventory.stalledConsumers = StalledConsumer.all(in: self)
    inventory.inheritedTransactions = inheritedTransactions
    let durable = subscriptions.values.count { $0.isDurable }
    for region in sharedPolicies.value.plan.remoteClusters where durable > 0 {
      let copies = subscriptionSync.copies(in: region)
      inventory.copies += copies
      if copies.count < durable { inventory.uncopied.append((region, durable - copies.count)) }
    }
    return inventory
  }

  /// Counts the stored messages of `origin` that come after each region's watermark, reading the log backwards.
  ///
  /// A message whose `replicate_to` excludes a region is not missing there, unless that region is the origin itself.
  /// - Parameter receivedByMs: a local time after which nothing arrived from `origin`. The search of a long log starts there.
  package func missingMessages(of origin: OriginKey, in watermarks: [String: OriginPosition], receivedByMs: Int64?)
    async throws -> MissingMessages
  {
    var result = MissingMessages(counts: watermarks.mapValues { _ in 0 })
    let lowest = watermarks.values.min() ?? OriginPosition.none
    let (head, total) = await eventLoop.perform { [self] in (log.position(after: log.lastConfirmed), log.totalEntries) }
    var end = head
    if let receivedByMs, total > Self.searchStep {
      end = try await log.findPosition { EntryTime.storedMs($0.payload) <= receivedByMs } ?? head
    }
    var (entries, bytes) = (0, 0)
    while !result.isExact, entries < Self.searchLimit.entries, bytes < Self.searchLimit.bytes {
      guard let start = await stepBack(from: end) else {
        return try await inTask { [result] in try await $0.addMissingInView(to: result, of: origin, watermarks) }
      }
      var next = start
      while next < end {
        try Task.checkCancellation()
        let judged: JudgedEntries = try await read(from: next)
        let batch = judged.entries.filter { $0.position < end }
        guard let last = batch.last else { break }
        next = Position(ledgerID: last.position.ledgerID, entryID: last.position.entryID + 1)
        for entry in batch {
          (entries, bytes) = (entries + 1, bytes + entry.payload.readableBytes)
          if let position = try result.count(entry, in: judged, of: origin, watermarks), position <= lowest {
            result.isExact = true
          }
        }
      }
      end = start
    }
    return result
  }

  /// The view can be read only forwards, so the limit applies once something is known to be missing.
  private func addMissingInView(
    to inLog: MissingMessages, of origin: OriginKey, _ watermarks: [String: OriginPosition]
  ) async throws -> MissingMessages {
    var (result, next, entries): (MissingMessages, Position, Int) = (inLog, .earliest, 0)
    while !result.isExact, entries < Self.searchLimit.entries || result.counts.values.contains(0) {
      try Task.checkCancellation()
      let batch: LogEntries = try await history.readView(from: next, maxEntries: Self.searchStep)
      for entry in batch { _ = try result.count(entry, in: nil, of: origin, watermarks) }
      (next, entries, result.isExact) = (batch.last?.position.successor ?? next, entries + batch.count, batch.isEmpty)
    }
    return result
  }

  /// The position up to `searchStep` entries before `end`; nil at the start of the log.
  private func stepBack(from end: Position) async -> Position? {
    await eventLoop.perform { [self] in
      var start: Position?
      for _ in 0..<Self.searchStep {
        guard let previous = log.position(before: start ?? end) else { break }
        start = previous
      }
      return start
    }
  }

  private func read(from position: Position) async throws -> JudgedEntries {
    try await withCheckedThrowingContinuation { continuation in
      eventLoop.execute { [self] in
        log.read(from: position, maxEntries: Self.searchStep, maxBytes: 4 << 20) { result in
          continuation.resume(with: result.map { JudgedEntries($0, in: self) }.mapError { $0 as any Error })
        }
      }
    }
  }
}

extension MissingMessages {
  /// Returns the entry's position in `origin`; nil if the entry comes from elsewhere.
  /// - Parameter batch: nil for an entry of a compacted view, which has only committed messages.
  fileprivate mutating func count(
    _ entry: LogEntry, in batch: JudgedEntries?, of origin: OriginKey, _ watermarks: [String: OriginPosition]
  )
    throws -> OriginPosition?
  {
    let header = try EntryHeader.parse(entry.payload)
    guard let stamp = header.brokerEntryMetadata?.origin, stamp.incarnation == origin.incarnation,
      stamp.region == origin.region
    else { return nil }
    let position = OriginPosition(ledgerID: stamp.ledgerID, entryID: stamp.entryID)
    let metadata = try MessageMetadataView(header.metadata)
    if header.brokerEntryMetadata?.transaction != nil, metadata.markerType != nil { return position }
    if case .hidden? = batch?.disposition(of: header.brokerEntryMetadata) { return position }
    let recipients = metadata.replicateTo ?? []
    let messages = metadata.facts.messageCount(inBytes: entry.payload.readableBytes - header.producerBytesOffset)
    for (region, watermark) in watermarks where position > watermark {
      guard recipients.isEmpty || region == origin.region || recipients.contains(region) else { continue }
      counts[region, default: 0] += UInt64(clamping: messages)
    }
    return position
  }
}
