import Statistics
import Telemetry
import EventLoops
import Queues
import TopicLog
import Topics

/// What decides the correctness of one replicator: which entries go out, in which order, and how far the cursor moves.
///
/// One for each topic partition and remote region. Entries are read once, in order; each is sent or skipped; the cursor
/// moves only over entries that are skipped or that the remote has said are stored. The remote owns the watermark
/// (ARCHITECTURE.md, R4): a stream opens with the remote's word of where it stands, and starts there, not where the cursor is.
///
/// The value holds no payload, clock or socket.
public struct ReplicatorState: Sendable {
  private let configuration: Configuration
  /// What the replicator is doing.
  public private(set) var stage: ReplicatorStage = .notStarted
  /// What is known about the remote copy.
  public private(set) var remote: RemoteRecord
  /// The operator's order to skip entries, while it is being carried out.
  private(set) var skipOrder: SkipOrder?
  /// Why the stream is not working, for display only; empty while it works.
  public private(set) var reason = ""
  /// Everything up to here is done.
  public private(set) var acknowledged: Position
  /// The last entry that was read.
  public private(set) var lastRead: Position
  /// The last entry that this stream sent, or the remote's watermark: what the next entry follows.
  public private(set) var lastSent: Position
  private var sent: SentEntries
  private var inFlight: Deque<InFlight> = []
  /// Bytes under way.
  public private(set) var inFlightBytes = 0
  /// Bytes that may be under way.
  public private(set) var window: LinkWindow
  /// Whether a read is under way.
  public private(set) var isReading = false
  /// Of the stream that is open or being opened.
  public private(set) var epoch: UInt64
  private var backoff: StreamBackoff = StreamBackoff()
  /// What is behind.
  public internal(set) var lag: LagState
  /// Entries that were sent again because a stream had ended before their acknowledgement.
  public private(set) var resumes = 0
  /// The last entry that was sent and that the remote has: what its watermark must be at least. It can be far behind
  /// ``acknowledged``, where only entries follow that are not for the remote. `nil` if not known.
  public private(set) var lastStored: Position?
  /// Messages that the remote acknowledged since this machine was made.
  public private(set) var storedMessages: UInt64 = 0
  /// Bytes that it acknowledged.
  public private(set) var storedBytes: UInt64 = 0
  /// The part of both that is records of transactions.
  private(set) var storedRecords: (count: Int, bytes: Int) = (0, 0)
  /// Attempts that failed since the remote last acknowledged something.
  public var failures: Int { backoff.failures }
  /// Of these, the ones that failed while the link stood: the topic itself cannot go on.
  public private(set) var refusals = 0
  /// Whether nothing but an operator can help: what the remote says cannot be true of this log.
  public private(set) var isStuck = false
  /// Whether the replicator is idle because the remote has deleted its copy.
  private(set) var isCopyDeleted: Bool = false
  /// The last of this region's entries that a refill has returned, and that only a refill can send on.
  var restoredThrough: Position?

  /// A replicator that has not started.
  ///
  /// - Parameters:
  ///   - markDelete: the durable cursor; `lastStored`, `dropped` and `remote` were saved with it.
  ///   - head: where the log ends.
  ///   - epoch: larger than that of any earlier stream of this topic, also of an earlier process.
  ///   - nowMs: the wall clock at `now`, in milliseconds since 1970.
  public init(
    markDelete: Position, lastStored: Position? = nil, head: Position = .earliest,
    dropped: Position? = nil, remote: RemoteRecord = RemoteRecord(), epoch: UInt64, configuration: Configuration,
    now: NIODeadline, nowMs: Int64
  ) {
    self.remote = remote
    self.configuration = configuration
    self.lastStored = lastStored
    self.acknowledged = markDelete
    self.lastRead = markDelete
    self.lastSent = .earliest
    self.sent = SentEntries(head: head, dropped: dropped)
    self.epoch = epoch
    self.window = LinkWindow(bounds: configuration.window)
    self.lag = LagState(head: head, now: now, nowMs: nowMs)
  }

  /// The first entry that a Pulsar cluster took for a duplicate though it had never been sent before.
  public var dropped: Position? { sent.dropped }

  var lastEverSent: Position { sent.last }

  /// Entries under way.
  public var inFlightCount: Int { inFlight.count }

