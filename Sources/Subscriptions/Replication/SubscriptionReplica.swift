import Compaction
import Access
import EventLoops
import PulsarWire
import TopicLog

/// This region's copy of a replicated subscription. It translates between the cursor and origin positions, in both directions.
///
/// Confined to the topic's loop; `async` members must run in a task on that loop. They wait for the log, and throw if the
/// subscription was reset or closed meanwhile.
package final class SubscriptionReplica: @unchecked Sendable {
  /// The mark-delete position as acknowledgements last moved it. Expiry and resets do not count.
  package private(set) var acknowledgedThrough: Position?
  /// What each other region has not been told.
  package let reporter: SubscriptionReporter
  package var idFloor: MessageIDFloor
  /// Returns the namespace's failover epoch.
  package var failoverEpoch: () -> Int = { 0 }
  /// Returns whether this copy has hidden a transaction that other regions may have committed.
  package var mayHideCommit: () -> Bool = { false }
  /// The regions that answered the last report with a refusal.
  package var refusingRegions: Set<String> = []

  private(set) var record: ReplicaRecord
  /// Increases whenever the record is replaced.
  private(set) var revision: UInt64 = 0
  let index: OriginIndex
  private weak var subscription: Subscription?
  private let cursor: TopicCursor
  private lazy var view: ViewReplica = ViewReplica(index)
  private var distrusted: DistrustedReports?
  private var savedRevision: UInt64?
  private var hasUnsavedPasses: Bool = false
  /// The mark-delete position at which a table's run began, until it is translated.
  private var runStart: Position?
  /// The last entry that a table has acknowledged, wholly or in part, until it is translated.
  private var tableReach: Position?
  /// The consumer that began the last run, and the origins of the entries that it was sent.
  private var sending: (consumer: ConsumerKey?, origins: [OriginKey]) = (nil, [])
  private var clockSteps: ClockSteps = ClockSteps()
  /// Whether the last table attached after a planned failover.
  private var isTableHandedOver: Bool = false
  /// They must repeat their acknowledgements once the table has left.
  private var ignoredRegions: Set<String> = []
  private var acknowledgementStyle: (individual: Bool, cumulative: Bool) = (false, false)

  /// Continues from the cursor's record. Without one, the subscription starts at the cursor's position in `generation`.
  /// - Parameter onChange: called when there is something to translate or report.
  package init(
    _ subscription: Subscription, index: OriginIndex, generation: SubscriptionGeneration, onChange: @escaping () -> Void
  ) {
    (self.subscription, self.index, cursor) = (subscription, index, subscription.cursor)
    reporter = SubscriptionReporter(onChange: onChange)
    idFloor = MessageIDFloor(of: subscription.cursor, index: index)
    record = ReplicaRecord(generation, anchor: cursor.markDelete)
    do {
      if let saved = cursor.replication { record = try ReplicaRecord(saved, markDelete: cursor.markDelete) }
    } catch {
      subscription.logger.error(
        "failed to read the replication state of a subscription; replicating it from its current position",
        metadata: ["topic": "\(subscription.topic)", "subscription": "\(subscription.name)", "reason": "\(error)"])
    }
    _ = record.consumerKind.follow(subscription)
    _ = tableClockMs()
    while record.table.awaitsReach,
      let next: Position = cursor.firstIndividualAcknowledgement(atOrAfter: (tableReach ?? cursor.markDelete).successor)
    {
      tableReach = cursor.endOfAcknowledged(after: next)
    }
    save()
  }

  /// What to create a cursor with: for a subscription that starts in this region, or for the copy of a reported one.
  package static func initial(_ generation: SubscriptionGeneration) -> CursorReplication {
    ReplicaRecord.initial(generation, start: nil)
  }

  /// For a subscription whose predecessor was deleted only here. A replay counts as a reset, or a copy that returns would undo
  /// it with its old acknowledgements. The start is empty, so that it moves no other copy forward.
  package static func initial(recreated generation: SubscriptionGeneration, isReplay: Bool) -> CursorReplication {
    var generation: SubscriptionGeneration = generation
    generation.isReset = isReplay
    return ReplicaRecord.initial(generation, start: [:], hasPassedUnacknowledged: true)
  }

  package static func initial(for progress: SubscriptionReport.Progress, in index: OriginIndex) async throws -> (
    InitialPosition, CursorReplication
  ) {
    let last = try await index.lastPosition(within: progress.start)
    let inView: Position? = try await ViewSearch(index).first(beyond: progress.start)
    return (.at(inView ?? last.advanced(by: 1)), ReplicaRecord.initial(progress.generation, start: progress.start))
  }

  package var generation: SubscriptionGeneration { record.generation }
  /// The index is not needed up to here.
  package var translated: Position { record.translated }
  package var hasEarlyAcknowledgements: Bool { !record.early.isEmpty }

  /// Deletions and resets from before this failover epoch do not apply to the copy.
  package var usedInEpoch: Int {
    let used: Int = max(Int(cursor.properties[.usedAfterTakeover] ?? 0), generation.failoverEpoch ?? 0)
    // A restored subscription can bring the higher epochs of another namespace.
    return min(used, failoverEpoch())
  }

  /// Whether the subscription continues in the compacted view, or its consumer would.
  var readsView: Bool {
    subscription?.activeConsumer?.options.wantsCompacted ?? (viewStart != nil || record.viewHorizon != nil)
  }
  /// Whether its last consumer, in any region, read compacted.
  package var hasTableConsumer: Bool { record.consumerKind.isTable }
  /// Whether the cursor has ever passed a message that another region's copy may still need.
  package var hasPassedUnacknowledged: Bool { record.hasPassedUnacknowledged }
  /// Whether a `readCompacted` consumer may have been sent values here that it had already replaced in another region. That
  /// region's acknowledgements would keep it from receiving the newer values again.
  var replaysTable: Bool { hasTakenOverTable(in: failoverEpoch()) || hasTableConsumer && record.table.target != nil }
  /// Whether that consumer did not get the newer values again.
  var hasStaleTable: Bool { hasTableConsumer && record.table.isStale }
  /// Whether the cursor still has entries that a consumer was not sent because compaction had removed them.
  var isWithinView: Bool { record.viewHorizon.map { viewStart != nil || cursor.markDelete < $0 } ?? false }
  var viewStart: Position? { CompactedStart.position(of: cursor) }

  // MARK: From the subscription

  func acknowledged(markDeleteBefore: Position, isCumulative: Bool) {
    if isCumulative { acknowledgementStyle.cumulative = true } else { acknowledgementStyle.individual = true }
    if cursor.markDelete != markDeleteBefore { acknowledgedThrough = cursor.markDelete }
    consumed()
  }

  /// A `readCompacted` consumer has acknowledged an entry or a part of it.
  func tableAcknowledged(_ position: Position) {
    tableReach = max(position, tableReach ?? position)
    // The cursor can be saved before the position is translated.
    guard position > cursor.markDelete, !record.table.awaitsReach else { return }
    record.table.awaitsReach = true
    save()
  }

  private func consumed() {
    if record.table.isRunning {
      let nowMs: Int64 = tableClockMs()
      record.table.acknowledged(nowMs: nowMs)
    }
    reporter.changed()
  }

  /// The wall clock. If it was set since the last call, the runs are corrected first.
  func tableClockMs() -> Int64 {
    guard let nowMs: Int64 = subscription?.wallClockMs() else { return 0 }
    let stepMs: Int64 = clockSteps.take(wallMs: nowMs, bootMs: BootClock.nowMs())
    guard stepMs != 0 else { return nowMs }
    record.table.clockStepped(byMs: stepMs)
    save()
    return nowMs
  }

  private func tableSkipped() {
    guard !record.table.hasSkipped else { return }
    record.table.hasSkipped = true
    save()
    reporter.changed()
  }

  /// An operator has skipped messages.
  func skipped(markDeleteBefore: Position) {
    guard reporter.hasRegions else { return excludePassed() }
    acknowledged(markDeleteBefore: markDeleteBefore, isCumulative: true)
  }

  /// Keeps a move of the cursor from the regions that the subscription is replicated to later. They report that this copy would skip.
  private func excludePassed() {
    record.exclude(through: cursor.markDelete)
    replace(record)
  }

  func acknowledgedCumulatively(_ position: Position, by consumer: SubscriptionConsumer) {
    idFloor.acknowledged(position, by: consumer.options)
  }

  /// Makes the consumers whose message IDs are too low connect again.
  private func disconnectConsumersBelowFloor() {
    guard let subscription, !subscription.usesShared else { return }
    for consumer in subscription.consumers where idFloor.isAbove(consumer) {
      consumer.close()
      consumer.sink.close(.seek)
    }
  }

  func expired(after: Position, through last: Position) {
    record.expire(after: after, through: last)
    save()
    reporter.changed()
  }

  /// Whether a marker stands for another region's message that may be void only here.
  func mayBeVisibleElsewhere(_ marker: LogEntry) -> Bool {
    guard let header = try? EntryHeader.parse(marker.payload), let metadata = try? MessageMetadataView(header.metadata)
    else { return true }
    guard metadata.markerType == 0, let broker = header.brokerEntryMetadata, broker.origin != nil else { return false }
    guard let id: TransactionID = broker.transaction else { return true }
    return index.log.visibility?.wasAborted(id) != true
  }

  /// Dispatch is about to acknowledge a marker. What another region's consumers may still need is kept out of the reports.
  /// ``savePasses()`` must follow in the same turn of the loop.
  /// - Returns: false if the record is full. The entry then waits for its origin's report, or for the next rewind.
  func pass(_ marker: LogEntry) -> Bool {
    // A failover's verdict holds in every region, and a lost origin cannot report its void messages.
    guard mayHideCommit(), mayBeVisibleElsewhere(marker), !cursor.isAcknowledged(marker.position) else { return true }
    guard record.expired.spans.count < ReplicaRecord.maximumSpans else { return false }
    record.expire(after: marker.position.preceding, through: marker.position)
    hasUnsavedPasses = true
    return true
  }

  /// Encodes the record once for a round of dispatch, instead of once for each entry.
  func savePasses() {
    guard hasUnsavedPasses else { return }
    hasUnsavedPasses = false
    save()
  }

  /// A consumer is about to receive entries of the view with this horizon.
  func readView(through horizon: Position, nowMs: Int64) {
    guard record.viewHorizon != horizon else { return }
    // The record does not cover the view, so the copies start after it.
    if record.excluded != nil, record.viewStage == .outside, viewStart != nil, cursor.markDelete == record.anchor {
      wasReset(nowMs: nowMs)
    }
    record.viewHorizon = horizon
    save()
  }

  /// A consumer has attached.
  package func consumerAttached() {
    guard let subscription, record.consumerKind.follow(subscription) else { return }
    save()
    reporter.changed()
  }

  /// Notes how far the last table has come. It may have been in another region since, so the next run must not get the credit.
  package func endTableRun() async {
    if record.table.isRunning { _ = try? await translate() }
  }

  /// A `readCompacted` consumer is about to attach.
  /// - Parameters:
  ///   - takeover: the current epoch, if a forced failover began it.
  ///   - isHandedOver: whether the consumer's last region has itself reported all its acknowledgements.
  package func tableAttaches(afterTakeover takeover: Int?, isHandedOver: Bool) {
    isTableHandedOver = isHandedOver
    if let takeover { record.tableTakeover = UInt32(clamping: takeover) }
    defer { save() }
    guard let subscription, subscription.consumers.isEmpty else { return }
    let hasIntents: Bool = cursor.properties[.hasIntents] != nil
    let mayLackValues: Bool = !isHandedOver && (record.mayHaveRelayedHoles && hasHoles || hasSharedBatch)
    // The inputs of committed transactions are never repeated. Dispatch then finds out whether an operator has to decide.
    record.mayHaveRelayedHoles = record.mayHaveRelayedHoles && mayLackValues && hasIntents
    guard mayLackValues, !hasIntents else { return }
    let place: Position? = viewStart
    cursor.rewind(to: place ?? cursor.markDelete.successor)
    CompactedStart.set(place, of: cursor)
    subscription.rewind()
    // The other copies keep those acknowledgements, and will not report them again.
    reporter.ignoredEverywhere(record.table.end)
  }

  /// A `readCompacted` consumer is about to be sent an entry.
  /// - Returns: false for the run's first entry of an origin. The cursor must be flushed first, and the call repeated.
  func sendsToTable(_ entry: OriginRun, to consumer: ConsumerKey) -> Bool {
    if consumer != sending.consumer || !record.table.isRunning {
      let nowMs: Int64 = tableClockMs()
      record.table.begin(
        in: index.local.region, after: record.acknowledged.ends, hasHoles: hasHoles || isInsideBatch,
        isHandedOver: isTableHandedOver, nowMs: nowMs)
      (runStart, savedRevision, sending) = (viewStart == nil ? cursor.markDelete : nil, nil, (consumer, []))
      reporter.changed()
    }
    record.table.send(entry.originFirst, of: entry.origin)
    if record.mayHaveRelayedHoles {
      record.mayHaveRelayedHoles = hasHoles
      if hasHoles, record.table.wasConsumed(entry.originFirst, of: entry.origin) { tableSkipped() }
    }
    if sending.origins.contains(entry.origin) { return true }
    sending.origins.append(entry.origin)
    save()
    return false
  }

  /// Whether tables in several regions may have stopped inside the next batch. Runs count whole entries, so they cannot tell
  /// which of them came further.
  private var hasSharedBatch: Bool { isInsideBatch && record.table.hasBeenElsewhere(than: index.local.region) }

  private var isInsideBatch: Bool { cursor.remainingBatchBits(index.log.position(after: cursor.markDelete)) != nil }

  /// Whether an entry after the first unacknowledged one is acknowledged.
  private var hasHoles: Bool {
    viewStart != nil && cursor.markDelete > record.anchor
      || cursor.firstIndividualAcknowledgement(atOrAfter: index.log.position(after: cursor.markDelete).successor) != nil
  }

  /// A consumer is attached after the forced failover that began `epoch`.
  package func used(afterTakeover epoch: Int) {
    guard Int64(epoch) != (cursor.properties[.usedAfterTakeover] ?? 0) else { return }
    cursor.properties[.usedAfterTakeover] = Int64(epoch)
  }

  /// A `readCompacted` consumer has passed entries, including those that compaction removed.
  func passedCompacted() {
    if record.viewStage == .reading || record.excluded == nil { view.consumedBefore = viewStart }
    consumed()
  }

  /// The subscription has left the rest of the view unread. That is not an acknowledgement.
  /// - Parameter readsLog: whether the reason is a consumer of the log, as opposed to expiry.
  func leftView(readsLog: Bool) {
    guard record.viewStage == .reading else { return }
    record.leaveView(movesStart: readsLog && generation.region == index.local.region)
    save()
  }

  /// The cursor was just reset. Both changes are saved in one record.
  ///
  /// A move back always begins a generation, or a region that returns would undo it with its old acknowledgements.
  func wasReset(nowMs: Int64, markDeleteBefore: Position = .latest) {
    if !reporter.hasRegions, cursor.markDelete >= markDeleteBefore, viewStart == nil { return excludePassed() }
    let isEarliest = !reporter.hasRegions || index.log.position(before: cursor.markDelete.advanced(by: 1)) == nil
    replace(
      record.reset(
        to: cursor.markDelete, isEarliest: isEarliest, local: index.local, nowMs: nowMs, failoverEpoch: failoverEpoch())
    )
  }

  /// Keeps the subscription although another region has deleted it. That region then creates it again.
  package func outlive(deletion: Int64) {
    (record.generation.epoch, record.generation.isReset) = (deletion + 1, false)
    savedRevision = nil
    save()
    reporter.resync()
  }

  /// Applies what was reported of an entry before it arrived, so that it is not delivered first.
  @discardableResult
  func applyEarly(to entry: LogEntry) -> OriginRun {
    let run = OriginRun.read(entry, local: index.local).run
    for (region, set) in record.early { acknowledge([run], in: set, of: region) }
    return run
  }

  // MARK: Translating

  /// Does what is due whether or not any region can be reached. Returns true if there is more to do.
  package func maintain() async throws -> Bool {
    for region in record.early.keys.sorted() {
      guard let set = record.early[region] else { continue }
      let watermarks = try await apply(set, of: region)
      if record.early[region] == set { record.removeEarly(of: region, through: watermarks) }
    }
    return try await !translate()
  }

  /// Resolves the start, and saves it before it is reported: after a crash, the generation must not get another start.
  func prepare() async throws {
    let revision = revision
    if record.excluded == nil {
      let vector = try await index.vector(at: record.anchor)
      var inView: OriginVector = [:]
      if record.start == nil, let place = viewStart { inView = try await view.vector(before: place) }
      try require(revision)
      if record.excluded == nil { record.resolve(anchor: vector, inView: viewStart == nil ? nil : inView) }
      save()
    }
    record.forgetReused(index.head.watermarks)
    guard savedRevision != revision else { return }
    try await cursor.flush()
    try require(revision)
    savedRevision = revision
  }

  /// Translates a limited number of blocks. Returns whether it reached the mark-delete position of the time of the call.
  func translate() async throws -> Bool {
    let (revision, target) = (revision, cursor.markDelete)
    try await prepare()
    defer {
      if record.table.isRunning || !record.table.owed.isEmpty {
        record.table.translated(through: record.acknowledged.ends)
      }
      save()
    }
    if record.viewStage == .reading { try await translateView(revision: revision) }
    try await translateReach(revision: revision)
    for _ in 0..<256 {
      while record.skipExpired() {}
      if let start: Position = runStart, record.translated >= start {
        record.table.raiseStart(to: record.acknowledged.ends)
        runStart = nil
      }
      guard record.translated < target else { return true }
      let block = try await index.block(after: record.translated)
      try require(revision)
      let last = min(block?.last ?? target, target, runStart ?? .latest)
      guard
        index.log.require(
          .noSilentSkip, last <= cursor.markDelete,
          "subscription \(cursor.name) would report \(last), but has acknowledged only \(cursor.markDelete)")
      else { throw SubscriptionError.closed(cursor.name) }
      reporter.add(
        record.translate(block?.runs ?? [], through: last, local: index.local, branchLedger: index.branchLedger()))
    }
    return record.translated >= target
  }

  private func translateReach(revision: UInt64) async throws {
    guard let last: Position = tableReach else {
      record.table.awaitsReach = false
      return
    }
    if last > cursor.markDelete {
      let runs: [OriginRun] = try await index.block(after: last.preceding)?.runs ?? []
      try require(revision)
      let run: OriginRun? = runs.first { $0.first <= last && last <= $0.last }
      record.table.reach(run.map { [$0.origin: $0.originPosition(of: last)] } ?? [:])
    } else if last >= viewStart ?? .latest {
      record.table.reach([:])
    }
    if tableReach == last { (tableReach, record.table.awaitsReach) = (nil, false) }
  }

  private func translateView(revision: UInt64) async throws {
    var consumed: OriginVector = record.excluded ?? [:]
    if viewStart == nil {
      record.viewStage = .passed
    } else {
      guard let place = view.consumedBefore else { return }
      consumed = consumed.lowered(to: try await view.vector(before: place))
      try require(revision)
      if view.consumedBefore == place { view.consumedBefore = nil }
    }
    reporter.add(record.acknowledge(inView: MessageSet(through: consumed)))
  }

  // MARK: Refills

  /// The start, and the acknowledgements up to the mark-delete position. A refill applies them before it sends any message.
  package func snapshot() async throws -> SubscriptionReport {
    let revision: UInt64 = revision
    _ = try await translate()
    let subscription: Subscription = try require(revision)
    var acknowledged: MessageSet = record.acknowledged
    let progress: SubscriptionReport.Progress = SubscriptionReport.Progress(
      generation: generation, start: record.start ?? [:],
      acknowledged: acknowledged.removeOldest(bytes: ReplicaRecord.maximumEarlyBytes / 2),
      isFlagged: subscription.isFlaggedReplicated, isResync: true,
      properties: subscription.properties.isEmpty ? [] : SubscriptionProperties.encode(subscription.properties),
      wantsSave: true, consumerKind: record.consumerKind, idFloor: idFloor.level,
      // It waits for nothing, but a copy that has missed intents must not believe it.
      barrier: cursor.properties[.hasIntents] == nil ? nil : ReportBarrier(intents: [:], delivered: [:]))
    return SubscriptionReport(subscription.name, .progress(progress))
  }

  /// For a log without entries. A consumer that created the subscription again would otherwise get all the history before its start.
  package func adoptStart(of progress: SubscriptionReport.Progress) throws {
    guard generation.relation(of: progress.generation) != .outdated else { return }
    try restart(progress.generation, start: progress.start, after: .earliest, revision: revision)
  }

  // MARK: From other regions

  /// - Parameters:
  ///   - epoch: the namespace's failover epoch.
  ///   - place: the report's acknowledgements of messages before this position are withheld.
  ///   - doubted: so are those of these messages.
  package func receive(
    _ progress: SubscriptionReport.Progress, from region: String, epoch: Int, distrustingBefore place: Position? = nil,
    doubted: DoubtedInputs = DoubtedInputs()
  ) async throws
    -> SubscriptionReply
  {
    idFloor.raise(to: progress.idFloor)
    if record.consumerKind.merge(progress.consumerKind) {
      save()
      reporter.changed()
    }
    // Afterwards, so that they do not get the messages that this report acknowledges.
    defer { disconnectConsumersBelowFloor() }
    var wantsResync = false
    let isInUse: Bool = subscription?.consumers.isEmpty == false
    switch generation.relation(of: progress.generation, isInUse: isInUse, usedIn: usedInEpoch) {
    case .concurrent:
      outlive(deletion: progress.generation.epoch - 1)
      return .resync
    case .outdated: return .refused("the subscription was reset more recently in \(generation.region)")
    case .current: break
    case .startedEarlier: wantsResync = try await extendStart(to: progress)
    case .newer:
      let revision = revision
      let last = try await index.lastPosition(within: progress.start)
      let inView: Position? = try await ViewSearch(index).first(beyond: progress.start)
      try restart(progress.generation, start: progress.start, after: last, inView: inView, revision: revision)
      subscription?.forgetIntents()
      subscription?.forgetDroppedChunks()
      wantsResync = true
    }
    let revision = revision
    var rest: MessageSet = try await admitForTable(progress, from: region, epoch: epoch)
    if !progress.tableRuns.all.isEmpty, needsIgnored(of: region, epoch: epoch) { wantsResync = true }
    let inputs: MessageSet = doubted.messages(
      among: distrusted?.including(rest, from: region) ?? rest, reportedBy: region)
    if place != nil || !inputs.isEmpty, distrusted == nil { distrusted = DistrustedReports(index, cursor) }
    let doubts: DistrustedReports? = progress.barrier == nil ? nil : distrusted
    if let doubts {
      rest = try await doubts.admit(rest, from: region, before: place, inputs: inputs)
      try require(revision)
    }
    if progress.skippedView, progress.generation == generation, subscription?.counters.out.totalMessages == 0,
      record.skipView(through: progress.start)
    {
      rest.formUnion(MessageSet(through: progress.start))
      save()
    }
    if progress.readsView || reporter.isOnlyRegion(region) { view.coveringRegions.insert(region) }
    rest.remove(through: try await apply(rest, of: region))
    let isKept = record.addEarly(rest, from: region)
    if !rest.isEmpty {
      save()
      reporter.wake()
    }
    let withheld: Position? = try await doubts?.firstMessage(reportedBy: region) { run, set in
      try require(revision)
      acknowledge([run], in: set, of: region)
      subscription?.resumeAfterRemoteAcknowledgements()
    }
    try await prepare()
    if progress.wantsSave { try await cursor.flush() }
    try require(revision)
    if wantsResync, !progress.isResync { return .resync }
    var excluded: OriginVector = record.excluded ?? [:]
    if progress.readsView, index.history.viewThrough != nil { excluded = excluded.lowered(to: record.start ?? [:]) }
    guard isKept else { return .busy }
    guard let withheld else { return .applied(backlogEntries: cursor.messageBacklog.entries, excluded: excluded) }
    let problem: String =
      "the copy in \(index.local.region) keeps acknowledged messages from \(withheld) on, because a transaction that may "
      + "have consumed them is void or lost there. A failover delivers them again; to give them up, run "
      + "`meridian topics expire-messages` there"
    return .provisional(backlogEntries: cursor.messageBacklog.entries, excluded: excluded, problem: problem)
  }

  /// The region is about to repeat all its acknowledgements. If its copy was replaced, they are fewer than before.
  package func forgetWithheld(of region: String) { distrusted?.forget(region) }

  /// Takes a report's runs. Returns its acknowledgements, except those of messages that a table may need here.
  private func admitForTable(_ progress: SubscriptionReport.Progress, from region: String, epoch: Int) async throws
    -> MessageSet
  {
    let hasRuns: Bool = !progress.tableRuns.all.isEmpty
    if hasRuns || record.table.isRunning, !isSendingToTable { _ = try await translate() }
    let nowMs: Int64 = tableClockMs()
    let old: TableHistory = record.table
    defer {
      if record.table != old { save() }
      if record.table.hasSkipped != old.hasSkipped { reporter.changed() }
    }
    record.table.merge(progress.tableRuns, in: index.local.region, acknowledged: record.acknowledged.ends, nowMs: nowMs)
    let (all, isTakeover): (MessageSet, Bool) = (progress.acknowledged, hasTakenOverTable(in: epoch))
    let target: OriginVector? = hasTableConsumer ? record.table.target : nil
    if isTakeover || target != nil {
      reporter.ignored(all.ends.lowered(to: isTakeover ? all.ends : target ?? [:]), of: region)
    }
    var rest: MessageSet = MessageSet()
    if !isTakeover, !isSendingToTable {
      rest = all
      // An earlier release reports no runs, so nothing would show that the consumer has moved there.
      let isHeld: Bool = target != nil && hasRuns && record.table.hasLastRun
      if isHeld { rest.remove(through: target ?? [:]) }
      if !isHeld || !rest.isEmpty { record.table.yield() }
      if hasRuns, progress.isResync { ignoredRegions.remove(region) }
    }
    if hasRuns, rest != all { ignoredRegions.insert(region) }
    return rest
  }

  /// Whether a region must repeat the acknowledgements that were ignored for a table, which no longer needs those messages here.
  private func needsIgnored(of region: String, epoch: Int) -> Bool {
    guard ignoredRegions.contains(region), !isSendingToTable, !hasTakenOverTable(in: epoch) else { return false }
    return !(hasTableConsumer && record.table.hasLastRun && record.table.target != nil)
  }

  /// Whether a `readCompacted` consumer has attached in an epoch that a forced failover began.
  private func hasTakenOverTable(in epoch: Int) -> Bool { epoch > 0 && Int(record.tableTakeover) == epoch }

  private var isSendingToTable: Bool {
    guard let consumer: SubscriptionConsumer = subscription?.activeConsumer else { return false }
    // Also while its run is being saved, or each report would end the run before its first entry.
    return consumer.options.wantsCompacted && (consumer.firstSentMs != nil || consumer.key == sending.consumer)
  }

  /// Acknowledges, up to a local position, the entries for an Apache Pulsar cluster that came from here or from `origins`.
  /// - Parameter unsent: local entries that the cluster was never sent.
  package func acknowledge(
    through last: Position, reportedBy cluster: String, origins: Set<String>, unsent: [ClosedRange<Position>]
  ) async throws {
    let revision = revision
    let holes = unsent.sorted { $0.lowerBound < $1.lowerBound }
    var done = cursor.markDelete
    while done < last, let block = try await index.block(after: done) {
      try require(revision)
      var set = MessageSet()
      let runs = block.runs.compactMap { $0.clipped(after: done, through: last) }
      for run in runs where run.origin == index.local || origins.contains(run.origin.region) {
        var after = run.originFirst.preceding
        for range in holes where run.isNative(to: index.local) {
          set.insert(run.origin, after: after, through: min(run.last, range.lowerBound.preceding))
          after = max(after, range.upperBound)
        }
        set.insert(run.origin, after: after, through: run.originLast)
      }
      acknowledge(runs, in: set, of: cluster)
      subscription?.resumeAfterRemoteAcknowledgements()
      done = cursor.endOfAcknowledged(after: block.last)
    }
  }

  /// Returns the watermarks up to which the set was applied.
  private func apply(_ set: MessageSet, of region: String) async throws -> OriginVector {
    let revision = revision
    if !set.isEmpty, viewStart != nil { try await applyToView(set, of: region, revision: revision) }
    if !set.isEmpty, index.history.viewThrough != nil { try await applyToRemoved(set, of: region, revision: revision) }
    var wanted = set
    wanted.remove(through: record.acknowledged.ends)
    let watermarks = try await index.search(for: wanted, inBacklogOf: cursor) { runs in
      try require(revision)
      acknowledge(runs, in: wanted, of: region)
      subscription?.resumeAfterRemoteAcknowledgements()
    }
    try require(revision)
    return watermarks
  }

  private func applyToView(_ set: MessageSet, of region: String, revision: UInt64) async throws {
    try await prepare()
    guard let place = viewStart else { return }
    view.receive(set, from: region)
    let (next, passed): (Position?, MessageSet) = try await view.firstUnacknowledged(
      from: place, through: record.anchor, start: record.start ?? [:])
    try require(revision)
    guard let current = viewStart, next ?? .latest > current else { return }
    CompactedStart.set(next, of: cursor)
    var owed: MessageSet = record.table.owed
    if !owed.remove(passed).isEmpty { tableSkipped() }
    if next == nil, record.viewStage == .reading { record.viewStage = .passed }
    reporter.add(record.acknowledge(inView: passed))
    save()
    reporter.relay(blockOf: record.anchor.successor, from: region)
  }

  /// Without this, the copy would pass on that a key's new value is acknowledged, but not the old one that compaction removed.
  private func applyToRemoved(_ set: MessageSet, of region: String, revision: UInt64) async throws {
    if record.excluded == nil { try await prepare() }
    try require(revision)
    // Otherwise the span could also cover an unacknowledged entry that the view has kept.
    let coversAll: Bool = viewStart == nil && !record.hasPassedUnacknowledged && view.coveringRegions.contains(region)
    let added: MessageSet = record.acknowledge(beforeAnchor: set) { coversAll || $0.region == region }
    guard !added.isEmpty else { return }
    reporter.add(added)
    save()
    reporter.relay(blockOf: record.anchor.successor, from: region)
  }

  private func acknowledge(_ runs: [OriginRun], in set: MessageSet, of region: String) {
    guard let subscription, let block = runs.first?.first else { return }
    let before = cursor.markDelete
    let owed: Position? = firstOwed(in: runs, reportedBy: region)
    var isChanged = false
    for run in runs {
      run.match(set, of: region) { if subscription.acknowledgeRemotely($0, remaining: $1) { isChanged = true } }
    }
    if cursor.markDelete != before { acknowledgedThrough = cursor.markDelete }
    guard isChanged else { return }
    reporter.relay(blockOf: block, from: region)
    if let owed, cursor.isAcknowledged(owed) { tableSkipped() }
    if !record.mayHaveRelayedHoles, !reporter.isOnlyRegion(region), hasHoles {
      record.mayHaveRelayedHoles = true
      save()
    }
  }

  /// The first unacknowledged entry that a table had to repeat.
  private func firstOwed(in runs: [OriginRun], reportedBy region: String) -> Position? {
    guard !record.table.owed.isEmpty else { return nil }
    var first: Position?
    for run in runs where first == nil {
      run.match(record.table.owed, of: region) { range, _ in
        let next: Position = cursor.log.position(after: cursor.endOfAcknowledged(after: range.lowerBound.preceding))
        if first == nil, range.contains(next) { first = next }
      }
    }
    return first
  }

  /// A consumer created the subscription here before the older one of another region arrived. Takes over that one's backlog.
  private func extendStart(to progress: SubscriptionReport.Progress) async throws -> Bool {
    let revision = revision
    try await prepare()
    let own = record.start ?? [:]
    let start = own.lowered(to: progress.start)
    guard start != own else { return false }
    let unused: Position = try await lastBeforeMessages()
    try require(revision)
    guard mayRewind(unusedThrough: unused) else { return false }
    let last = try await index.lastPosition(within: start)
    let inView: Position? = try await ViewSearch(index).first(beyond: start)
    guard try await translate(), mayRewind(unusedThrough: unused) else { return false }
    let acknowledged = record.acknowledged
    try restart(progress.generation, start: start, after: last, inView: inView, revision: revision)
    record.addEarly(acknowledged, from: index.local.region)
    save()
    return true
  }

  /// How far the cursor can move from its anchor without a consumer, over the records and aborted messages of transactions.
  private func lastBeforeMessages() async throws -> Position {
    let (log, anchor): (TopicLog, Position) = (index.log, record.anchor)
    guard log.hidesEntries else { return anchor }
    let end: Position = log.lastVisible
    let first: Position? = try await VisibleMessages(of: log).first(1, after: anchor).position
    return log.trimmedThrough > anchor ? anchor : max(anchor, first?.preceding ?? end)
  }

  /// A consumer that acknowledges cumulatively would discard the older messages, and then acknowledge them in every region.
  private func mayRewind(unusedThrough: Position) -> Bool {
    guard let subscription, !acknowledgementStyle.cumulative, subscription.transactions?.pending.cumulativeOwner == nil
    else { return false }
    let isAtStart: Bool = cursor.markDelete >= record.anchor && cursor.markDelete <= unusedThrough
    let isUnused = subscription.counters.out.totalMessages == 0 && isAtStart
    return subscription.usesShared || acknowledgementStyle.individual || isUnused
  }

  private func restart(
    _ generation: SubscriptionGeneration, start: OriginVector, after last: Position, inView: Position? = nil,
    revision: UInt64
  )
    throws
  {
    let subscription = try require(revision)
    // The cursor never jumps forward: an entry that the other region was not meant to have stays unacknowledged.
    cursor.rewind(to: inView ?? min(last, cursor.markDelete).advanced(by: 1))
    cursor.undoTruncation()
    CompactedStart.set(inView, of: cursor)
    replace(ReplicaRecord(generation, start: start, anchor: cursor.markDelete))
    subscription.disconnectAll(.seek)
  }

  private func replace(_ new: ReplicaRecord) {
    (record, acknowledgedThrough) = (new.following(record), nil)
    revision += 1
    view = ViewReplica(index)
    (distrusted, runStart, tableReach, ignoredRegions) = (nil, nil, nil, [])
    save()
    reporter.restart()
  }

  private func save() { cursor.replication = record.saved }

  @discardableResult
  func require(_ revision: UInt64) throws(SubscriptionError) -> Subscription {
    guard let subscription, !subscription.isClosed else { throw .closed(cursor.name) }
    guard revision == self.revision, subscription.state == .open else { throw .fenced(cursor.name) }
    return subscription
  }
}
