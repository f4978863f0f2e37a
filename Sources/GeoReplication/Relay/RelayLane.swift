import Access
import Bytes
import EventLoops
import PulsarClient
import PulsarWire
import Statistics
import Telemetry
import TopicLog
import Topics
import Transport

/// Forwards one origin's entries of a topic partition to one neighbor, as ``RelayLaneState`` decides. Confined to the topic's
/// loop.
final class RelayLane: @unchecked Sendable {
  let route: RelayRoute
  private(set) var state: RelayLaneState
  let topic: Topic
  private let configuration: ReplicationConfiguration
  /// Called when the lane has a new offer.
  private let onOffer: () -> Void
  private let throttle: ReplicatorThrottle = ReplicatorThrottle()
  private var refillThrottle: RefillThrottle = RefillThrottle()
  private var stream: RelayStream?
  private var isReading: Bool = false
  private var isStopped: Bool = false
  private var isEager: Bool = false
  /// Whether another relay has delivered the origin's entries last.
  private var hasRival: Bool = false
  /// The entries from a barrier on, as far as they were read.
  private var upcoming: [Position] = []
  private var failure: (reason: String, count: Int, retryAt: NIODeadline)?
  /// Whether the destination's last answer showed less than the origin assumes.
  private var isDisputed: Bool = false
  private var confirmed: (messages: Int64, bytes: Int64) = (0, 0)

  init(_ state: RelayLaneState, of topic: Topic, configuration: ReplicationConfiguration, onOffer: @escaping () -> Void)
  {
    route = RelayRoute(origin: state.origin, destination: state.destination)
    (self.state, self.topic, self.configuration, self.onOffer) = (state, topic, configuration, onOffer)
  }

  private var isBackingOff: Bool { failure.map { $0.retryAt > .now() } ?? false }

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
    if let stream, stream.isStalled(oldestSentAt: state.oldestSentAt, now: now) {
      fail("no progress with entries in flight")
    }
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

  // MARK: The stream

  func open(_ acceptance: RelayAcceptance, over link: Link, on connection: PulsarConnection) {
    guard !isStopped, let incarnation = connection.peer?.incarnation, state.accept(acceptance) else { return }
    stream?.close()
    let stream: RelayStream = RelayStream(of: self, over: link, on: connection)
    self.stream = stream
    link.openStream(
      of: topic.name, partitions: 0, onlyExisting: true, origin: route.origin, producerID: stream.writer.producerID,
      epoch: 0, on: connection
    ).whenComplete { [self] result in
      guard self.stream === stream else { return }
      switch result {
      case .failure(PulsarClientError.broker(.producerFenced, _)): close()
      case .failure(let error): fail(ErrorText.describe(error))
      case .success(let stamp): state.opened(at: stamp.map(Watermark.init) ?? Watermark(), of: incarnation)
      }
      pump()
    }
  }

  func stored(through watermark: Position, on stream: RelayStream) {
    guard self.stream === stream, let oldest = state.oldestSentAt, let sum = state.stored(through: watermark) else {
      return
    }
    stream.acknowledged(sum, oldestSentAt: oldest, now: .now())
    confirmed = (confirmed.messages + Int64(sum.messages), confirmed.bytes + Int64(sum.bytes))
    failure = nil
    pump()
  }

  func ended(_ stream: RelayStream, failure: String?) {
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
    let count: Int = min(20, failure?.count ?? 0)
    let pause: TimeAmount = .nanoseconds(configuration.replicator.backoffInitial.nanoseconds << count)
    failure = (reason, count + 1, .now() + min(pause, configuration.replicator.backoffMaximum))
  }

  private func close() {
    state.close()
    stream.take()?.close()
  }

  // MARK: Reading and sending

  /// Reads on, if there is a reason to and the stream has room.
  func pump() {
    guard !isStopped else { return }
    if stream != nil {
      // Another relay may hold what this one lacks, and the destination prefers an open stream.
      let yields: Bool =
        state.flow == .open && state.oldestSentAt == nil && state.halt ?? .awaitingGrant != .awaitingGrant
      if yields || state.flow == .closed { close() }
      if yields { onOffer() }
    }
    guard !isReading else { return }
    let now: NIODeadline = .now()
    let (local, stamp): (Position, OriginStamp) = topic.end(of: route.origin)
    state.advance(to: RelayLaneState.End(local: local, origin: Watermark(stamp)), now: now)
    if failure != nil, state.isCaughtUp { failure = nil }
    if !state.wantsToRead(isEager: isEager, now: now) || isBackingOff || !startRead(through: local) {
      stream?.share.withdraw()
    }
  }

  /// Returns false if the lane has no use for the link's budget at the moment.
  private func startRead(through end: Position) -> Bool {
    let (log, after, stream): (TopicLog, Position, RelayStream?) = (topic.log, state.lastRead, stream)
    guard let first = log.firstPosition(atOrAfter: log.position(after: after)) else {
      state.pass(end)
      return false
    }
    var (entries, bytes): (Int, Int) = (configuration.maxReadEntries, 256 << 10)
    if let stream {
      let room: Int = stream.window.size - state.inFlightBytes
      let resume: @Sendable () -> Void = { [weak self] in self?.pump() }
      guard room > 0, !stream.awaitsSchema, stream.writer.hasRoom() || stream.link.budget.keepsQueueShort else {
        return false
      }
      entries = throttle.entries(atMost: entries, of: topic.policies, on: topic.eventLoop, resume: resume)
      guard entries > 0, let paced = refillThrottle.reserve(for: topic, on: stream.link, resume: resume) else {
        return false
      }
      guard let allowed = stream.writer.allowance(backlog: Int(log.sizeInBytes(from: first))) else { return false }
      guard
        let reserved = stream.share.reserve(
          backlog: Int(log.sizeInBytes(from: first)), weight: topic.policies.replicationWeight)
      else { return true }
      bytes = min(room, paced, allowed, reserved, 4 << 20)
    }
    isReading = true
    log.read(
      for: stream?.writer, from: first, maxEntries: entries, maxBytes: bytes,
      readAhead: stream?.share.hasWaited == false && stream?.writer.pacer?.hasWaited != true
    ) {
      [self] result in
      isReading = false
      guard !isStopped else { return }
      let before: Int = state.inFlightBytes
      if self.stream === stream, state.lastRead == after {
        do { try take(result.get(), on: stream) } catch { fail(ErrorText.describe(error)) }
      }
      if let stream, self.stream === stream {
        stream.share.sent(state.inFlightBytes - before, now: .now())
        refillThrottle.sent(state.inFlightBytes - before, of: topic, on: stream.link)
        stream.writer.flush()
      }
      pump()
    }
    return true
  }

