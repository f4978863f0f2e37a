import Broker
import Catalog
import EventLoops
import Telemetry

/// Runs the rounds of one series on the leader. One task uses it.
final class SeriesWriter {
  enum Pace {
    case regular
    /// Brokers have more to save.
    case atOnce
    /// The window is closed, or has not advanced.
    case soon
  }

  let series: String
  private let namespace: NamespaceName
  private let site: BackupSite
  private let journal: MetadataJournal
  private let observeInbound: @Sendable () -> InboundWatch
  private var survey: RoundSurvey
  private var horizon: TransactionHorizon = .init(now: .now())
  /// What the last manifest of this writer has.
  private var written: (name: ManifestName, policies: NamespacePolicies, keepMs: Int64)?
  private var deletedAtMs: Int64?
  private var obstructedRounds: Int = 0

  init(
    _ series: String, of namespace: NamespaceName, at site: BackupSite,
    observeInbound: @escaping @Sendable () -> InboundWatch
  ) {
    self.observeInbound = observeInbound
    (self.series, self.namespace, self.site, survey) = (series, namespace, site, RoundSurvey(site))
    journal = MetadataJournal(
      of: namespace, policies: site.broker.policies, timeout: site.settings.captureTimeout, on: site.loop)
  }

  deinit { journal.stop() }

  /// Runs the round that follows `record`.
  /// - Parameter markedAtMs: when this broker saw the deletion of the namespace begin.
  func run(after record: SeriesRecord, isDemanded: Bool, markedAtMs: Int64?) async throws -> Pace {
    if let written, written.name != record.head {
      // Another leader has added to the series.
      (self.written, horizon) = (nil, TransactionHorizon(now: .now()))
      journal.didRecord()
      journal.rescan()
    }
    let (started, startedAtMs): (NIODeadline, Int64) = (.now(), WallClock.nowMs())
    guard let policies = try await site.registry.storedPolicies(of: namespace), let policy = policies.backup,
      policy.series == series
    else { throw SeriesRegistry.Superseded() }
    if policies.isBeingDeleted == true { deletedAtMs = deletedAtMs ?? markedAtMs ?? startedAtMs }
    let store: SeriesStore = try await site.open(policy)
    let chain = ChainGuard(namespace: namespace, store: store, site: site)
    let record: SeriesRecord = try await chain.checkHead(of: record)
    // A rule that keeps messages out of the store must still reach a manifest, because a restore obeys the latest rules.
    let refusal: String? = site.residencyRefusal(of: policy, policies, in: namespace)
    var (round, hasMetadata) = (RoundOutcome(clocksMs: startedAtMs...startedAtMs, obstacle: refusal), false)
    if refusal == nil { (round, hasMetadata) = await gather(record, into: store, startedAtMs: startedAtMs) }
    round.skipReason = round.skipReason ?? record.skipReason
    if record.progress.isAhead(of: round.clocksMs) { try await chain.leave(record, because: "a clock was set back") }

    let notes: [DeletionNote] = try await site.capture.deletions(in: namespace)
    // Any earlier time must restore the whole namespace, including the topics that needed no further round.
    for note in notes where note.isWithNamespace { deletedAtMs = min(deletedAtMs ?? .max, note.atMs) }
    var manifest: Manifest = draft(after: record, policies, keepMs: policy.keepMs, notes: notes)
    var nextHorizon: TransactionHorizon = horizon
    let context = SeriesProgress.Context(
      keepMs: policy.keepMs, idleMs: site.settings.idleMs,
      restorableThroughMs: nextHorizon.advance(by: round, started: started, finished: .now()),
      hasChanges: !manifest.deletions.isEmpty || manifest.policies != written?.policies
        || policy.keepMs != written?.keepMs, isDemanded: isDemanded, damagedThrough: record.damage?.manifest,
      writtenAtMs: manifest.writtenAtMs)
    var next: (name: ManifestName, progress: SeriesProgress)?
    if let progress = record.progress.following(round, context) {
      (manifest.packs, manifest.coverage) = (round.packs, progress.coverage)
      // If the outcome of the compare-and-set stays unknown, the transactions of this round may be in the series.
      if round.hasTransactions { horizon = TransactionHorizon(now: .now()) }
      let name: ManifestName = try await chain.write(manifest, after: record)
      next = (name, progress)
    }
    let progress: SeriesProgress = try await commit(round, next, after: record).progress
    horizon = nextHorizon
    note(round.obstacle)
    if let next, let policies = manifest.policies { written = (next.name, policies, policy.keepMs) }
    if hasMetadata { journal.didRecord() }
    if refusal == nil { await survey.commit(namespace) }
    try await site.capture.forget(notes)
    if round.hasMore { return .atOnce }
    return progress.isOpen && progress.baseStartedAtMs == nil && round.coveredThroughMs != nil ? .regular : .soon
  }

