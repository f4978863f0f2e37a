import Subscriptions
import Statistics
import Catalog
import EventLoops
import PulsarWire
import TopicLog

extension Topic {
  /// What the admin API reports of the topic.
  package func stats(_ options: StatsOptions) async throws -> TopicStats {
    var stats = try await onLoop { $0.collectStats(options) }
    if options.getEarliestTimeInBacklog { await addOldest(to: &stats) }
    return stats
  }

  /// Whether anybody is connected, or a replicator may be sending. On the topic's loop.
  package var isInUse: Bool {
    !producers.isEmpty || subscriptions.values.contains { !$0.consumers.isEmpty }
      || replicators.all.contains { !$0.isResting }
  }

  private func collectStats(_ options: StatsOptions) -> TopicStats {
    var stats = TopicStats()
    writer.write(to: &stats)
    stats.storageSize = log.totalSize
    stats.offloadedStorageSize = log.offloadedSize
    stats.lastOffloadLedgerId = log.offloadHistory.ledgerID
    stats.lastOffloadSuccessTimeStamp = log.offloadHistory.successMs
    stats.lastOffloadFailureTimeStamp = log.offloadHistory.failureMs
    if options.includesActivity { stats.activity = log.activity.lastMinute(now: .now()) }
    stats.storageFailure = log.ledgerFailure
    stats.backlogSize = backlog.size
    if let quota = policies.backlogQuotas[BacklogQuota.destinationStorage] {
      stats.backlogQuotaLimitSize = quota.limitSize
    }
    if let quota = policies.backlogQuotas[BacklogQuota.messageAge] {
      stats.backlogQuotaLimitTime = Int64(quota.limitTime)
    }
    if options.includesActivity, !policies.backlogQuotas.isEmpty {
      stats.backlogQuotaHoldsProducers = backlog.blockingPolicy != nil
    }
    if let oldest = backlog.oldest {
      stats.oldestBacklogMessageAgeSeconds = oldest.ageSeconds
      stats.oldestBacklogMessageSubscriptionName = oldest.cursor
    }
    stats.publishRateLimitedTimes = producers.throttle?.times ?? 0
    stats.waitingPublishers = admission.waitingCount
    stats.deduplicationStatus = policies.isDeduplicationEnabled ? "Enabled" : "Disabled"
    stats.topicEpoch = admission.topicEpoch
    stats.topicCreationTimeStamp = createdAtMs
    if !options.excludePublishers {
      stats.publishers = producers.values.filter { !$0.kind.isReplicator && !$0.isWaiting }
        .sorted { $0.id < $1.id }.map(\.publisherStats)
    }
    for (name, subscription) in subscriptions.byName {
      let of = subscription.stats(
        backlogSize: options.subscriptionBacklogSize, excludeConsumers: options.excludeConsumers)
      stats.subscriptions[name] = of
      stats.subscriptions[name]?.copies = subscriptionSync.copies(of: subscription)
      stats.msgRateOut += of.msgRateOut
      stats.msgThroughputOut += of.msgThroughputOut
      stats.bytesOutCounter += of.bytesOutCounter
      stats.msgOutCounter += of.msgOutCounter
      stats.delayedMessageIndexSizeInBytes += of.delayedMessageIndexSizeInBytes
      stats.nonContiguousDeletedMessagesRanges += of.nonContiguousDeletedMessagesRanges
    }
    compactor.write(to: &stats, options)
    stats.replication = replicationStats()
    stats.replicationQuorum = quorumStats
    stats.relays = relay?.stats
    writeTransactions(to: &stats, options)
    return stats
  }

  /// Reads the oldest entry that each subscription has not acknowledged.
  private func addOldest(to stats: inout TopicStats) async {
    let waiting =
      (try? await onLoop { topic in
        topic.subscriptions.byName.mapValues { $0.cursor.firstMessage }
      }) ?? [:]
    let nowMs = WallClock.nowMs()
    stats.oldestBacklogMessageAgeSeconds = -1
    stats.oldestBacklogMessageSubscriptionName = nil
    for (name, position) in waiting.sorted(by: { $0.key < $1.key }) {
      guard let position, let entry = try? await read(from: position, maxEntries: 1, maxBytes: 1).first else {
        continue
      }
      let publishedMs = EntryFacts(entry.payload, needsKey: false).publishTimeMs
      stats.subscriptions[name]?.earliestMsgPublishTimeInBacklog = publishedMs
      let earliest = stats.earliestMsgPublishTimeInBacklogs
      stats.earliestMsgPublishTimeInBacklogs = earliest == 0 ? publishedMs : min(earliest, publishedMs)
      let age = max(0, nowMs - EntryTime.storedMs(entry.payload)) / 1000
      guard stats.subscriptions[name]?.isDurable == true, age > stats.oldestBacklogMessageAgeSeconds else { continue }
      stats.oldestBacklogMessageAgeSeconds = age
      stats.oldestBacklogMessageSubscriptionName = name
    }
  }

