import Access
import Bytes
import Schemas
import Catalog
import Compaction
import EventLoops
import Ledgers
import MetadataStore
import PulsarWire
import Telemetry
import TopicLog
import Transactions

/// Opens a topic's log and learns from it everything that the topic must know before it serves.
package struct TopicLoader: Sendable {
  /// Entries read at once while the log is replayed.
  private static let replayBatch = 1000

  package var configuration: BrokerConfiguration { liveConfiguration.current.value }
  package var liveConfiguration: LiveConfiguration { services.configuration }
  /// Those of the topic that was loaded last: most have the same.
  private let lastPolicies = LastBox<EffectivePolicies>()
  private let policyCache: EffectivePolicyCache = EffectivePolicyCache()
  package var metadata: any MetadataStore { services.metadata }
  package let ledgers: LedgerClient
  /// Nil if the broker has no tiered storage.
  package let archives: (any LedgerArchives)?
  package let cache: EntryCacheBudget
  /// How long the entries of all its topics took to be stored.
  package var publishTimes: NIOLockedValueBox<LatencyHistogram> { services.publishTimes }
  /// The deletions of topics in all regions.
  package var deletions: GlobalDeletionStore { services.deletions }
  package var leases: NamespaceLeases { services.leases }
  package var peerContacts: PeerContacts { services.peerContacts }
  /// Takes the topics' reports of undecided transactions. Nil if the broker runs no coordinators.
  package var transactionReporter: (any TransactionReporter)? {
    get { services.transactionReporter.withLockedValue { $0 } }
    nonmutating set { services.transactionReporter.withLockedValue { $0 = newValue } }
  }

  package func setRestoreInquiry(_ inquiry: (any RestoreInquiry)?) {
    services.restoreInquiry.withLockedValue { $0 = inquiry }
  }
  package let storage: StorageQueue
  private let services: TopicServices
  package let logger: Logger

  package init(
    configuration: BrokerConfiguration, metadata: any MetadataStore, ledgers: LedgerClient, cache: EntryCacheBudget,
    policies: PolicyStore, schemas: SchemaRegistry, archives: (any LedgerArchives)? = nil, logger: Logger
  ) {
    storage = StorageQueue(
      maximumWindow: configuration.maxMessagePublishBufferSize > 0
        ? configuration.maxMessagePublishBufferSize / 4 : 64 << 20,
      guaranteedReadRate: ledgers.configuration.minimumBackgroundBytesPerSecond,
      readMemory: MemoryBudget(limit: configuration.maxReadsInFlightSize), seesAllLoad: configuration.hasOwnBookies)
    services = TopicServices(
      configuration: configuration, metadata: metadata, policies: policies, schemas: schemas, logger: logger)
    self.ledgers = ledgers
    self.archives = archives
    self.cache = cache
    self.logger = logger
  }

  /// What holds for a topic. It is worked out once for those in a row that set the same.
  package func policies(namespace: NamespacePolicies, topic: TopicPolicies, limits: RegionLimits) -> EffectivePolicies {
    policyCache.policies(liveConfiguration, namespace: namespace, topic: topic, limits: limits)
  }

  /// Takes the topic over. Throws ``BrokerError``.
  package func load(
    _ name: TopicName, record: MetadataRecord?, policies: EffectivePolicies, on loop: any EventLoop,
    confirmRight: @escaping @Sendable () async throws -> Void
  ) async throws -> Topic {
    var logConfiguration = Self.logConfiguration(policies)
    logConfiguration.isTrimmingSuspended =
      policies.common.refill?.suspendsTrimming(of: name, in: configuration.clusterName) == true
    logConfiguration.maxUnackedRangesToPersist = configuration.managedLedgerMaxUnackedRangesToPersist
    logConfiguration.maxEntriesPerLedger = Int64(configuration.managedLedgerMaxEntriesPerLedger)
    logConfiguration.maxSizePerLedger = Int64(configuration.managedLedgerMaxSizePerLedger)
    logConfiguration.minimumRolloverTime = configuration.managedLedgerMinLedgerRolloverTime
    logConfiguration.maximumRolloverTime = configuration.managedLedgerMaxLedgerRolloverTime
    logConfiguration.cursorMaxEntriesPerLedger = Int64(configuration.managedLedgerCursorMaxEntriesPerLedger)
    logConfiguration.cursorRolloverTime = configuration.managedLedgerCursorRolloverTime
    logConfiguration.cacheEvictionTime = configuration.managedLedgerCacheEvictionTimeThreshold
    // The caller does not look for the record of a partition.
    let isMissing: Bool = record == nil && name.partition == nil
    let log: TopicLog
    do {
      log = try await TopicLog.open(
        name: name.storagePath, record: record, firstCursor: isMissing ? Topic.progressCursorName : nil,
        ledgers: ledgers, metadata: metadata, configuration: logConfiguration,
        cache: cache, on: loop, logger: logger, archives: archives, confirmRight: confirmRight)
    } catch {
      throw BrokerError(.notReady, "Topic \(name) could not be loaded: \(error)")
    }
    do {
      let topic = try await makeTopic(name, log, policies)
      try await openSubscriptions(of: topic)
      return topic
    } catch {
      await logger.attempt("close \(name)", level: .info) { try await log.close() }
      throw (error as? BrokerError) ?? BrokerError(.notReady, "Topic \(name) could not be loaded: \(error)")
    }
  }

  /// Removes everything stored of a topic that is not loaded. Throws ``BrokerError``.
  package func remove(_ name: TopicName, on loop: any EventLoop) async throws {
    do {
      try await TopicLog.remove(
        name: name.storagePath, ledgers: ledgers, metadata: metadata, on: loop, logger: logger, archives: archives)
      try await metadata.delete(Topic.epochKey(name))
      if configuration.transactionCoordinatorEnabled { try await AbortStore(of: name, in: metadata).deleteAll() }
    } catch {
      throw BrokerError(.persistence, "Topic \(name) could not be deleted: \(error)")
    }
  }

  /// Reads one entry of a topic that is not loaded; nil if it does not exist.
  package func readStored(_ position: Position, of name: TopicName, on loop: any EventLoop) async throws -> LogEntry? {
    try await withTimeout(.seconds(TopicMaintenance.readSeconds), on: loop) { [metadata, ledgers, archives] in
      try await TopicLog.readStored(
        position, of: name.storagePath, metadata: metadata, ledgers: ledgers, archives: archives, on: loop)
    }
  }

  package static func logConfiguration(_ policies: EffectivePolicies) -> TopicLogConfiguration {
    var configuration = TopicLogConfiguration()
    apply(policies, to: &configuration)
    return configuration
  }

  /// Puts retention, the number of copies, who holds them and the pace of cursors into a log's configuration. Copies count
  /// for ledgers made from now on.
  package static func apply(_ policies: EffectivePolicies, to configuration: inout TopicLogConfiguration) {
    configuration.retentionTime =
      policies.retentionTimeMinutes < 0 ? nil : .seconds(Int64(min(policies.retentionTimeMinutes, Int(Int32.max))) * 60)
    configuration.retentionSize = policies.retentionSizeMB < 0 ? nil : min(policies.retentionSizeMB, .max >> 20) << 20
    configuration.protectionMs = policies.protectionMs
    configuration.offload = policies.offload
    let persistence = policies.persistence
    for options in [\TopicLogConfiguration.ledgerOptions, \.cursorLedgerOptions] {
      configuration[keyPath: options].ensembleSize = persistence.bookkeeperEnsemble
      configuration[keyPath: options].writeQuorumSize = persistence.bookkeeperWriteQuorum
      configuration[keyPath: options].ackQuorumSize = persistence.bookkeeperAckQuorum
      configuration[keyPath: options].affinity = policies.bookieAffinity
    }
    if persistence.managedLedgerMaxMarkDeleteRate > 0 {
      let seconds = min(3600, max(0.001, 1 / persistence.managedLedgerMaxMarkDeleteRate))
      configuration.markDeleteInterval = .milliseconds(Int64(seconds * 1000))
    }
  }

  private func makeTopic(_ name: TopicName, _ log: TopicLog, _ policies: EffectivePolicies) async throws -> Topic {
    let cursor = try await log.openCursor(Topic.progressCursorName, initial: .earliest)
    var (progress, position) = try await replay(log, from: cursor, policies)
    let adoption: Adoption? = try await unreadAdoption(log, cursor, epoch: policies.failoverEpoch)
    if adoption != nil { try await services.policies.markSeries(.restore, by: name) }
    let local: OriginKey = OriginKey(region: configuration.clusterName, incarnation: configuration.incarnation)
    if let late: LateAdoption = adoption?.late {
      try await late.rewindCursors(of: log, local: local, order: configuration.compaction.order)
      late.count(in: &progress.counters)
    }
    if adoption?.found.isEmpty == false, progress.transactions == nil { progress.transactions = TransactionBuffer() }
    var sealed: SealedAborts?
    if let buffer: TransactionBuffer = progress.transactions {
      sealed = try await AbortLoader(store: AbortStore(of: name, in: metadata), log: log, logger: logger).load(
        for: buffer)
      if let stored: SealedAborts = sealed, let adoption {
        // Before the aborts are taken back, or a crash would lose the reason to move the cursors.
        var whole: TransactionBuffer = buffer
        whole.restore(stored)
        let snapshot: Position = await log.eventLoop.perform { cursor.markDelete }
        try await adoption.found.revived(in: whole, replayedAfter: snapshot).rewindCursors(
          of: log, local: local, order: configuration.compaction.order)
        sealed = try await AbortStore(of: name, in: metadata).remove(adoption.found.committed, from: stored)
      }
    }
    let epoch: Int64? = log.isNew ? nil : try await topicEpoch(name)
    let loaded: Topic = try await log.eventLoop.submit { [sealed, progress, position] in
      var progress: TopicProgress = progress
      if let sealed { progress.transactions?.restore(sealed) }
      let savedEpoch: Int64 = cursor.properties[.logEpoch] ?? 0
      if progress.logEpoch > savedEpoch { cursor.properties[.logEpoch] = progress.logEpoch }
      progress.logEpoch = max(progress.logEpoch, savedEpoch)
      if let adoption {
        // The index lacks the adopted entries.
        let hadRuns: Bool = progress.runs.take() != nil
        if !adoption.found.isEmpty { correct(&progress, by: adoption.found, log) }
        if !adoption.found.isEmpty || hadRuns || adoption.late != nil {
          cursor.stageMarkDelete(position, attachment: progress.encode())
        }
        // It is saved with the snapshot, so after a crash the ledgers are read again.
        cursor.properties[.adoptedAtMs] = adoption.atMs
      }
      log.withdraw(WithdrawnMessages(properties: cursor.properties, trimmedThrough: log.trimmedThrough))
      log.storage = storage.share(of: name.namespace.description)
      let topic = Topic(
        name: name, log: log, progressCursor: cursor,
        progress: ProgressTracker(progress, at: position), isSaved: position <= cursor.markDelete,
        policies: lastPolicies.box(policies), topicEpoch: epoch, services: services, createdAtMs: WallClock.nowMs())
      if let buffer: TransactionBuffer = progress.transactions {
        topic.transactionDesk = TransactionDesk(buffer, effects: progress.missedIntents)
        log.visibility = topic.transactionDesk
        log.trimFloor = nil
      }
      topic.numberingKeeper = progress.runs.map(NumberingKeeper.init)
      topic.lifecycle.isTerminated = log.terminatedPosition != nil
      // Nobody reads through it: the tail cache need not wait.
      cursor.isActive = false
      log.firstHeader = { BrokerEntryMetadataView.front($0, naming: name.description) }
      return topic
    }.get()
    // Before the topic serves, or a crash would move its cursors back again.
    if adoption != nil { try await cursor.flush() }
    return loaded
  }

  // MARK: Adopted ledgers

  private typealias Adoption = (atMs: Int64, found: AdoptedTransactions, late: LateAdoption?)

  /// What is in the ledgers that were adopted since the snapshot; nil if none were adopted.
  private func unreadAdoption(_ log: TopicLog, _ cursor: TopicCursor, epoch: Int64) async throws -> Adoption? {
    guard !log.isNew else { return nil }
    let unread: [Int64: Int64] = await log.eventLoop.perform {
      log.adoptionTimes.filter { $0.value > cursor.properties[.adoptedAtMs] ?? 0 }
    }
    guard let atMs: Int64 = unread.values.max() else { return nil }
    var verdicts: [TransactionID: TransactionOutcome] = [:]
    for record in try await metadata.list(prefix: AdoptionVerdict.root) {
      let verdict: AdoptionVerdict = try AdoptionVerdict(decoding: record.value)
      if verdict.epoch ?? .max >= epoch { verdicts[verdict.id] = verdict.outcome }
    }
    let found: AdoptedTransactions = try await AdoptionReader(log: log).transactions(
      in: unread.keys.sorted(), verdicts: verdicts)
    let late: LateAdoption? = try await LateAdoption.read(Array(unread.keys), of: log)
    return (atMs, found, late)
  }

  private func correct(_ progress: inout TopicProgress, by found: AdoptedTransactions, _ log: TopicLog) {
    var buffer: TransactionBuffer = progress.transactions ?? TransactionBuffer()
    let overruled: [TransactionID] = found.correct(&buffer)
    progress.transactions = buffer
    log.requireTransactionMark()
    guard !overruled.isEmpty else { return }
    logger.warning(
      "transactions in adopted ledgers were both committed and aborted; their messages stay hidden",
      metadata: ["topic": "\(log.name)", "count": "\(overruled.count)", "first": "\(Array(overruled.prefix(20)))"])
  }

  // MARK: Replay

  /// The snapshot and every entry after it.
  private func replay(
    _ log: TopicLog, from cursor: TopicCursor, _ policies: EffectivePolicies
  ) async throws -> (TopicProgress, Position) {
    let limit = configuration.brokerDeduplicationMaxNumberOfProducers
    let (attachment, markDelete) = try await log.eventLoop.submit {
      // The log does not know yet where the undecided messages start.
      if cursor.attachment.map(TopicProgress.hasTransactionWork) == true { log.trimFloor = .earliest }
      cursor.savesRecordIndex = true
      return (cursor.attachment, cursor.markDelete)
    }.get()
    var progress = TopicProgress(maximumProducers: limit)
    var position = markDelete
    if let attachment {
      guard let saved = TopicProgress(maximumProducers: limit, snapshot: attachment) else {
        throw BrokerError(
          .persistence, "The deduplication snapshot of \(log.name) is damaged or was written by a newer version")
      }
      progress = saved
    }
    if policies.isDeduplicationEnabled {
      let properties = await log.eventLoop.perform { cursor.properties }
      progress.judge.mirror.source = EpochEntry.mirroredRegion(policies, local: configuration.clusterName, properties)
    }
    let starts: EpochStartStore = EpochStartStore(
      cursor, local: OriginKey(region: configuration.clusterName, incarnation: configuration.incarnation),
      on: log.eventLoop)
    while true {
      let from = position
      let batch = try await log.eventLoop.flatSubmit {
        let promise = log.eventLoop.makePromise(of: LogEntries.self)
        log.read(from: log.position(after: from), maxEntries: Self.replayBatch, maxBytes: 8 * 1024 * 1024) {
          if case .success(let entries) = $0 { log.noteRecords(in: entries) }
          promise.completeWith($0.mapError { $0 as any Error })
        }
        return promise.futureResult
      }.get()
      guard !batch.isEmpty else { break }
      for entry in batch {
        let earlier: UInt32 = progress.publishedEpoch
        progress.replay(entry, deduplicates: policies.isDeduplicationEnabled)
        if progress.publishedEpoch > earlier {
          await log.eventLoop.perform { [progress, position, first = entry.position] in
            starts.notePublished(at: first, after: position, in: progress.publishedEpoch, progress.judge.origins)
          }
        }
        position = entry.position
      }
    }
    return (progress, position)
  }

  // MARK: Subscriptions

  private func openSubscriptions(of topic: Topic) async throws {
    try await topic.onLoop { topic in
      for (name, cursor) in topic.log.cursors where cursor.isDurable {
        if name == Topic.progressCursorName { continue }
        if name == TopicBackup.cursorName {
          cursor.isActive = false
          continue
        }
        if name == CompactionCursor.name {
          cursor.isActive = false
          _ = topic.compactor.use()
          continue
        }
        if let cluster = Topic.cluster(ofCursor: name) {
          if !topic.policies.plan.remoteClusters.contains(cluster), cursor.properties[.settled] == nil {
            topic.logger.warning(
              """
              found a replication cursor for a cluster that is not in any replication policy; keeping the \
              cursor until it is deleted
              """,
              metadata: ["cluster": "\(cluster)"])
          }
          continue
        }
        topic.subscriptions.restore(name, cursor)
      }
    }
  }

  // MARK: Topic epoch

  private func topicEpoch(_ name: TopicName) async throws -> Int64? {
    guard let record = try await metadata.get(Topic.epochKey(name)) else { return nil }
    return Int64(String(decoding: record.value, as: UTF8.self))
  }
}