  /// A few obstructed rounds are normal while topics move.
  private func note(_ obstacle: String?) {
    obstructedRounds = obstacle == nil ? 0 : obstructedRounds + 1
    guard let obstacle, obstructedRounds == 4 else { return }
    site.broker.logger.warning(
      "backup is not advancing", metadata: ["namespace": "\(namespace)", "reason": "\(obstacle)"])
  }

  private func gather(_ record: SeriesRecord, into store: SeriesStore, startedAtMs: Int64)
    async -> (round: RoundOutcome, hasMetadata: Bool)
  {
    var (metadata, failure): ([PackReference], String?) = ([], nil)
    do {
      metadata = try await journal.save(into: store, base: record.progress.base, atMs: startedAtMs - 1)
    } catch {
      failure = "\(error)"
    }
    let order = CaptureOrder(
      namespace: namespace, series: series, round: Chance.number(in: 1...UInt64(1) << 53), base: record.progress.base,
      isBaseRunning: record.progress.baseStartedAtMs != nil)
    let asked: NIODeadline = .now()
    let answers: [BackupAnswer] = await survey.collect(order, in: store)
    var round = RoundOutcome(
      answers.compactMap(\.report), failures: answers.compactMap(\.failure), startedAtMs: startedAtMs,
      durationMs: (NIODeadline.now() - asked).nanoseconds / 1_000_000)
    round.packs = metadata + round.packs
    if let failure { round.holdBack(because: "failed to save the metadata: \(failure)") }
    return (round, failure == nil)
  }

  private func draft(after record: SeriesRecord, _ policies: NamespacePolicies, keepMs: Int64, notes: [DeletionNote])
    -> Manifest
  {
    let identity = SeriesIdentity(
      id: series, namespace: namespace, region: site.broker.policies.localCluster,
      incarnation: site.broker.configuration.incarnation)
    let inbound: InboundWatch = observeInbound()
    var manifest = Manifest(
      series: identity, number: record.progress.number + 1, previous: record.head, writtenAtMs: WallClock.nowMs(),
      keepMs: keepMs)
    var saved: NamespacePolicies = policies
    // An offload policy can contain credentials.
    (saved.offloadPolicies, saved.backup, saved.policySync, saved.clientMove) = (nil, nil, nil, nil)
    saved.seriesEnrolment = nil
    saved.copyRecord = nil
    saved.residencyDeny = site.broker.policies.cachedLimits(for: namespace).denied.union(saved.residencyDeny).sorted()
    manifest.policies = saved
    manifest.deletions = notes.map { SavedDeletion(topic: SavedTopicID(name: $0.topic, id: $0.id), atMs: $0.atMs) }
    if let deletedAtMs, written?.policies.isBeingDeleted != true {
      manifest.deletions.append(SavedDeletion(topic: nil, atMs: deletedAtMs))
    }
    (manifest.inboundLagMs, manifest.inboundCurrentSinceMs) = (inbound.lagMs, inbound.currentSinceMs)
    return manifest
  }

  /// The compare-and-set that makes the manifest part of the series.
  private func commit(
    _ round: RoundOutcome, _ next: (name: ManifestName, progress: SeriesProgress)?, after before: SeriesRecord
  ) async throws -> SeriesRecord {
    try await site.registry.update(namespace, series: series) { record in
      guard record.head == before.head else { throw SeriesRegistry.Superseded() }
      if let next {
        (record.head, record.progress, record.attempts) = (next.name, next.progress, 0)
        record.expire(before: record.firstKept)
        if before.skipReason != nil { record.skipReason = nil }
      } else if record.progress.isSettled {
        record.unchangedThroughMs = round.coveredThroughMs ?? record.unchangedThroughMs
      }
      (record.roundAtMs, record.backlogBytes) = (WallClock.nowMs(), round.backlogBytes)
      record.problem = round.obstacle
    }
  }
}