  private func replicationStats() -> [String: ReplicatorStats] {
    var all = runningReplicators.mapValues { $0.stats() }
    inbound.write(to: &all)
    for (cluster, gaps) in inboundGaps { all[cluster, default: .withoutReplicator].inboundGaps = gaps.records }
    writer.write(to: &all)
    return all
  }

  /// What the admin API reports of the topic's storage. With a numbering, the ledgers end at the last message ID.
  package func internalStats(shownBy numbering: MessageNumbering? = nil) async throws -> TopicInternalStats {
    let last: MessageIDData? = numbering == nil ? nil : try await lastMessageID(through: quorumEnd())
    return try await onLoop { topic in
      var stats = TopicInternalStats()
      let log = topic.log.internalStats
      stats.entriesAddedCounter = log.entriesAddedCounter
      stats.numberOfEntries = log.numberOfEntries
      stats.totalSize = log.totalSize
      stats.currentLedgerEntries = log.currentLedgerEntries
      stats.currentLedgerSize = log.currentLedgerSize
      stats.lastLedgerCreatedTimestamp = ISO8601.string(ms: log.lastLedgerCreatedTimestampMs)
      stats.lastLedgerCreationFailureTimestamp = ISO8601.string(ms: log.lastLedgerCreationFailureTimestampMs)
      stats.lastLedgerCreationFailure = topic.log.ledgerFailure
      stats.pendingAddEntriesCount = log.pendingAddEntriesCount
      stats.lastConfirmedEntry = log.lastConfirmedEntry.description
      stats.state = log.state
      stats.ledgers = log.ledgers.map {
        var ledger: LedgerInfo = LedgerInfo(ledgerId: $0.ledgerID, entries: $0.entries, size: $0.size)
        (ledger.offloaded, ledger.bookkeeperDeleted) = ($0.isOffloaded, $0.isOnBookies ? nil : true)
        return ledger
      }
      stats.cursors = log.cursors.mapValues { CursorInternalStats($0) }
      stats.properties = log.properties
      stats.compactedLedger = topic.compactor.ledger
      if let numbering, let last {
        let end = Position(ledgerID: last.ledgerID, entryID: last.entryID)
        ShownStorage(numbering: numbering, runs: topic.shownRuns(numbering, through: end)).apply(to: &stats)
      }
      return stats
    }
  }
}

extension TopicProducer {
  var publisherStats: PublisherStats {
    var stats = PublisherStats()
    stats.accessMode = ProducerAdmission.AccessMode.name(spec.accessMode)
    stats.msgRateIn = rates.messagesPerSecond
    stats.msgThroughputIn = rates.bytesPerSecond
    stats.averageMsgSize = rates.averageMessageSize
    stats.chunkedMessageRate = rates.chunksPerSecond
    stats.producerId = Int64(bitPattern: spec.producerID)
    stats.supportsPartialProducer = spec.supportsPartialProducer
    stats.producerName = name
    stats.address = spec.address
    stats.connectedSince = ISO8601.string(ms: connectedSinceMs)
    stats.clientVersion = spec.clientVersion
    stats.metadata = spec.metadata
    return stats
  }
}

extension CursorInternalStats {
  init(_ cursor: TopicLogStats.Cursor) {
    self.init()
    markDeletePosition = cursor.markDeletePosition.description
    readPosition = cursor.readPosition.description
    messagesConsumedCounter = cursor.messagesConsumedCounter
    cursorLedger = cursor.cursorLedger
    cursorLedgerLastEntry = cursor.cursorLedgerLastEntry
    individuallyDeletedMessages = cursor.individuallyDeletedMessages
    lastLedgerSwitchTimestamp = ISO8601.string(ms: cursor.lastLedgerSwitchTimestampMs)
    state = cursor.state
    active = cursor.active
    numberOfEntriesSinceFirstNotAckedMessage = cursor.numberOfEntriesSinceFirstNotAckedMessage
    totalNonContiguousDeletedMessagesRange = cursor.totalNonContiguousDeletedMessagesRange
    properties = cursor.properties
  }
}
