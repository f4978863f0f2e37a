import Compaction
import Topics
import Statistics
import Bytes
import Catalog
import EventLoops
import PulsarClient
import PulsarWire
import Telemetry
import TopicLog
import Transport

/// Sends one topic partition to one remote region: reads the log behind its cursor, and carries out what
/// ``ReplicatorState`` decides.
///
/// Confined to `eventLoop`, the topic's. It reacts to appends and receipts at once; the only timers are the pause after
/// a failure and the watchdog that the service calls once a second.
final class Replicator: TopicReplicator, OutboundSource, @unchecked Sendable {
  let topic: Topic
  let link: Link
  let cursor: TopicCursor
  let eventLoop: any EventLoop
  let filter: EntryFilter
  let configuration: ReplicationConfiguration
  var logger: Logger

  var state: ReplicatorState
  var audit: CursorAudit
  var chain: ChainNotes
  /// Whether the cursor's properties have a position in the compacted view, where the cursor itself cannot be.
  var isSavedInView: Bool
  var isSavingViewTransfer: Bool = false
  /// The gaps that this replicator last wrote to the cursor's properties.
  var gapsInCursor: ReplicationGaps?
  private(set) var stream: OutboundStream?
  var markers: MarkersInFlight = MarkersInFlight()
  /// The stream's entry after this position is held back by a pause, so reading it again is of no use.
  var pausedAfter: Position?
  var figures = ReplicatorFigures()
  private(set) lazy var throttle: ReplicatorThrottle = ReplicatorThrottle()
  /// Called when the remote has reported which entries it stores.
  var onConfirmation: (() -> Void)?
  /// The topic's relay, which is looked at for every read.
  var relay: RelayHost?
  var following: Following = Following()
  /// Answers the operator's order to skip with the number of skipped entries, when that is durable.
  var skipPromise: EventLoopPromise<Int>?
  var drops: BacklogDrops = BacklogDrops()
  /// The failover epoch of the first local entry after a position.
  private(set) var oldestEpoch: (after: Position, epoch: UInt32)?
  private var owner: PulsarConnection?
  private var retryTimer: Scheduled<Void>?
  private var peekedAt: Position?
  private var isPeeking = false
  var pauseWatch: PauseWatch = PauseWatch()
  /// Whether no stream is opened, so that a paused topic can be unloaded.
  var isParked: Bool = false
  /// Whether the next stream must create a copy that a restore has removed.
  var recreatesCopy: Bool = false
  var rollback: RollbackCheck?
  var confirmations: Confirmations = Confirmations()
  var withdrawalWait: WithdrawalWait = .init()
  /// Nil unless the topic has had transactions.
  var transactions: TransactionSender?

  init(topic: Topic, link: Link, cursor: TopicCursor, configuration: ReplicationConfiguration, logger: Logger) {
    self.topic = topic
    self.link = link
    self.cursor = cursor
    self.configuration = configuration
    self.eventLoop = topic.eventLoop
    self.filter = EntryFilter(remote: link.remote)
    var logger = logger
    // The sender logs a canary's failures, once per outage.
    if topic.name.namespace == CanaryName.namespace { logger.logLevel = .critical }
    logger[metadataKey: "topic"] = "\(topic.name)"
    logger[metadataKey: "to"] = "\(link.remote)"
    self.logger = logger
    let inView: Position? = cursor.properties[.sentViewLedger, .sentViewEntry]
    isSavedInView = inView != nil
    audit = CursorAudit(cursor: inView ?? cursor.markDelete)
    let saved: ReplicatorRecord = ReplicatorRecord(properties: cursor.properties, region: link.remote)
    chain = ChainNotes(properties: cursor.properties)
    let sent: SentTransactions = SentTransactions(properties: cursor.properties)
    if sent != SentTransactions() { transactions = TransactionSender(sent) }
    let nowMs = WallClock.nowMs()
    state = ReplicatorState(
      markDelete: inView ?? cursor.markDelete, lastStored: saved.lastStored, head: topic.log.lastConfirmed,
      dropped: saved.dropped, remote: saved.remote,
      epoch: UInt64(max(0, nowMs)) << 16, configuration: configuration.replicator, now: .now(), nowMs: nowMs)
    if let (through, atMs) = TopicRestore(topic).imported { state.lag.noteImport(through: through, atMs: atMs) }
  }