  /// The oldest entry under way.
  public var oldestInFlight: Position? { inFlight.first?.facts.position }

  var firstInFlight: InFlight? { inFlight.first }

  // MARK: - Life of the stream

  /// Opens the first stream.
  public mutating func start() -> [Action] {
    guard stage == .notStarted else { return [] }
    return open(.replicate)
  }

  /// The link is up again: failures while it was down say nothing about the topic.
  public mutating func linkIsUp() -> [Action] {
    guard let purpose = stage.purpose else { return [] }
    refusals = 0
    backoff.reset()
    isStuck = false
    reason = ""
    return stage.isBackingOff ? open(purpose) : []
  }

  /// Stops permanently.
  public mutating func stop(reason: String) -> [Action] {
    guard stage != .stopped else { return [] }
    let wasOpen = hasStream
    stage = .stopped
    self.reason = reason
    rewind()
    return wasOpen ? [.closeStream(epoch: epoch)] : []
  }

  /// The pause after a failure is over.
  public mutating func retry() -> [Action] {
    guard case .backingOff(let purpose) = stage else { return [] }
    return open(purpose)
  }

  /// The stream is being opened to this incarnation. The gaps of an earlier incarnation do not apply to it.
  public mutating func connected(to incarnation: UInt64?) {
    if remote.incarnation != nil, remote.isNew(incarnation) { remote.gaps.keepSkipped() }
  }

  /// The remote opened the stream.
  ///
  /// - Parameters:
  ///   - watermark: up to where the remote has this topic's entries; `nil` if it never saw one.
  ///   - firstAvailable: the oldest entry that is still in the local log.
  ///   - trimmed: the last one that is not any more; `.earliest` if not known.
  ///   - head: the last entry that the local log ever held; `.earliest` if there never was one.
  ///   - keepsWatermark: whether the remote would say one if it had it; a Pulsar cluster does not.
  ///   - owed: what it gets if it has nothing, but had something.
  ///   - roundTrip: of the link.
  ///   - incarnation: of the remote region; nil for Apache Pulsar.
  ///   - nowMs: the wall clock, for the record of a gap.
  public mutating func opened(
    epoch: UInt64, watermark: Position?, firstAvailable: Position?, trimmed: Position = .earliest, head: Position,
    keepsWatermark: Bool = true, owed: Owed = .backlog(.deleted), roundTrip: TimeAmount = .zero,
    incarnation: UInt64? = nil, gapDelivery: ReplicatorStage.GapDelivery = .unsupported,
    nowMs: Int64 = 0
  ) -> [Action] {
    guard case .connecting(let purpose) = stage, epoch == self.epoch else { return [] }
    remote.incarnation = incarnation ?? remote.incarnation
    remote.wasIdle = false
    let knownGaps = remote.gaps
    if let watermark, watermark > head, head > .earliest {
      return contradicted("the local log ends at \(head)", watermark)
    }
    if let watermark, !sent.covers(watermark) { return disbelieve(watermark) }
    stage = .open(.sending, gapDelivery)
    reason = ""
    isStuck = false
    rewind()
    window.begin(roundTrip: roundTrip)
    lastSent = watermark ?? .earliest
    var actions: [Action] = []
    if keepsWatermark || watermark != nil {
      actions = resume(
        watermark: watermark, firstAvailable: firstAvailable, trimmed: trimmed, head: head, owed: owed, nowMs: nowMs)
    }
    if remote.gaps != knownGaps, remote.gaps.count > 0 { return actions + reportGaps() }
    if case .reportIdle(let schedule) = purpose, canRest(head: head) { return actions + becomeIdle(schedule) }
    // An earlier report may have been lost with its stream.
    if gapDelivery == .message, remote.gaps.count > 0 { return actions + reportGaps() }
    return actions + [.read]
  }

