import Compaction
import LinkWire
import Access
import EventLoops
import Failover
import PulsarClient
import PulsarWire
import Statistics
import Telemetry
import TopicLog
import Topics
import Transactions
import Transport

/// Forwards one origin's entries of a topic partition to one neighbor, as ``RelayLaneState`` decides. Confined to the topic's
/// loop.
final class RelayLane: OutboundSource, @unchecked Sendable {
  let route: RelayRoute
  private(set) var state: RelayLaneState
  let topic: Topic
  private let configuration: ReplicationConfiguration
  /// Called when the lane has a new offer.
  private let onOffer: () -> Void
  private(set) lazy var throttle: ReplicatorThrottle = ReplicatorThrottle()
  private var stream: OutboundStream?
  private var window: LinkWindow
  private var isReading: Bool = false
  private var isStopped: Bool = false
  /// How far the log was trimmed when the last read began.
  private var trimmedBeforeRead: Position = .earliest
  /// Whether the destination may hold a part of a transaction that this lane has sent.
  private var hasSentParts: Bool = false
  private var isEager: Bool = false
  /// Whether another relay has delivered the origin's entries last.
  private var hasRival: Bool = false
  /// The entries from a barrier on, as far as they were read.
  private var upcoming: [Position] = []
  private var failure: (reason: String, backoff: StreamBackoff, retryAt: NIODeadline)?
  /// Whether the destination's last answer showed less than the origin assumes.
  private var isDisputed: Bool = false
  private var confirmed: (messages: Int64, bytes: Int64) = (0, 0)
  /// The view's size is known only for whole ledgers. What was confirmed since it last changed shows the progress in between.
  private var viewProgress: (backlog: Int64, confirmed: Int64) = (0, 0)

  init(_ state: RelayLaneState, of topic: Topic, configuration: ReplicationConfiguration, onOffer: @escaping () -> Void)
  {
    route = RelayRoute(origin: state.origin, destination: state.destination)
    window = LinkWindow(bounds: configuration.replicator.window)
    (self.state, self.topic, self.configuration, self.onOffer) = (state, topic, configuration, onOffer)
  }

  private var isBackingOff: Bool { failure.map { $0.retryAt > .now() } ?? false }

  /// Only a stream tells that the destination does not support transactions.
  private var transactionRule: TransactionRule {
    TransactionRule(
      peer: stream?.carriesTransactions != false ? .capable : hasSentParts ? .lapsed : .incapable,
      historyThrough: state.permit.history, peerResumes: stream?.carriesResumeRecords != false
    ).following(topic.refillOrder, to: route.destination)
  }

  private func treatment(of entry: TransactionRule.Entry) -> TransactionRule.Treatment {
    let treatment: TransactionRule.Treatment = transactionRule.treatment(of: entry, in: topic)
    guard treatment == .wait, state.permit.restores,
      let disposition = topic.transactions.parts.first(where: { $0.id == entry.id })?.disposition(
        inRefillOf: route.destination, by: topic.localCluster)
    else { return treatment }
    return transactionRule.treatment(of: entry, disposition)
  }

  /// The entry whose transaction the lane waits for.
  private var undecided: TransactionRule.Entry? {
    guard case .undecided(let entry)? = state.halt else { return nil }
    return entry
  }

  /// Whether a refill waits for a living origin to learn what the destination has lost.
  var awaitsRewind: Bool { isDisputed && state.permit.restores && state.permit.isOnlyPath }

  var offer: RelayOffer {
    var offer: RelayOffer = state.offer
    if offer.kind != .nothing, isBackingOff { offer.kind = .busy }
    if offer.kind != .next, upcoming.first == offer.entries.first { offer.entries = upcoming }
    return offer
  }

  // MARK: From the host

  func update(_ permit: RelayPermit, marks: RegionMarks?, now: NIODeadline) {
    state.apply(permit)
    if let marks, let mark = marks.marks[route.origin], mark.epoch >= state.place.generation {
      state.observe(mark.watermark, of: marks.region.incarnation)
    }
    let carrier: String = marks?.marks[route.origin]?.carrier ?? topic.localCluster
    hasRival = carrier != topic.localCluster
    isEager = permit.isOnlyPath && (!hasRival || permit.orderID != 0)
    if let stall = stream?.checkForStall(oldestSentAt: state.oldestSentAt, now: now) { fail(stall) }
    pump()
  }