  private var isStopped: Bool { state.stage == .stopped }

  // MARK: From the topic

  func start() {
    eventLoop.assertInEventLoop()
    guard state.stage == .notStarted else { return }
    // Before the incarnation is read: a link that comes up later calls linkIsUp().
    link.register(self)
    refreshPause()
    cursor.readPosition = cursor.markDelete
    following.savedGaps = state.remote.gaps.records
    if let stored: Position = state.lastStored { checkAdopted(against: stored, isResuming: false) }
    applyRelayPolicies()
    relay?.renewGrant()
    if !owesHistory, state.startIdle(head: topic.log.lastConfirmed, incarnation: link.remoteIncarnation) {
      return reportIdle()
    }
    noteClock()
    lookAtNewest()
    perform(state.start())
    lookAtOldest()
  }

  func stop(completion: @escaping () -> Void) {
    eventLoop.assertInEventLoop()
    retryTimer?.cancel()
    perform(state.stop(reason: "the topic was closed or its policy changed"))
    abandonSkip(state.reason)
    endStream()
    // A topic that comes back is still owed what waits in it: nothing is added to that before it is loaded again.
    let comesBack = !topic.lifecycle.isDeleted && topic.policies.plan.remoteClusters.contains(link.remote)
    // Unless appends are still under way, or another broker has written: then nobody here knows how much that is.
    let isKnown = topic.lifecycle.pendingAppends == 0 && !topic.log.isTakenOver
    link.unregister(
      self, leaving: comesBack && isKnown ? reportedLag(now: .now()) : nil, comesBack: comesBack)
    completion()
  }

  func entriesAppended() {
    eventLoop.assertInEventLoop()
    noteClock()
    if following.isOmittedFromRefill { checkOmittedRegion() }
    pump()
  }

  /// Another rate may let more go, or less.
  func policyChanged() {
    applyRelayPolicies()
    pump()
  }

  // MARK: From the link

  /// The link is up: what waits for its pause to end does not have to.
  func linkIsUp() {
    eventLoop.assertInEventLoop()
    guard !isStopped else { return }
    // A rebuilt region is sent what it had.
    if state.remote.isNew(link.remoteIncarnation) { wake() }
    reportIdle()
    if state.stage.isBackingOff { retryTimer?.cancel() }
    perform(state.linkIsUp())
  }

  /// Looks after the stream; called every second.
  func tick(now: NIODeadline, nowMs: Int64) {
    eventLoop.assertInEventLoop()
    guard !isStopped else { return }
    state.noteClock(now: now, nowMs: nowMs, head: topic.log.lastConfirmed)
    state.noteCaughtUp(head: topic.log.lastConfirmed, now: now)
    state.noteNoLocalBacklog(head: head, now: now)
    let stall: String? = stream?.checkForStall(oldestSentAt: state.firstInFlight?.sentAt, now: now)
    perform(stall.map { state.stalled(reason: $0) } ?? [])
    unparkIfNeeded()
    noteEndedTransactions()
    if state.isCopyDeleted { wake() }
    repeatIdleReport(now: now)
    if isToPulsar { topic.subscriptionSync.tickMarkers() }
    lookAtOldest()
    pump()
  }

  // MARK: Actions