  private func take(_ entries: LogEntries, on stream: RelayStream?) throws {
    guard stream?.share.admits(entries: entries.count, bytes: entries.byteCount) != false else { return }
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
    _ bytes: UnsafeRawBufferPointer, at index: Int, of entries: LogEntries, on stream: RelayStream?, now: NIODeadline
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
    let regions: [String]? = entry == nil ? try MessageMetadataView(header().metadata).replicateTo : nil
    switch state.judge(stamp, replicateTo: regions, at: position) {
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
      guard let entry, stream.writer.canExtendRun(with: entry, stamped: stamp) else {
        let header: EntryHeader = try header()
        return try send(stamp, header, MessageMetadataView(header.metadata), at: position, on: stream, now: now)
      }
      noteSent(stamp, at: position, bytes: entry.size, messages: entry.messages, on: stream, now: now)
      stream.writer.extendRun(with: entry, stamped: stamp)
      return true
    }
  }

  private func noteSent(
    _ stamp: OriginStamp, at local: Position, bytes: Int, messages: Int, on stream: RelayStream, now: NIODeadline
  ) {
    state.sent(
      Watermark(stamp), at: local, bytes: bytes, messages: messages, deliveredBytes: stream.window.deliveredBytes,
      now: now)
    throttle.sent(messages: messages, bytes: bytes)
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

  /// Returns false if the entry has to wait for its schema.
  private func send(
    _ stamp: OriginStamp, _ header: EntryHeader, _ metadata: MessageMetadataView, at local: Position,
    on stream: RelayStream, now: NIODeadline
  ) throws -> Bool {
    var schemaVersion: ByteBuffer?
    if let version = metadata.schemaVersion, version.readableBytes > 0 {
      schemaVersion = stream.schemaVersions[version]
      guard let schemaVersion else {
        registerSchema(version, on: stream)
        return false
      }
      stream.writer.map(schemaVersion: version, to: schemaVersion)
    }
    let parts: MetadataRewriter.Parts
    do { parts = try stream.writer.prepare(header, schemaVersion: schemaVersion) } catch {
      // The entries before it are confirmed first.
      stream.writer.flush()
      throw LinkError("entry \(Watermark(stamp).position) cannot be sent: \(error)")
    }
    let bytes: Int = header.entry.readableBytes - header.producerBytesOffset
    let messages: Int = metadata.facts.messageCount(inBytes: bytes)
    noteSent(stamp, at: local, bytes: bytes, messages: messages, on: stream, now: now)
    stream.writer.write(
      parts, sequenceID: metadata.sequenceID, messages: messages, isChunk: metadata.isChunk,
      isOpaque: metadata.facts.isOpaque, origin: stamp)
    return true
  }

  private func registerSchema(_ version: ByteBuffer, on stream: RelayStream) {
    stream.awaitsSchema = true
    stream.link.registerSchema(version, of: topic, on: stream.writer.connection).whenComplete { [self] result in
      guard self.stream === stream else { return }
      stream.awaitsSchema = false
      do { stream.schemaVersions[version] = try result.get() } catch { fail("\(error)") }
      pump()
    }
  }

  // MARK: Reports

  /// The bandwidth limit that the lane waits for, if any.
  var bandwidthLimit: RegionMarks.Problem? {
    guard let reason = stream?.writer.pacer?.reason, !state.isCaughtUp else { return nil }
    return RegionMarks.Problem(origin: route.origin.region, destination: route.destination, reason: reason)
  }

  var backlogBytes: Int64 {
    let log: TopicLog = topic.log
    return log.firstPosition(atOrAfter: log.position(after: state.place.scan.read)).map(log.sizeInBytes) ?? 0
  }

  /// - Parameters:
  ///   - unreachable: why the destination does not answer.
  ///   - isChecked: whether the destination has confirmed what the lane assumes.
  func stats(unreachable: String?, isChecked: Bool) -> RelayStats {
    var stats: RelayStats = RelayStats(
      origin: route.origin.region, to: route.destination, state: .caughtUp, msgOutCount: confirmed.messages,
      bytesOutCount: confirmed.bytes)
    guard !state.isCaughtUp || !isChecked || awaitsRewind else { return stats }
    let persistent: String? = failure.flatMap { $0.count >= configuration.failuresUntilBlocked ? $0.reason : nil }
    let obstacle: String? = unreachable ?? persistent ?? haltReason
    stats.state = obstacle != nil ? .blocked : state.flow == .open ? .sending : .standby
    (stats.reason, stats.backlogBytes) = (
      obstacle ?? failure?.reason ?? stream?.writer.pacer?.reason ?? "", backlogBytes
    )
    return stats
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
    case .barrier, .offering, nil: return nil
    }
  }
}