  /// Continues at the remote's current watermark, which may show that it has lost entries.
  mutating func resume(
    watermark: Position?, firstAvailable: Position?, trimmed: Position, head: Position, owed: Owed, nowMs: Int64
  ) -> [Action] {
    var actions: [Action] = []
    if let watermark {
      // The first entries may have been dropped while their receipts were outstanding, which is not a loss in the remote.
      if lastStored == nil, remote.gaps.records.contains(where: { $0.byBacklogLimit == true && $0.contains(watermark) })
      {
        lastStored = watermark
      }
      // A topic that was deleted and made again has no entry yet: its positions only grow, so what is to come is behind the
      // watermark. If it is not, ``contradiction(firstUnread:)`` says so.
      if head > .earliest {
        actions = resume(
          at: ResumePoint(
            watermark: watermark, acknowledged: acknowledged, lastStored: lastStored, firstAvailable: firstAvailable,
            trimmed: trimmed, restored: restoredThrough), nowMs: nowMs)
      }
      lastStored = watermark
    } else if var lost = lastStored {
      if let dropped = remote.gaps.lastDropped, owed.includes(dropped) {
        // The new gap record covers the dropped entries that cannot be sent again.
        lost = max(lost, min(dropped, acknowledged))
        remote.gaps.forgetDrops()
      }
      actions = resume(
        at: ResumePoint(lost: lost, acknowledged: acknowledged, firstAvailable: firstAvailable, owed: owed),
        nowMs: nowMs)
      lastStored = nil
    }
    return actions
  }

  /// Relays report that the remote has had the entries up to `watermark`. ``skip(_:)`` then moves the cursor there.
  mutating func follow(_ watermark: Position?, incarnation: UInt64?) {
    assert(inFlight.isEmpty, "receipts, not relays, confirm the entries of an open stream")
    remote.incarnation = incarnation
    if let watermark { (lastStored, remote.wasIdle) = (watermark, false) }
  }

  /// The remote has given up entries in a refill, so its watermark does not prove that it stores them.
  mutating func noteGap(_ gap: ReplicationGap) { remote.gaps.add(gap) }

  /// The remote may have the entries up to `position` from another region.
  mutating func noteSent(through position: Position) { sent.allow(through: position) }

  /// A refill gives the remote, which has nothing, the entries that the cursor has passed.
  mutating func oweHistory() {
    if acknowledged > .earliest { lastStored = lastStored ?? acknowledged }
    remote.gaps.keepSkipped()
  }

  /// Keeps only what operators skipped. Returns whether there was another gap.
  /// - Parameter last: a stream that still finds the remote empty records a gap up to here again.
  mutating func withdrawGaps(owing last: Position) -> Bool {
    let before: ReplicationGaps = remote.gaps
    remote.gaps.keepSkipped()
    guard remote.gaps != before else { return false }
    lastStored = lastStored ?? last
    return true
  }

  /// The next stream is treated like the first one.
  mutating func forgetRemote() {
    assert(inFlight.isEmpty, "a receipt would say again what the remote has")
    (lastStored, remote.incarnation) = (nil, nil)
  }

  private mutating func resume(at point: ResumePoint, nowMs: Int64) -> [Action] {
    var actions: [Action] = []
    if var gap = point.gap {
      // Health recommends a refill for a gap from the start of a ledger.
      if gap.through == restoredThrough { gap.from.entryID = -1 }
      remote.gaps.add(ReplicationGap(from: gap.from, through: gap.through, recordedAtMs: nowMs, reason: gap.reason))
      actions.append(.gap(from: gap.from, through: gap.through, reason: gap.reason))
    }
    if point.acknowledged > acknowledged {
      actions.append(.markDelete(point.acknowledged))
    } else if point.acknowledged < acknowledged {
      actions.append(.rewind(point.acknowledged))
      lag.forget()
      remote.gaps.forgetDrops(after: point.acknowledged)
    }
    acknowledged = point.acknowledged
    lastRead = acknowledged
    return actions
  }

  /// The remote has deleted the topic, as nobody needed it: nothing of what it had is missing.
  public mutating func forgetStored() { lastStored = nil }

  /// The last entry that the remote has is not the one that has its position here.
  public mutating func isOther(_ watermark: Position, epoch: UInt64) -> [Action] {
    guard stage.isConnecting, epoch == self.epoch else { return [] }
    return contradicted("the local log has a different entry at the remote region's last position", watermark)
  }