  /// - Parameter expected: the place's watermark when the request was sent.
  func confirm(_ watermark: Watermark, of incarnation: UInt64, expected: Position) {
    let hasLost: Bool = state.confirm(watermark, of: incarnation, expected: expected)
    isDisputed = hasLost && state.place.delivered.position > watermark.position
    pump()
  }

  /// Closes an idle stream, so that the destination can unload the topic.
  func rest() {
    if state.isCaughtUp { close() }
  }

  func stop() {
    isStopped = true
    close()
  }

  func stop(violating violation: ReplicationAudit.Violation) {
    stop()
    topic.log.fence(
      violating: violation.invariant, "relaying \(route.origin.region) to \(route.destination): \(violation.detail)")
  }

  // MARK: The stream

  func open(_ acceptance: RelayAcceptance, over link: Link, on connection: PulsarConnection) {
    guard !isStopped, let incarnation = connection.peer?.incarnation, state.accept(acceptance) else { return }
    guard !state.isInView || connection.linkCapabilities.contains(.compactedViews) else {
      return fail("region \(route.destination) must be upgraded before it can receive a compacted view")
    }
    stream?.close()
    let stream: OutboundStream = OutboundStream(of: self, origin: route.origin.region, over: link, on: connection)
    self.stream = stream
    viewProgress = (0, 0)
    window = LinkWindow(bounds: configuration.replicator.window)
    window.begin(roundTrip: link.status.pathRoundTrip)
    link.openStream(
      of: topic.name, partitions: 0, onlyExisting: true, isCompacted: topic.compactor.isRequiredOfCopies,
      restoreOrder: TopicRestore(topic).tag, origin: route.origin,
      producerID: stream.producerID,
      epoch: 0, on: connection
    ).whenComplete { [self] result in
      guard self.stream === stream else { return }
      switch result {
      case .failure(PulsarClientError.broker(.producerFenced, _)): close()
      case .failure(let error): fail(ErrorText.describe(error))
      case .success(let stamp):
        let watermark: Watermark = stamp.map(Watermark.init) ?? Watermark()
        stream.opened(at: watermark.position)
        stream.takeTurns(after: stamp)
        state.opened(at: watermark, of: incarnation)
      }
      pump()
    }
  }

  func received(_ receipt: SendReceiptCommand, on stream: OutboundStream) {
    guard self.stream === stream, let watermark = receipt.watermark.map(Watermark.init)?.position,
      let oldest = state.oldestSentAt, let sum = state.stored(through: watermark)
    else { return }
    let now: NIODeadline = .now()
    window.acknowledged(bytes: sum.bytes, sentAt: sum.sentAt, deliveredWhenSent: sum.deliveredWhenSent, now: now)
    stream.confirmed(through: watermark, bytes: sum.bytes, oldestSentAt: oldest, now: now)
    confirmed = (confirmed.messages + Int64(sum.messages), confirmed.bytes + Int64(sum.bytes))
    let inView: Int64 = topic.history.viewBacklog(from: sum.local.successor).bytes
    viewProgress = (
      inView, inView > 0 && inView == viewProgress.backlog ? viewProgress.confirmed + Int64(sum.bytes) : 0
    )
    failure = nil
    pump()
  }

  /// The destination closes the stream when another path takes over, which is not a failure.
  func ended(_ stream: OutboundStream, failure: String?) {
    guard self.stream === stream else { return }
    if let failure { fail(failure) } else { close() }
  }

  private func fail(_ reason: String) {
    close()
    if reason != failure?.reason {
      topic.logger.warning(
        "relay stream failed",
        metadata: ["origin": "\(route.origin.region)", "to": "\(route.destination)", "reason": "\(reason)"])
    }
    var backoff: StreamBackoff = failure?.backoff ?? StreamBackoff()
    let delay: TimeAmount = backoff.failed(configuration.replicator)
    failure = (reason, backoff, .now() + delay)
  }

