import Access
import Catalog
import Compaction
import EventLoops
import Failover
import PulsarWire
import Subscriptions
import TopicLog

/// This region's copy of a topic as an audit sees it, whether the topic is loaded or not.
package struct AuditedCopy: Sendable {
  package typealias Reader = @Sendable (Position) async throws -> LogEntry?

  /// How many entries are read to find the first message of a backlog.
  private static let mostReads: Int = 16

  package private(set) var summary: CopySummary
  private let log: StoredLog
  private let origins: OriginWatermarks
  private let local: OriginKey
  private let peer: OriginKey
  private let read: Reader
  private var identified: Set<Shortfall.Entry> = []

  package init(
    _ name: TopicName, closed log: StoredLog, _ policies: EffectivePolicies, of local: OriginKey, for peer: OriginKey,
    read: @escaping Reader
  ) {
    let cursor: StoredLog.Cursor? = log.cursors[Topic.progressCursorName]
    let saved: TopicProgress? = cursor?.attachment.flatMap { TopicProgress(maximumProducers: 1, snapshot: $0) }
    self.init(name, log, saved?.judge.origins ?? OriginWatermarks(), policies, local, peer, read)
    let isEmpty: Bool = log.lastEntry == nil && log.trimmedThrough == .earliest
    summary.isExact = !log.needsOpening && (isEmpty || saved != nil && cursor?.backlogEntries == 0)
  }

  package static func read(_ topic: Topic, for peer: OriginKey) async throws -> AuditedCopy {
    try await topic.onLoop { topic in
      try topic.requireOpen()
      guard let log = topic.log.stored else { throw BrokerError.notReady("the topic is being unloaded") }
      let local = OriginKey(region: topic.localCluster, incarnation: topic.incarnation)
      var copy = AuditedCopy(topic.name, log, topic.writer.origins, topic.policies, local, peer) { position in
        try await topic.inTask { try await $0.read(from: position, maxEntries: 1).first }
      }
      copy.summary.isLoaded = true
      // A third region's newest entries may be on their way.
      let former: [TopicTally.Origin] = copy.summary.formerOrigins ?? []
      copy.summary.history = copy.summary.history.filter {
        [local.region, peer.region].contains($0.key.region) || former.contains($0.key)
      }
      copy.summary.isResending = topic.runningReplicators[peer.region]?.progress?.hasLostEntries == true
      return copy
    }
  }

  /// Makes the topic ask the region what it has.
  package static func openStreams(of topic: Topic, to region: String) async {
    await topic.perform {
      $0.runningReplicators[region]?.wake()
      $0.subscriptionSync.streamOpened(to: region)
    }
  }

  private init(
    _ name: TopicName, _ log: StoredLog, _ origins: OriginWatermarks, _ policies: EffectivePolicies, _ local: OriginKey,
    _ peer: OriginKey, _ read: @escaping Reader
  ) {
    (self.log, self.origins, self.local, self.peer, self.read) = (log, origins, local, peer, read)
    summary = CopySummary(of: name)
    let isWhole: Bool =
      CompactionCursor.keepsMessages(in: log) || log.trimmedThrough == .earliest && log.lastEntry != nil
    summary.retainsSinceMs = isWhole ? 0 : log.entry(after: .earliest).flatMap(log.storedAfterMs)
    summary.appliedUnjudgedAtMs = log.cursors[Topic.progressCursorName]?.properties[.appliedUnjudgedAtMs]
    summary.hiddenAtMs = log.cursors[Topic.progressCursorName]?.properties[.hiddenAtMs]
    if let sent = log.cursors[Topic.replicatorCursorName(peer.region)]?.properties,
      sent[.incarnation] == Int64(bitPattern: peer.incarnation)
    {
      (summary.confirmed, summary.allowsDeletion) = (sent[.storedLedger, .storedEntry], sent[.rested] == 1)
      summary.knowsCopy = true
      summary.unjudgedAtMs = sent[.unjudgedAtMs]
    }
    for (origin, last) in origins.persisted
    where last > OriginPosition.none && origin != peer && origin != local && !origin.isPulsar {
      summary.history[.init(origin)] = Shortfall.Entry(origins.stamp(origin))
    }
    let former: [TopicTally.Origin] = summary.history.keys.filter {
      $0.region != local.region && $0.region != peer.region && !policies.plan.remoteClusters.contains($0.region)
    }
    if !former.isEmpty, policies.applied.replicationStartPoint == .earliest { summary.formerOrigins = former.sorted() }
    if origins.watermark(peer) > OriginPosition.none { summary.received = Shortfall.Entry(origins.stamp(peer)) }
    summary.keys = .init(compaction: log.cursors[CompactionCursor.name]?.properties, trimmedThrough: log.trimmedThrough)
    summary.expiryMs = policies.oldestBacklogMs
    if let quota = policies.backlogQuotas[BacklogQuota.destinationStorage], quota.evicts, quota.limitSize >= 0 {
      summary.evictionBytes = quota.limitSize
    }
    for (name, cursor) in log.cursors.sorted(by: { $0.key < $1.key }) where IdleTopic.isSubscription(name) {
      let generation: Int64? = cursor.replication.flatMap(SubscriptionGeneration.init(savedIn:))?.epoch
      summary.subscriptions.append(
        .init(
          name: name, generation: policies.replicates(cursor.properties) ? generation : nil,
          backlogEntries: cursor.messageBacklog.entries, backlogBytes: cursor.messageBacklog.bytes))
    }
  }

  package mutating func noteRestore(atMs: Int64?) {
    guard let atMs, let last = log.lastEntry, let begunMs = log.storedAfterMs(last), begunMs < atMs else { return }
    summary.restoredAtMs = atMs
  }

  package var createdAtMs: Int64 { log.createdAtMs }

  package var watermarks: [TopicTally.Origin: Position] {
    Dictionary(origins.persisted.map { (.init($0), Position(ledgerID: $1.ledgerID, entryID: $1.entryID)) }) { $1 }
  }

  package func presence(of entry: Shortfall.Entry) -> CopyRules.Presence {
    if let createdAtMs = log.storedAfterMs(entry.position) {
      return entry.storedAtMs != 0 && createdAtMs > entry.storedAtMs && !identified.contains(entry) ? .reused : .held
    }
    let restored: Position = Shortfall.Entry(origins.stamp(local)).position
    if entry.position <= max(log.trimmedThrough, restored) { return .held }
    return entry.position < log.entry(after: .earliest) ?? .latest
      ? .earlier(isRefilled: restored > .earliest) : .missing
  }

  /// An entry that has waited for its ledger is older than that ledger too, so only reading tells it from a lost one.
  package mutating func identify(_ entry: Shortfall.Entry) async throws {
    guard case .reused = presence(of: entry), let stored = try await read(entry.position),
      try EntryHeader.parse(stored.payload).brokerEntryMetadata?.brokerTimestampMs == entry.storedAtMs
    else { return }
    identified.insert(entry)
  }

  // MARK: Backlogs

  package mutating func readBacklogs() async throws {
    for (index, one) in summary.subscriptions.enumerated() where one.generation != nil && one.backlogEntries > 0 {
      summary.subscriptions[index].first = try await firstMessage(of: one.name)
    }
  }

  /// Whether the subscription's copy has passed the first message of that backlog without an acknowledgement. Nil if
  /// it may have, and the message was not read.
  package func hasDiscarded(_ theirs: CopySummary.Subscription) async throws -> Bool? {
    guard let cursor = log.cursors[theirs.name],
      let discards = SavedDiscards(cursor.replication, markDelete: cursor.markDelete)
    else { return false }
    guard let message = theirs.first else { return nil }
    guard let origin = ([local] + origins.persisted.keys).first(where: { TopicTally.Origin($0) == message.origin }),
      origin == local || Shortfall.Entry(origins.stamp(origin)).position >= message.position,
      discards.mayInclude(message.position, of: origin)
    else { return false }
    guard cursor.messageBacklog.entries > 0 else { return true }
    return try await firstMessage(of: theirs.name).map { CopyRules.hasPassed(message, next: $0) } ?? false
  }

  /// Among those that both regions store.
  private func firstMessage(of subscription: String) async throws -> CopySummary.Message? {
    var next: Position? = log.cursors[subscription]?.next
    for _ in 0..<Self.mostReads {
      guard let position = next, let entry = try await read(position) else { return nil }
      next = log.entry(after: entry.position)
      let header: EntryHeader = try EntryHeader.parse(entry.payload)
      let metadata = try MessageMetadataView(header.metadata)
      guard let broker = header.brokerEntryMetadata, metadata.markerType ?? 0 == 0,
        broker.origin?.region == peer.region || metadata.replicateTo?.contains(peer.region) != false,
        broker.origin != nil || !metadata.isReplicated
      else { continue }
      return CopySummary.Message(
        origin: broker.origin.map { .init(region: $0.region, incarnation: $0.incarnation) } ?? .init(local),
        position: broker.origin.map { Shortfall.Entry($0).position } ?? entry.position, epoch: broker.publishEpoch,
        ageMs: WallClock.nowMs() &- (broker.brokerTimestampMs ?? 0))
    }
    return nil
  }
}

extension Shortfall.Entry {
  package init(_ stamp: OriginStamp) {
    self.init(ledgerID: stamp.ledgerID, entryID: stamp.entryID, storedAtMs: stamp.storedAtMs)
  }
}