  /// The stream ended or could not be opened, or the remote refused an entry.
  ///
  /// - Parameter isOfTopic: whether it says something about the topic: false if the link was down, or if the stream is
  ///     only opened anew.
  public mutating func failed(
    epoch: UInt64, reason: String, isOfTopic: Bool = true, now: NIODeadline
  ) -> [Action] {
    guard epoch == self.epoch, hasStream else { return [] }
    if isOfTopic { refusals += 1 }
    return backOff(reason: reason)
  }

  /// Gives the stream up if the next entry cannot follow what the remote has, which would take it for one that it has.
  public mutating func contradiction(firstUnread: Position) -> [Action] {
    guard stage.flow == .sending, inFlight.isEmpty, firstUnread <= lastSent else { return [] }
    return contradicted("the local log continues at \(firstUnread)", lastSent)
  }

  private mutating func contradicted(_ here: String, _ watermark: Position) -> [Action] {
    isStuck = true
    backoff.skipToMaximum()
    return [.closeStream(epoch: epoch)] + backOff(reason: Reason.restored(watermark, here))
  }

  private mutating func disbelieve(_ watermark: Position) -> [Action] {
    refusals += 1
    return [.closeStream(epoch: epoch)] + backOff(reason: Reason.neverSent(watermark, last: sent.last))
  }

  /// The open stream has made no progress for too long.
  public mutating func stalled(reason: String) -> [Action] {
    guard stage.flow != nil else { return [] }
    return [.closeStream(epoch: epoch)] + backOff(reason: reason)
  }

  // MARK: - Entries

  /// What to read next, if anything may be read now.
  public mutating func nextRead(firstUnread: Position, head: Position) -> (from: Position, maxBytes: Int)? {
    guard stage.flow == .sending, !isReading, firstUnread <= head else { return nil }
    let room = window.size - inFlightBytes
    guard room > 0 || inFlight.isEmpty else { return nil }
    isReading = true
    return (firstUnread, min(max(room, 1), 4 << 20))
  }

  /// A read ended, with or without entries.
  public mutating func readEnded() {
    isReading = false
  }

  /// Skips an entry: it came from elsewhere, or its policy leaves this region out.
  /// - Returns: whether the cursor may move over it at once.
  public mutating func skip(_ facts: EntryFacts) -> Bool {
    guard facts.position > lastRead else { return false }
    lastRead = facts.position
    let counters = Counters(facts)
    guard !inFlight.isEmpty else {
      acknowledged = facts.position
      lag.acknowledged(counters)
      return true
    }
    inFlight[inFlight.count - 1].skippedFacts = counters
    return false
  }

  /// Takes note that an entry is being sent.
  ///
  /// - Returns: the position that the entry follows, for the receiver's check; `nil` if it must not be sent.
  public mutating func send(_ facts: EntryFacts, now: NIODeadline) -> Position? {
    guard stage.flow == .sending, facts.position > lastRead else { return nil }
    let previous = lastSent
    lastRead = facts.position
    lastSent = facts.position
    let isNew = sent.add(facts.position)
    inFlight.append(
      InFlight(
        facts: facts, bornAtMs: lag.bornAtMs(facts.position, storedAtMs: facts.storedAtMs, now: now), sentAt: now,
        deliveredWhenSent: window.deliveredBytes, isNew: isNew))
    inFlightBytes += facts.bytes
    return previous
  }

  /// An entry needs a schema that the remote does not have yet: nothing is sent until ``schemaReady()``.
  public mutating func waitForSchema() {
    guard case .open(.sending, let gapDelivery) = stage else { return IllegalEvent.note(in: stage) }
    stage = .open(.waitingForSchema, gapDelivery)
  }

  /// The remote registered the schema.
  public mutating func schemaReady() {
    if case .open(.waitingForSchema, let gapDelivery) = stage { stage = .open(.sending, gapDelivery) }
  }