  private func close() {
    state.close()
    stream.take()?.close()
  }

  // MARK: Reading and sending

  /// Reads on, if there is a reason to and the stream has room.
  func pump() {
    guard !isStopped else { return }
    if let entry = undecided, !treatment(of: entry).waits { state.endWait() }
    if let stream {
      // Once the flow is closed, another path may have delivered the entries that this stream left unconfirmed.
      if state.flow == .open, let violation = stream.violation(movingCursorTo: state.place.scan.read) {
        return stop(violating: violation)
      }
      // Another relay may hold what this one lacks, and the destination prefers an open stream.
      let yields: Bool =
        state.flow == .open && state.oldestSentAt == nil && state.halt ?? .awaitingGrant != .awaitingGrant
        && undecided == nil
      if yields || state.flow == .closed { close() }
      if yields { onOffer() }
    }
    guard !isReading else { return }
    let now: NIODeadline = .now()
    let (local, stamp): (Position, OriginStamp) = topic.end(of: route.origin)
    state.noteView(through: topic.history.viewThrough)
    state.advance(to: RelayLaneState.End(local: local, origin: Watermark(stamp)), now: now)
    if failure != nil, state.isCaughtUp { failure = nil }
    if hasSentParts, state.isCaughtUp, !topic.transactions.hasUndecided { hasSentParts = false }
    if !state.wantsToRead(isEager: isEager, now: now) || isBackingOff || !startRead(through: local) {
      stream?.withdraw()
    }
  }

  /// Returns false if the lane has no use for the link's budget at the moment.
  private func startRead(through end: Position) -> Bool {
    let (history, after): (TopicHistory, Position) = (topic.history, state.lastRead)
    guard let first = history.first(after: after) else {
      state.pass(end)
      return false
    }
    trimmedBeforeRead = topic.log.trimmedThrough
    guard let stream else {
      isReading = true
      history.read(from: first, maxEntries: configuration.maxReadEntries, maxBytes: 256 << 10, readAhead: false) {
        [self] in
        finishRead($0, after: after, on: nil)
      }
      return true
    }
    let room: Int = min(window.size - state.inFlightBytes, 4 << 20)
    switch stream.reserve(from: first, window: room) {
    case .limited: return false
    case .queued: break
    case .granted(let size):
      isReading = true
      stream.read(from: first, size) { [self] in finishRead($0, after: after, on: stream) }
    }
    return true
  }

  private func finishRead(_ result: Result<LogEntries, TopicLogError>, after: Position, on stream: OutboundStream?) {
    isReading = false
    guard !isStopped else { return }
    if self.stream === stream, state.lastRead == after {
      do { try take(result.get(), on: stream) } catch {
        // The entries before the one that failed are confirmed first.
        stream?.flush(now: .now())
        fail(ErrorText.describe(error))
      }
    }
    if self.stream === stream { stream?.flush(now: .now()) }
    pump()
  }

  private func take(_ entries: LogEntries, on stream: OutboundStream?) throws {
    guard stream?.admits(entries) != false else { return }
    if let stream, !entries.isEmpty, topic.log.mayHaveCompactedBatches(from: entries.label(at: 0).position),
      !stream.connection.linkCapabilities.contains(.compactedViews)
    {
      return fail("region \(route.destination) must be upgraded before it can receive a compacted view")
    }
    if entries.isEmpty { state.passView() }
    let now: NIODeadline = .now()
    for index in entries.indices {
      let proceeds: Bool = try entries.withBytes(at: index) {
        try take($0, at: index, of: entries, on: stream, now: now)
      }
      guard proceeds else { return }
    }
  }

