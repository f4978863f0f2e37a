import EventLoops
import Ledgers
import MetadataStore
import Telemetry

extension TopicLog {
  /// Takes the topic's log over: creates it if there is none, otherwise fences whoever wrote it before, recovers its last
  /// ledgers and its cursors. The first append opens a new ledger.
  ///
  /// - Parameters:
  ///   - name: `tenant/namespace/domain/encoded-topic` (or `domain://tenant/namespace/topic`).
  ///   - record: the topic's, if the caller has just read it.
  ///   - firstCursor: for a topic that probably has no record, a cursor to create with it, at the start of the log.
  ///   - confirmRight: throws unless this process may take the topic. It is asked between reading the topic's record and claiming
  ///     it, so whoever has lost that right cannot take the topic from a successor: either this fails, or the claim does.
  /// - Throws: `TopicLogError`: the metadata store or too many bookies are out of reach, or another broker was faster.
  package static func open(
    name: String, record: MetadataRecord? = nil, firstCursor: String? = nil, ledgers: LedgerClient,
    metadata: any MetadataStore,
    configuration: TopicLogConfiguration = .init(),
    cache: EntryCacheBudget, on eventLoop: any EventLoop, logger: Logger, archives: (any LedgerArchives)? = nil,
    confirmRight: @escaping @Sendable () async throws -> Void = {}
  ) async throws -> TopicLog {
    try await open(
      name: name, record: record, firstCursor: firstCursor, provider: BookieLedgerProvider(client: ledgers),
      metadata: metadata,
      configuration: configuration,
      cache: cache, on: eventLoop, logger: logger, archives: archives, confirmRight: confirmRight)
  }

  static func open(
    name: String, record: MetadataRecord? = nil, firstCursor: String? = nil, provider: any LedgerProvider,
    metadata: any MetadataStore,
    configuration: TopicLogConfiguration,
    cache: EntryCacheBudget, on eventLoop: any EventLoop, logger: Logger, archives: (any LedgerArchives)? = nil,
    confirmRight: @escaping @Sendable () async throws -> Void = {}
  ) async throws -> TopicLog {
    let log = TopicLog(
      name: name, provider: provider, metadata: metadata, configuration: configuration, cache: cache, on: eventLoop,
      logger: logger, archives: archives)
    do {
      try await log.eventLoop.run { try await log.takeOver(record, firstCursor, confirmRight) }
    } catch {
      // The failure that led here is the one to report.
      try? await log.eventLoop.run { log.end(.closed(topic: name)) }
      throw error as? TopicLogError ?? .metadata(topic: name, reason: "\(error)")
    }
    return log
  }

  private func takeOver(
    _ known: MetadataRecord?, _ firstCursor: String?, _ confirmRight: () async throws -> Void
  ) async throws {
    if let firstCursor, let cursor = try await self.record.create(withCursor: firstCursor, confirmRight) {
      // A deletion removes the topic's record last, so there are no other cursors.
      return try await registry.begin(with: cursor)
    }
    let record = try await self.record.claim(known, confirmRight)
    let claimed: MetadataVersion? = self.record.version
    let open: [Int64] = record.ledgers.filter { $0.closedAtMs == 0 }.map(\.ledgerID)
    try await recoverChain(record, closingJointly: open.count == 1 ? open.first : nil)
    let isRecorded: Bool = open.isEmpty || self.record.version != claimed
    // What recovery found out, unless the record says so already.
    if !isRecorded || !self.record.condemned.isEmpty { try await self.record.save() }
    try await registry.recoverCursors()
    if self.record.views.isSending { saveViewTransferSoon() }
    if self.record.hasGarbage { spawn { await self.trimmer.collectGarbage() } }
    if !chain.segments.isEmpty { startMaintenance() }
  }

  /// Whether the log has ended because another broker has claimed the topic.
  public var isTakenOver: Bool { if case .fenced? = endReason { true } else { false } }

  /// Asks the metadata store whether this is still the topic's log, and ends the log if it is not.
  package func confirmOwnership() async throws -> Bool {
    try await Task(on: eventLoop) { try await self.record.confirmOwnership() }.value
  }

  // MARK: Recovery

  /// Closes the ledgers that the owner before may still write, and learns what is in them.
  /// - Parameter only: the ledger whose closing write also saves the record.
  private func recoverChain(_ record: TopicRecord, closingJointly only: Int64?) async throws {
    let listed: [LedgerChain.Segment] = try record.segments(of: name)
    let suspects: [Int64] = RecoveredLedger.suspects(in: listed)
    let committer: LedgerChange.Committer = { ledger in
      await withTaskExecutorPreference(self.eventLoop) { await self.record.commit(recovered: ledger, to: record) }
    }
    let readers: [SegmentReader?] = try await suspects.concurrentMap {
      try await self.recover($0, jointly: $0 == only ? committer : nil)
    }
    // A reader names its own ledger, so that its result cannot be taken for that of another.
    let results: [RecoveredLedger] = zip(suspects, readers).map { id, reader in
      RecoveredLedger(
        ledgerID: reader?.id ?? id, entries: reader.map { $0.lastEntry + 1 } ?? 0, size: reader?.length ?? 0)
    }
    let recovered: [LedgerChain.Segment] = try RecoveredLedger.apply(
      results, to: listed, of: name, nowMs: WallClock.nowMs())
    var segments: [LedgerChain.Segment] = []
    for (ledger, segment) in zip(listed, recovered) {
      let suspect: Int? = suspects.firstIndex(of: ledger.ledgerID)
      let reader: SegmentReader? = suspect.flatMap { readers[$0] }
      if suspect != nil, reader == nil {
        logger.error(
          "a ledger of the topic does not exist; its entries are lost",
          metadata: ["topic": "\(name)", "ledger": "\(ledger.ledgerID)", "entries": "\(ledger.entries)"])
      }
      if segment.entries > 0 {
        segments.append(segment)
        if let reader { self.reader.coldReads.adopt(reader) }
      } else {
        self.record.condemn(ledger)
        reader?.close()
      }
    }
    let trimmed = record.hasTrimmedThrough ? record.trimmedThrough.position : Position.earliest
    chain = LedgerChain(segments: segments, trimmedThrough: trimmed)
  }

  /// Nil if the ledger does not exist.
  private func recover(_ id: Int64, jointly: LedgerChange.Committer?) async throws -> SegmentReader? {
    var lastError: (any Error)?
    for attempt in 0..<3 {
      do {
        try await backoff(attempt)
        return try await provider.recover(id, on: eventLoop, jointly: jointly)
      } catch LedgerError.noSuchLedger {
        return nil
      } catch {
        lastError = error
      }
    }
    throw TopicLogError.readFailed(
      topic: name, reason: "ledger \(id) cannot be recovered: \(lastError.map { "\($0)" } ?? "unknown")")
  }

}