  /// The remote stored everything up to `watermark`. A stream whose remote claims more than it was ever sent is given up.
  public mutating func stored(through watermark: Position, epoch: UInt64, now: NIODeadline) -> [Action] {
    guard epoch == self.epoch, stage.flow != nil else { return [] }
    guard sent.covers(watermark) else { return disbelieve(watermark) }
    var (bytes, newest) = (0, InFlight?.none)
    while let first = inFlight.first, first.facts.position <= watermark {
      bytes += first.facts.bytes
      storedMessages += UInt64(max(0, first.facts.messages))
      if first.facts.isRecord { storedRecords = (storedRecords.count + 1, storedRecords.bytes + first.facts.bytes) }
      newest = inFlight.removeFirst()
    }
    guard let newest else { return [] }
    inFlightBytes -= bytes
    storedBytes += UInt64(bytes)
    lastStored = newest.facts.position
    sent.stored(newest.facts.position)
    backoff.reset()
    refusals = 0
    window.acknowledged(
      bytes: bytes, sentAt: newest.sentAt, deliveredWhenSent: newest.deliveredWhenSent, now: now)
    acknowledged = newest.skippedFacts?.position ?? newest.facts.position
    lag.acknowledged(newest.skippedFacts ?? Counters(newest.facts))
    return [.markDelete(acknowledged), .read]
  }

  /// Nothing was ever sent to the remote, by an earlier process either: it can have nothing from here.
  public mutating func begin() {
    sent.begin()
    remote.hasBegun = true
  }

  /// The cursor could not be saved after ``begin()``, so the next stream must begin again.
  public mutating func beginWasNotSaved() { remote.hasBegun = false }

  /// A Pulsar cluster says that it has the oldest entry under way already.
  public mutating func repeated(epoch: UInt64, now: NIODeadline) -> [Action] {
    guard epoch == self.epoch, let first = inFlight.first else { return [] }
    let position = first.facts.position
    guard !sent.canHaveHad(position, isNew: first.isNew) else {
      return stored(through: position, epoch: epoch, now: now)
    }
    refusals += 1
    return [.closeStream(epoch: epoch)] + backOff(reason: Reason.dropped(position))
  }

  // MARK: - Idle topics

  /// Starts without a stream, and returns true, if the replicator was idle before and nothing has changed.
  public mutating func startIdle(head: Position, incarnation: UInt64?) -> Bool {
    guard stage == .notStarted, remote.wasIdle, acknowledged >= head, !remote.isNew(incarnation) else { return false }
    stage = .idle(IdleReportSchedule())
    return true
  }

  /// The topic has no clients: closes the stream if the remote has every entry, so that it may delete its copy.
  public mutating func rest(head: Position) -> [Action] { rest(head: head, needsStream: true) }

  mutating func rest(head: Position, needsStream: Bool) -> [Action] {
    guard needsStream ? stage.flow == .sending : stage.purpose != nil, canRest(head: head) else { return [] }
    return becomeIdle(IdleReportSchedule())
  }

  /// Sets ``RemoteRecord/expectsCopy``.
  public mutating func expectCopy(_ isExpected: Bool) { remote.expectsCopy = isExpected }

  /// The topic has clients or new entries, or the remote was rebuilt.
  public mutating func wake() -> [Action] {
    if stage.isIdle { return leaveIdle(.replicate) }
    stage.cancelIdleReport()
    return []
  }

  /// Opens a stream only to tell the remote again that no more entries will come.
  public mutating func reportIdle() -> [Action] {
    guard case .idle(let schedule) = stage else { return [] }
    return leaveIdle(.reportIdle(schedule))
  }

  /// Whether it is time for ``reportIdle()``. To be called every second or so.
  public mutating func isIdleReportDue(now: NIODeadline, firstPause: TimeAmount?) -> Bool {
    stage.advanceIdleReports(now: now, firstPause: firstPause)
  }

  /// The remote does not have the topic. Returns nil if that is a failure, because there is something to send.
  public mutating func topicIsMissing(epoch: UInt64, head: Position) -> [Action]? {
    guard case .connecting(.reportIdle(let schedule)) = stage, epoch == self.epoch else { return nil }
    return canRest(head: head) ? becomeIdle(schedule) : nil
  }

  /// Whether this incarnation has had the topic and is owed no entry, so that a stream has nothing to create it for.
  func owesNothing(to incarnation: UInt64?, head: Position) -> Bool {
    incarnation != nil && incarnation == remote.incarnation && !isStuck && canRest(head: head)
  }