  /// Returns false if the lane stops at this entry. Only an unusual entry, or the first of a frame, is fully decoded.
  private func take(
    _ bytes: UnsafeRawBufferPointer, at index: Int, of entries: LogEntries, on stream: OutboundStream?, now: NIODeadline
  ) throws -> Bool {
    func header() throws -> EntryHeader { try EntryHeader.parse(entries[index].payload) }
    let (position, summary): (Position, EntrySummary?) = (entries.label(at: index).position, EntrySummary(bytes))
    guard summary?.hasOrigin != false,
      var stamp = try summary?.origin(in: bytes) ?? header().brokerEntryMetadata?.origin, isOfRoute(stamp)
    else {
      state.pass(position)
      return true
    }
    let entry: OrdinaryEntry? = summary.flatMap { OrdinaryEntry(bytes, $0) }
    var regions: [String]?
    var transaction: (entry: TransactionRule.Entry, treatment: TransactionRule.Treatment)?
    if entry == nil {
      let header: EntryHeader = try header()
      let metadata: MessageMetadataView = try MessageMetadataView(header.metadata)
      regions = metadata.replicateTo
      if let part = TransactionRule.Entry(
        header, metadata, at: Watermark(stamp).position, isInView: position <= trimmedBeforeRead)
      {
        // The topic forgets that a transaction was aborted once its entries are trimmed.
        guard part.isInView || position > topic.log.trimmedThrough else { return false }
        transaction = (part, treatment(of: part))
      }
    }
    switch state.judge(stamp, replicateTo: regions, at: position, transaction: transaction) {
    case .passed: return true
    case .halted:
      upcoming = state.permit.passage == .none ? [] : try addressed(among: entries, from: position)
      // While another source of a refill is sending, the regular exchanges carry the offer.
      if stream == nil, !isDisputed, !state.offer.entries.isEmpty, !(isEager && hasRival) { onOffer() }
      return false
    case .send(let previous, let missing):
      (stamp.previousLedgerID, stamp.previousEntryID) = (previous.ledgerID, previous.entryID)
      // An empty region means the stream's origin.
      (stamp.region, stamp.incarnation, stamp.hasChain, stamp.missing) = ("", 0, true, missing)
      guard let stream else { return false }
      guard let entry, stream.canExtendRun(with: entry, stamped: stamp) else {
        let header: EntryHeader = try header()
        let id: TransactionID? = transaction?.treatment == .sendWithID ? transaction?.entry.id : nil
        return try send(stamp, header, MessageMetadataView(header.metadata), at: position, in: id, on: stream, now: now)
      }
      let sent: OutboundEntry = noteSent(stamp, at: position, bytes: entry.size, messages: entry.messages, now: now)
      return stream.extendRun(with: entry, stamped: stamp, as: sent)
    }
  }

  private func noteSent(_ stamp: OriginStamp, at local: Position, bytes: Int, messages: Int, now: NIODeadline)
    -> OutboundEntry
  {
    let entry: Watermark = Watermark(stamp)
    state.sent(entry, at: local, bytes: bytes, messages: messages, deliveredBytes: window.deliveredBytes, now: now)
    let isPermitted: Bool = !state.permit.isDenied && state.permit.covers(entry.position, sentUnder: stamp.grantEpoch)
    return OutboundEntry(
      position: entry.position, relayedFrom: local, messages: messages, bytes: bytes, isPermitted: isPermitted)
  }

  private func isOfRoute(_ stamp: OriginStamp) -> Bool {
    stamp.incarnation == route.origin.incarnation && stamp.region == route.origin.region
  }

  private func addressed(among entries: LogEntries, from first: Position) throws -> [Position] {
    try entries.filter { $0.position >= first }.prefix(RelayOffer.maximumEntries).compactMap { entry in
      let header: EntryHeader = try EntryHeader.parse(entry.payload)
      guard let stamp = header.brokerEntryMetadata?.origin, isOfRoute(stamp),
        state.isAddressed(try MessageMetadataView(header.metadata).replicateTo)
      else { return nil }
      return Watermark(stamp).position
    }
  }

  /// Returns false if the entry was not sent, usually because it waits for its schema.
  private func send(
    _ stamp: OriginStamp, _ header: EntryHeader, _ metadata: MessageMetadataView, at local: Position,
    in transaction: TransactionID?, on stream: OutboundStream, now: NIODeadline
  ) throws -> Bool {
    let parts: MetadataRewriter.Parts?
    do { parts = try stream.prepare(header, metadata, at: Watermark(stamp).position) } catch {
      throw LinkError("entry \(Watermark(stamp).position) cannot be sent: \(error)")
    }
    guard let parts else { return false }
    let bytes: Int = header.entry.readableBytes - header.producerBytesOffset
    let messages: Int = metadata.facts.messageCount(inBytes: bytes)
    let sent: OutboundEntry = noteSent(stamp, at: local, bytes: bytes, messages: messages, now: now)
    if transaction != nil { hasSentParts = true }
    return stream.write(parts, metadata, stamped: stamp, as: sent, in: transaction)
  }

