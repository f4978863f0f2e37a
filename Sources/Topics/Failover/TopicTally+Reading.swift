import Access
import Catalog
import EventLoops
import Failover
import Statistics
import Subscriptions
import TopicLog

extension TopicTally {
  /// Of a topic that is not loaded; nil if its snapshot does not cover its log.
  package init?(of local: OriginKey, closed log: StoredLog, _ policies: EffectivePolicies) {
    guard !log.needsOpening else { return nil }
    let cursor: StoredLog.Cursor? = log.cursors[Topic.progressCursorName]
    let saved: TopicProgress? = cursor?.attachment.flatMap { TopicProgress(maximumProducers: 1, snapshot: $0) }
    let isEmpty: Bool = log.lastEntry == nil && log.trimmedThrough == .earliest
    guard isEmpty || saved != nil && cursor?.backlogEntries == 0 else { return nil }
    self.init(of: local, log, saved?.counters ?? TopicCounters(), saved?.judge.origins.persisted ?? [:], policies)
  }

  fileprivate init(
    of local: OriginKey, _ log: StoredLog, _ counters: TopicCounters, _ origins: [OriginKey: OriginPosition],
    _ policies: EffectivePolicies
  ) {
    self.init(of: Origin(local))
    let home: NamespaceHome = policies.common.home ?? NamespaceHome()
    let progress: [String: Int64] = log.cursors[Topic.progressCursorName]?.properties ?? [:]
    (end, trimmedThrough) = (log.lastEntry ?? log.trimmedThrough, log.trimmedThrough)
    (published, received) = (counters.localMessages, counters.nextIndex &- counters.localMessages)
    destinations = policies.plan.remoteClusters.sorted()
    mayHaveVoidMessages = log.hasTransactions && EpochTrail.lastUndrainedEpoch(of: home, policies.common.epochTrail) > 0
    // An epoch may have added only records or aborted messages.
    if !log.hasTransactions { lastEpoch = EpochStarts(local: local, properties: progress).lastEpoch.map { Int($0) } }
    for (key, mark) in origins where mark > .none {
      let watermark = Position(ledgerID: mark.ledgerID, entryID: mark.entryID)
      watermarks[Origin(key)] = watermark
      // A topic accepts nothing until it has saved its cuts.
      cuts[Origin(key)] =
        EpochEntry.isSaved(for: home, in: progress) ? EpochEntry.cut(of: key, in: progress) : watermark
      gaps[key.region] = ReplicationGaps(properties: progress, region: key.region).records
    }
    for (name, cursor) in log.cursors.sorted(by: { $0.key < $1.key }) {
      if let region = Topic.cluster(ofCursor: name) {
        gaps[local.region, default: []] += ReplicationGaps(properties: cursor.properties, region: region).records
        if let start = LateStart(properties: cursor.properties) { gaps[local.region, default: []].append(start.gap) }
      } else if IdleTopic.isSubscription(name) {
        subscriptions.append(Subscription(name, cursor, policies))
        let floor = MessageIDLevel(rawValue: cursor.properties[.idFloor] ?? 0)
        // A standby has no consumers whose IDs it would have to raise.
        let ledger: Int64 = home.isActive(local.region) && end > .earliest ? (cursor.next ?? end).ledgerID : .max
        level = max(level, floor.epoch(for: ledger, atLeast: home.epoch))
      }
    }
    gaps = gaps.filter { !$0.value.isEmpty }
  }
}

extension TopicTally.Origin {
  package init(_ key: OriginKey) { self.init(region: key.region, incarnation: key.incarnation) }
}

extension TopicTally.Subscription {
  fileprivate init(_ name: String, _ cursor: StoredLog.Cursor, _ policies: EffectivePolicies) {
    self.init(name: name, isReplicated: policies.replicates(cursor.properties))
    guard let saved = cursor.replication.flatMap(SubscriptionGeneration.init(savedIn:)) else { return }
    (generation, startedIn, startedAtMs) = (saved.epoch, saved.region, saved.startedAtMs)
  }
}

extension Topic {
  /// Includes the entries that are on their way to the log when it is called.
  package func tally() async throws -> TopicTally {
    let pushed: UInt64 = await perform { $0.writer.pushedCounters.nextIndex }
    let deadline: NIODeadline = .now() + .seconds(2)
    while true {
      if let tally = try await onLoop({ try $0.tally(including: pushed) }) { return tally }
      guard .now() < deadline else { throw BrokerError.notReady("messages are being stored") }
      try await pause(for: .milliseconds(5))
    }
  }

  private func tally(including pushed: UInt64) throws -> TopicTally? {
    try requireOpen()
    guard writer.counters.nextIndex >= pushed, let stored = log.stored else { return nil }
    var tally = TopicTally(
      of: OriginKey(region: localCluster, incarnation: incarnation), stored, writer.counters, watermarks, policies)
    tally.level = subscriptions.durable.map(\.highestIDEpoch).reduce(tally.level, max)
    return tally
  }
}