  /// The remote has deleted the topic. Records what it has lost, and rests unless that leaves something to send.
  mutating func copyWasDeleted(epoch: UInt64, firstAvailable: Position?, head: Position, owed: Owed, nowMs: Int64)
    -> [Action]
  {
    guard stage.isConnecting, epoch == self.epoch else { return [] }
    let actions: [Action] =
      [.closeStream(epoch: epoch)]
      + resume(watermark: nil, firstAvailable: firstAvailable, trimmed: .earliest, head: head, owed: owed, nowMs: nowMs)
    guard canRest(head: head) else { return actions + open(.replicate) }
    (isCopyDeleted, remote.expectsCopy) = (true, remote.expectsCopy || !remote.wasIdle)
    _ = becomeIdle(IdleReportSchedule())
    return actions
  }

  private func canRest(head: Position) -> Bool { inFlight.isEmpty && skipOrder == nil && acknowledged >= head }

  private mutating func becomeIdle(_ schedule: IdleReportSchedule) -> [Action] {
    assert(inFlight.isEmpty, "an idle replicator tells the remote that it has every entry")
    stage = .idle(schedule)
    remote.wasIdle = true
    reason = ""
    rewind()
    return [.closeStream(epoch: epoch)]
  }

  private mutating func leaveIdle(_ purpose: ReplicatorStage.Purpose) -> [Action] {
    backoff.reset()
    refusals = 0
    return open(purpose)
  }

  // MARK: - Gaps and skipped entries

  /// The remote has stored the gap records, so the entries after them may be sent.
  public mutating func gapsReported(epoch: UInt64) -> [Action] {
    guard case .open(.reportingGaps, let gapDelivery) = stage, epoch == self.epoch else { return [] }
    stage = .open(.sending, gapDelivery)
    return [.read]
  }

  /// Begins to skip the entries that are owed next. The stream must not be open: a new one finds out which entry is next.
  mutating func beginSkip(_ order: SkipOrder) {
    assert(skipOrder == nil && inFlight.isEmpty, "entries in flight may be stored, and cannot be skipped")
    skipOrder = order
  }

  /// Whether an entry that the remote is owed is skipped, by the current order or an earlier one.
  mutating func skipsByOrder(_ position: Position) -> Bool {
    if remote.gaps.isSkipped(position) { return true }
    let done = acknowledged
    guard skipOrder?.takes(position, done: done) == true, let gap = skipOrder?.gap else { return false }
    remote.gaps.add(gap)
    return true
  }

  /// Ends the order, whether or not it is complete.
  mutating func endSkip() -> [Action] {
    defer { skipOrder = nil }
    return skipOrder?.gap == nil ? [] : reportGaps()
  }

  /// Skips all unread entries up to `last` for the backlog limit. `gap` is nil if the remote is owed none of them.
  mutating func drop(through last: EntryFacts, recording gap: ReplicationGap?) -> [Action] {
    let actions: [Action] = skip(last) ? [.markDelete(acknowledged)] : []
    guard let gap else { return actions }
    remote.gaps.add(gap)
    return actions + reportGaps()
  }

  /// Holds back entries until the remote has stored the gap records. Without an open stream, the next one delivers them.
  private mutating func reportGaps() -> [Action] {
    guard case .open(_, let gapDelivery) = stage else { return [] }
    switch gapDelivery {
    case .unsupported: return [.read]
    case .onOpen: return [.closeStream(epoch: epoch)] + backOff(reason: Reason.reportingGap)
    case .message:
      stage = .open(.reportingGaps, gapDelivery)
      return [.reportGaps(epoch: epoch)]
    }
  }

  // MARK: - Inside

  private var hasStream: Bool { stage.isConnecting || stage.flow != nil }

  private mutating func open(_ purpose: ReplicatorStage.Purpose) -> [Action] {
    epoch += 1
    isCopyDeleted = false
    stage = .connecting(purpose)
    return [.openStream(epoch: epoch)]
  }

  private mutating func backOff(reason: String) -> [Action] {
    stage = .backingOff(stage.purpose ?? .replicate)
    self.reason = reason
    rewind()
    return [.retry(after: backoff.failed(configuration))]
  }

  /// Forgets what is under way: it is read again after the next opening, from where the remote then stands.
  private mutating func rewind() {
    if let first = inFlight.first {
      lag.sawOldest(first.facts.position, bornAtMs: first.bornAtMs)
      resumes += inFlight.count
    }
    inFlight.removeAll()
    inFlightBytes = 0
    lastRead = acknowledged
    isReading = false
  }
}