  func perform(_ actions: [ReplicatorState.Action]) {
    for action in actions {
      switch action {
      case .openStream(let epoch): openStream(epoch)
      case .closeStream: endStream()
      case .markDelete(let position): moveCursor(to: position)
      case .read: pump()
      case .retry(let pause):
        abandonSkip(state.reason)
        retry(after: pause)
      case .rewind(let position):
        audit.rewound(to: position)
        confirmations.rewound(from: cursor.markDelete)
        cursor.rewind(to: topic.log.position(after: position))
        relay?.renewGrant(rewound: link.remote)
      case .gap(let from, let through, let reason): record(from, through, reason)
      case .reportGaps(let epoch): reportGaps(epoch)
      }
    }
    if !actions.isEmpty { relay?.schedule() }
    topic.replicatorAdvanced()
  }

  private func retry(after pause: TimeAmount) {
    guard !isStopped else { return }
    // Up to a third more or less, so that topics that failed together do not come back together.
    let nanoseconds = pause.nanoseconds * Chance.number(in: 67...133) / 100
    retryTimer?.cancel()
    retryTimer = eventLoop.scheduleTask(in: .nanoseconds(nanoseconds)) { [weak self] in
      guard let self, !isStopped else { return }
      perform(state.retry())
    }
  }

  /// Does not wait for the end of a pause.
  func retryNow() {
    stream?.turn?.hurry()
    guard state.stage.isBackingOff else { return }
    retryTimer?.cancel()
    perform(state.retry())
  }

  func stop(violating violation: ReplicationAudit.Violation) {
    guard !isStopped else { return }
    perform(state.stop(reason: "internal error: \(violation.detail)"))
    topic.log.fence(violating: violation.invariant, "replication to \(link.remote): \(violation.detail)")
  }

  // MARK: The stream

  private func openStream(_ epoch: UInt64) {
    endStream()
    guard !following.isIndirect, !isParked else { return }
    guard !topic.awaitsDeletion(in: link.remote) else {
      return fail(epoch, "waiting for the region to delete its earlier copy of the topic")
    }
    guard relay?.owesRestored(to: link.remote) != true else {
      return fail(epoch, "waiting for the refill to send this region's earlier messages", isOfTopic: false)
    }
    link.openings.admit(for: SlotOwner(path: topic.log.name), on: eventLoop) { [weak self] done in
      guard let self, isOpening(epoch), !following.isIndirect, !isParked else { return done() }
      connect(epoch, done)
    }
  }

  private func connect(_ epoch: UInt64, _ done: @escaping @Sendable () -> Void) {
    let whole = topic.name.partition == nil ? nil : topic.name.partitionedTopic
    let partitions = whole.flatMap { link.partitions(of: $0) } ?? 0
    link.owner(of: topic.name, last: owner, on: eventLoop).whenComplete { [weak self] result in
      guard let self, isOpening(epoch) else { return done() }
      switch result {
      case .failure(let error):
        done()
        if link.status.isUp { owner = nil }
        fail(epoch, ErrorText.describe(error))
      case .success(let connection):
        let stream = OutboundStream(of: self, origin: link.region, over: link, on: connection, epoch: epoch)
        self.stream = stream
        state.connected(to: connection.peer?.incarnation)
        let keepsDeleted: Bool = !needsCopy(in: connection.peer?.incarnation)
        link.openStream(
          of: topic.name, partitions: partitions, gaps: stream.gapDelivery == .onOpen ? state.remote.gaps : nil,
          onlyExisting: keepsDeleted || state.stage.isReportingIdle,
          isCompacted: topic.compactor.isRequiredOfCopies && topic.localCounters.messages > 0,
          restored: state.remote.isNew(connection.peer?.incarnation) ? RestoredKeys.announcement(of: topic) : nil,
          isRefilled: topic.restoredThrough != nil, restoreOrder: TopicRestore(topic).tag,
          producerID: stream.producerID, epoch: epoch, on: connection,
          onAnswer: { stream.noteAnswer(promised: $0, $1) }
        ).whenComplete { [weak self] result in
          done()
          guard let self, isOpening(epoch), self.stream === stream else { return stream.close() }
          switch result {
          case .failure(let error):
            owner = nil
            if case PulsarClientError.broker(.topicNotFound, _) = error {
              if let actions = state.topicIsMissing(epoch: epoch, head: topic.log.lastConfirmed) {
                return perform(actions)
              }
              if keepsDeleted { return acceptDeletion(found: stream) }
            }
            guard state.skipOrder != nil, case PulsarClientError.broker(.topicTerminatedError, _) = error else {
              return fail(epoch, ErrorText.describe(error))
            }
            skipUnseen(while: { self.isOpening(epoch) }, completion: { self.fail(epoch, ErrorText.describe(error)) })
          case .success(let stamp):
            owner = connection
            confirmations.confirmed(
              through: stamp.map { Position(ledgerID: $0.ledgerID, entryID: $0.entryID) }, promised: stream.promised)
            confirmations.note(stream.vouch, through: stamp.map(Watermark.init)?.position ?? .earliest)
            stream.takeTurns(after: stamp)
            verify(stamp, of: stream)
          }
        }
      }
    }
  }