  // MARK: Reports

  /// The bandwidth limit that the lane waits for, if any.
  var bandwidthLimit: RegionMarks.Problem? {
    guard let reason = stream?.bandwidthLimit, !state.isCaughtUp else { return nil }
    return RegionMarks.Problem(origin: route.origin.region, destination: route.destination, reason: reason)
  }

  var backlogBytes: Int64 {
    let history: TopicHistory = topic.history
    guard let first = history.first(after: state.place.scan.read) else { return 0 }
    let isCurrent: Bool = stream != nil && history.viewBacklog(from: first).bytes == viewProgress.backlog
    return history.sizeInBytes(from: first) - (isCurrent ? min(viewProgress.confirmed, viewProgress.backlog) : 0)
  }

  /// - Parameters:
  ///   - unreachable: why the destination does not answer.
  ///   - isChecked: whether the destination has confirmed what the lane assumes.
  func stats(unreachable: String?, isChecked: Bool) -> RelayStats {
    var stats: RelayStats = RelayStats(
      origin: route.origin.region, to: route.destination, state: .caughtUp, msgOutCount: confirmed.messages,
      bytesOutCount: confirmed.bytes)
    guard !state.isCaughtUp || !isChecked || awaitsRewind else { return stats }
    let persistent: String? = failure.flatMap {
      $0.backoff.failures >= configuration.failuresUntilBlocked ? $0.reason : nil
    }
    let obstacle: String? = unreachable ?? persistent ?? haltReason
    stats.state = obstacle != nil ? .blocked : state.flow == .open ? .sending : .standby
    let delay: String? = undecided?.id.holdReason ?? stream?.turn?.obstacle ?? stream?.bandwidthLimit
    (stats.reason, stats.backlogBytes) = (obstacle ?? failure?.reason ?? delay ?? "", backlogBytes)
    return stats
  }

  /// Nil if the lane has nothing to send, or cannot go on without the origin, which answers for itself.
  func holding(_ stats: RelayStats) -> OwedEntries.Holding? {
    switch state.halt {
    case .denied, .diverged, .awaitingGrant, .awaitingOrigin, .barrier(_, .nothing): return nil
    case .paused where state.permit.pausedBy != topic.localCluster: return nil
    case .paused, .barrier, .offering, .undecided, nil:
      guard stats.state != .caughtUp, !isDisputed else { return nil }
      return OwedEntries.Holding(
        .init(route.origin), last: Watermark(topic.end(of: route.origin).stamp).position,
        stats.state == .blocked ? .stalled : .sending)
    }
  }

  private var haltReason: String? {
    let (origin, to, here): (String, String, String) = (route.origin.region, route.destination, topic.localCluster)
    let refill: String = "`meridian replication refill \(topic.name.namespace) --region \(to)`"
    switch isDisputed ? .awaitingOrigin : state.halt {
    case .barrier(let next, .nothing):
      return "\(to) may be owed messages of \(origin) before \(next) that \(here) does not hold; if no other region "
        + "can send them, run \(refill)"
    case .awaitingGrant: return "waiting for \(origin) to permit the relaying of its messages"
    case .awaitingOrigin:
      return
        "\(to) has lost messages, and \(origin) has not answered since; if it is lost, run \(refill) with `--lost \(origin)`"
    case .diverged: return "\(here) and \(to) hold different messages of \(origin), which was restored from a backup"
    case .paused: return "replication to \(to) is paused in \(state.permit.pausedBy ?? here)"
    case .denied: return "the residency rules or allowed clusters in \(here) exclude \(to)"
    case .undecided(let entry) where treatment(of: entry) == .waitForPeer:
      return entry.id.lapseReason(in: to)
    case .barrier, .offering, .undecided, nil: return nil
    }
  }
}