  func isOpening(_ epoch: UInt64) -> Bool {
    state.stage.isConnecting && state.epoch == epoch
  }

  private func endStream() {
    guard let stream = stream.take() else { return }
    if let first = stream.firstUnconfirmed { audit.rewound(to: first.predecessor) }
    (markers, pausedAfter) = (MarkersInFlight(), nil)
    stream.close(isComplete: state.stage.isIdle)
  }

  func ended(_ stream: OutboundStream, failure: String?) {
    guard self.stream === stream else { return }
    fail(stream.epoch, failure ?? "the remote region closed the stream")
  }

  func schemaWaitChanged(isWaiting: Bool) {
    if isWaiting { state.waitForSchema() } else { state.schemaReady() }
  }

  /// Gives the stream up and tries again later.
  func fail(_ epoch: UInt64, _ reason: String, isOfTopic: Bool = true) {
    guard !isStopped, state.epoch == epoch else { return }
    endStream()
    let status = link.status
    // While the link is down, its reason is the cause, and it names the region.
    let reason = status.isUp || status.reason.isEmpty ? "\(link.remote): \(reason)" : status.reason
    noteFailure(reason)
    perform(state.failed(epoch: epoch, reason: reason, isOfTopic: isOfTopic && status.isUp, now: .now()))
    lookAtOldest()
  }

  /// Like ``fail(_:_:isOfTopic:)``, for a stream that has no fault.
  func abandonStream() {
    endStream()
    perform(state.failed(epoch: state.epoch, reason: "the topic is idle", isOfTopic: false, now: .now()))
  }

  func noteFailure(_ reason: String) {
    // Once, not at every attempt.
    if reason != figures.lastFailure { logger.warning("replication stream failed", metadata: ["reason": "\(reason)"]) }
    figures.lastFailure = reason
  }

  func received(_ receipt: SendReceiptCommand, on stream: OutboundStream) {
    guard self.stream === stream, !takeMarkerReceipt(receipt, on: stream) else { return }
    let position: Position
    switch stream.mode {
    case .watermark:
      guard let watermark = receipt.watermark, watermark.region == link.region,
        watermark.incarnation == link.incarnation
      else { return }
      position = Position(ledgerID: watermark.ledgerID, entryID: watermark.entryID)
      if stream.carriesTransactions { confirmations.note(Vouch(rawValue: receipt.vouch), through: position) }
      // A receipt that overtakes the answer to the opening has no term.
      if state.stage.flow != nil || receipt.promised != 0 {
        stream.notePromise(receipt.promised)
        confirmations.confirmed(through: position, promised: stream.promised)
      }
    case .position:
      let named = Position(
        ledgerID: Int64(bitPattern: receipt.sequenceID), entryID: Int64(bitPattern: receipt.highestSequenceID))
      guard let oldest = state.oldestInFlight, named >= oldest else { return }
      // Its receipts come one for each entry, in order: anything else means that one was lost.
      guard named == oldest else {
        return fail(stream.epoch, "the remote cluster acknowledged entry \(named) out of order: expected \(oldest)")
      }
      position = named
    case .ordered:
      guard let oldest = state.oldestInFlight else { return }
      position = oldest
    }
    let before = (messages: state.storedMessages, bytes: state.storedBytes, records: state.storedRecords)
    let now = NIODeadline.now()
    let dropped = state.dropped
    let sentAt = state.firstInFlight?.sentAt
    let isRepeated = stream.mode == .position && receipt.messageID?.ledgerID == -1 && receipt.messageID?.entryID == -1
    let actions =
      isRepeated
      ? state.repeated(epoch: stream.epoch, now: now)
      : state.stored(through: position, epoch: stream.epoch, now: now)
    if state.stage.isBackingOff { noteFailure(state.reason) } else { figures.lastFailure = "" }
    if state.dropped != dropped {
      saveProperties()
      flushProperties()
    }
    let bytes = Int(state.storedBytes - before.bytes)
    stream.confirmed(through: position, bytes: bytes, oldestSentAt: sentAt, now: now)
    figures.noteSent(
      messages: Int(state.storedMessages - before.messages), bytes: bytes,
      including: (state.storedRecords.count - before.records.count, state.storedRecords.bytes - before.records.bytes),
      now: now)
    perform(actions)
    onConfirmation?()
  }

  // MARK: What waits

  /// Reads the oldest unreplicated local entry while nothing is in flight, so that the lag is known.
  func lookAtOldest() {
    let (log, start): (TopicLog, Position) = (topic.log, state.acknowledged)
    guard !isStopped, !isPeeking, state.inFlightCount == 0, start < log.lastConfirmed,
      let first = topic.history.first(after: start),
      state.figures(head: head, now: .now()).map({ $0.messages > 0 && first != peekedAt }) ?? true
    else { return }
    isPeeking = true
    topic.history.read(from: first, maxEntries: 1, maxBytes: 1, readAhead: true) { [weak self] result in
      guard let self else { return }
      let entry: LogEntry? = try? result.get().first
      guard let entry, entry.position > log.trimmedThrough, let count = EntryFilter.countersBefore(entry)?.messages,
        EntryFilter.place(of: entry).localMessages == count, head.localMessages > count
      else { return noteOldest(entry, cursor: start, first: first) }
      // The entry is another region's. The first local one is the last that has the same count before it.
      eventLoop.makeFutureWithTask {
        try await log.lastEntry(after: start) { EntryFilter.countersBefore($0)?.messages ?? .max <= count }
      }.whenComplete { [self] in self.noteOldest(try? $0.get() ?? entry, cursor: start, first: first) }
    }
  }

  private func noteOldest(_ entry: LogEntry?, cursor: Position, first: Position) {
    isPeeking = false
    guard state.acknowledged >= cursor, let entry, let before = EntryFilter.countersBefore(entry) else { return }
    peekedAt = head.localMessages > before.messages ? first : nil
    oldestEpoch = (cursor, (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata?.localEpoch ?? 0)
    state.noteOldest(
      position: entry.position, storedAtMs: before.storedAtMs, before: (before.messages, before.bytes), now: .now())
    state.noteNoLocalBacklog(head: head, now: .now())
  }

  /// How far the remote region is behind; nil while that is not known.
  func lag(now: NIODeadline) -> LagState.Figures? {
    state.figures(head: head, incarnation: link.remoteIncarnation, now: now)
  }

  /// Where the log stands.
  var head: LagState.Head {
    let counters = topic.localCounters
    return LagState.Head(
      position: topic.log.lastConfirmed, localMessages: counters.messages, localBytes: counters.bytes)
  }
}
