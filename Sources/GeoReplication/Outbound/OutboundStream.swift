import Compaction
import Access
import Bytes
import EventLoops
import Failover
import PulsarClient
import PulsarWire
import TopicLog
import Topics

/// Sends one origin's entries of a topic partition over a link, for direct and relayed replication. It applies the throttles,
/// registers schemas, detects stalls, and audits every entry. An ``OutboundSource`` chooses the entries.
///
/// It is one producer on one connection, and ends once. Confined to the topic's loop, which is the connection's.
///
/// Before each read it checks, in this order, the socket, `replicatorDispatchRate`, the refill rate, its window, the
/// bandwidth limits and the link's budget.
final class OutboundStream: ConnectionProducer, @unchecked Sendable {
  /// How the remote acknowledges.
  enum Mode: Sendable {
    /// Watermarks of a Meridian region.
    case watermark
    /// Receipts that carry the position in the source.
    case position
    /// Receipts in order.
    case ordered
  }

  /// The size of a read that all throttles allow.
  struct Reservation {
    fileprivate let entries: Int
    fileprivate let bytes: Int

  }

  enum Turn {
    case granted(Reservation)
    /// The stream waits for the link's budget, and must not withdraw.
    case queued
    case limited(ReplicatorFigures.Limiter)
  }

  /// Its number among the streams of a replicator; 0 for a relay.
  let epoch: UInt64
  let openedAtMs: Int64 = WallClock.nowMs()
  let mode: Mode
  /// The election term that the remote last said it has promised. Nil if it has no elections, or has not answered.
  private(set) var promised: Int64?
  /// What the remote said when it accepted the stream.
  private(set) var vouch: Vouch = .withheld
  /// Whether the remote accepts entries with the IDs of their transactions.
  let carriesTransactions: Bool
  let carriesResumeRecords: Bool
  private let hasElections: Bool
  private weak var source: (any OutboundSource)?
  private let resume: @Sendable () -> Void
  private let topic: Topic
  private let link: Link
  private let writer: LinkStreamWriter
  private let share: BudgetShare
  private var throttle: ReplicatorThrottle?
  private var refillThrottle: RefillThrottle = RefillThrottle()

  private(set) var stall: StallWatch = StallWatch()
  private var audit: ReplicationAudit = ReplicationAudit()
  /// The last failover epoch whose entries the destination accepts now.
  private var admittedEpoch: Int = .max
  /// Nil if the destination does not support epoch starts.
  private var sentStarts: SentEpochStarts?
  /// The series in which the destination knows this region to be marked.
  private var markedSeries: Int64?
  /// Present while the next entry is of a later epoch, or follows a new epoch start or mark.
  private(set) var turn: StreamTurn?
  /// What the remote calls the versions of the topic's schemas.
  private var schemaVersions: [ByteBuffer: ByteBuffer] = [:]
  /// Written, and not yet charged to the throttles.
  private var batch: (messages: Int, bytes: Int) = (0, 0)

  init(
    of source: any OutboundSource, origin: String, over link: Link, on connection: PulsarConnection, epoch: UInt64 = 0
  ) {
    self.source = source
    (self.link, self.epoch, topic) = (link, epoch, source.topic)

    resume = { [weak source] in source?.pump() }
    writer = LinkStreamWriter(on: connection, of: link, in: topic.name.namespace, from: origin)
    share = link.budget.addStream(on: connection, in: topic.name.namespace, onTurn: resume)
    if connection.peer != nil {
      mode = .watermark
    } else {
      mode = connection.server.featureFlags.supportsReplDedupByLidAndEid ? .position : .ordered
    }
    hasElections = connection.linkCapabilities.supports(.election)
    carriesTransactions = connection.linkCapabilities.contains(.transactions)
    carriesResumeRecords = connection.linkCapabilities.contains(.resumedTransactions)
    writer.onRoom = resume
    connection.register(self, id: writer.producerID)
  }

  var connection: PulsarConnection { writer.connection }
  var producerID: UInt64 { writer.producerID }
  /// Describes the bandwidth limit that the stream waits for, if any.
  var bandwidthLimit: String? { writer.pacer?.reason }
  var isBandwidthLimited: Bool { writer.pacer?.isThrottled == true }
  /// The oldest entry of the local log that was sent and has no receipt.
  var firstUnconfirmed: Position? { audit.firstUnconfirmed }

  var gapDelivery: ReplicatorStage.GapDelivery {
    guard mode == .watermark else { return .unsupported }
    return connection.linkCapabilities.supports(.gaps) ? .message : .onOpen
  }

  /// The remote has accepted the stream, and has the origin's entries up to `watermark`.
  func opened(at watermark: Position?) { audit.opened(watermark: watermark) }

  /// A broker of an earlier release reports no term, although the other brokers of its region may have voted.
  func notePromise(_ term: Int64) { if hasElections { promised = term } }

  func noteAnswer(promised term: Int64, _ vouch: Vouch) {
    notePromise(term)
    if carriesTransactions { self.vouch = vouch }
  }

  /// - Parameter isComplete: tells a Meridian region that it has every entry of this region.
  func close(isComplete: Bool = false) {
    turn.take()?.cancel()
    chargeRates()

    share.close()
    writer.close(isComplete: isComplete)
  }

  // MARK: Taking turns

  /// - Parameter resume: the destination's answer to the opening; nil if it has no entry of the origin.
  func takeTurns(after resume: OriginStamp?) {
    guard connection.linkCapabilities.supports(.orderTurn) else { return }
    // A refill also orders the incarnations of a region within epoch 0.
    let isRefill: Bool = topic.refillOrder.map { $0.purpose == .refill && $0.region == link.remote } ?? false
    admittedEpoch = resume.map { Int($0.publishEpoch) } ?? (isRefill ? -1 : 0)
    guard connection.linkCapabilities.contains(.epochStarts) else { return }
    sentStarts = SentEpochStarts(
      watermark: resume.map { Position(ledgerID: $0.ledgerID, entryID: $0.entryID) } ?? .earliest)
  }

  private var owesMark: Bool { topic.marks.notice.map { $0.series != markedSeries && sentStarts != nil } ?? false }

  /// Asks for a turn if the entry needs one.
  private func awaitsTurn(before entry: BrokerEntryMetadataView, at position: Position) -> Bool {
    func findStart() -> EpochStart? {
      let origin: OriginKey = OriginKey(
        region: entry.origin?.region ?? link.region, incarnation: entry.origin?.incarnation ?? link.incarnation)
      return topic.epochStarts.last(of: origin, atOrBefore: position)
    }
    let epoch: Int = entry.publishEpoch
    guard epoch > admittedEpoch || owesMark || sentStarts?.isDue(before: position, in: epoch, find: findStart) == true
    else {
      return false
    }
    turn =
      turn ?? StreamTurn(of: self, before: entry, start: sentStarts == nil ? nil : findStart(), in: topic, over: link)
    return true
  }

  func turnGranted(epoch: Int, start: EpochStart?, markedSeries: Int64?) {
    self.markedSeries = markedSeries
    (admittedEpoch, turn) = (max(admittedEpoch, epoch), nil)
    if let start { sentStarts?.delivered(start) }
    resume()
  }

  func turnFailed(_ reason: String) { end(failure: "failed to ask which messages come first: \(reason)") }

  // MARK: Reading

  /// Asks every throttle for a read from `first`. One that refuses calls the source's `pump()` when it has room.
  ///
  /// - Parameters:
  ///   - window: the free bytes in the source's window.
  ///   - unsentBytes: the part of the backlog that needs bandwidth; nil if unknown.
  func reserve(from first: Position, window: Int, unsentBytes: @autoclosure () -> Int? = nil) -> Turn {
    guard !stall.awaitsSchema, writer.hasRoom() || link.budget.keepsQueueShort else { return .limited(.connection) }
    guard turn == nil else { return .limited(.connection) }
    if throttle == nil, ReplicatorThrottle.isNeeded(under: topic.policies) { throttle = source?.throttle }
    let most: Int = link.configuration.maxReadEntries
    let entries: Int = throttle?.entries(atMost: most, of: topic.policies, on: topic.eventLoop, resume: resume) ?? most
    guard entries > 0 else { return .limited(.dispatchRate) }
    guard let paced = refillThrottle.reserve(for: topic, on: link, resume: resume) else { return .limited(.refillRate) }
    guard window > 0 else { return .limited(.window) }
    let backlog: Int = Int(topic.history.sizeInBytes(from: first))

    guard let allowed = writer.allowance(backlog: unsentBytes() ?? backlog) else { return .limited(.window) }
    guard let reserved = share.reserve(backlog: backlog, weight: topic.policies.replicationWeight) else {
      return .queued
    }
    let bytes: Int = min(min(window, paced), min(allowed, reserved))
    return .granted(Reservation(entries: entries, bytes: bytes))
  }

  /// The source has no use for the link's budget at the moment.
  func withdraw() { share.withdraw() }

  /// If the stream compresses, the read is limited to one loop turn's work, and completes in a turn that has capacity for it.
  func read(
    from first: Position, _ size: Reservation, completion: @escaping (Result<LogEntries, TopicLogError>) -> Void
  ) {
    // Entries that are read ahead would leave the cache before a waiting stream's next turn.
    let readAhead: Bool = size.entries > 1 && !share.hasWaited && writer.pacer?.hasWaited != true
    guard let compression = writer.compression, let limit = compression.readLimit else {
      return topic.history.read(
        from: first, maxEntries: size.entries, maxBytes: size.bytes, readAhead: readAhead, completion: completion)
    }
    let pacer: CompressionPacer = compression.pacer
    topic.history.read(from: first, maxEntries: size.entries, maxBytes: min(size.bytes, limit), readAhead: readAhead) {
      result in
      // The small reads of topics that are caught up do not wait for backlogs.
      guard case .success(let entries) = result, entries.byteCount > limit / 16 else { return completion(result) }
      pacer.run { completion(result) }
    }
  }

  /// Whether the result of a read fits the budget. If not, it has to be read again.
  func admits(_ entries: LogEntries) -> Bool {
    share.admits(entries: entries.count, bytes: entries.byteCount)
  }

  // MARK: Writing

  /// Rewrites an entry for the remote; nil if it must wait for its turn or its schema. Throws if it cannot be sent.
  /// - Parameter position: in the origin's log.
  func prepare(
    _ header: EntryHeader, _ metadata: MessageMetadataView, at position: Position, property: (String, String)? = nil
  ) throws
    -> MetadataRewriter.Parts?
  {
    if header.brokerEntryMetadata?.publishEpoch ?? 0 > min(0, admittedEpoch) || owesMark,
      let entry = header.brokerEntryMetadata,
      awaitsTurn(before: entry, at: position)
    {
      return nil
    }
    var schemaVersion: ByteBuffer?
    if let version = metadata.schemaVersion, version.readableBytes > 0 {
      guard let mapped = schemaVersions[version] else {
        registerSchema(version)
        return nil
      }
      schemaVersion = mapped
      writer.map(schemaVersion: version, to: mapped)
    }
    return try writer.prepare(header, schemaVersion: schemaVersion, property: property)
  }

  /// Adds a prepared entry to the batch. Returns false if the audit has stopped the source instead.
  func write(
    _ parts: MetadataRewriter.Parts, _ metadata: MessageMetadataView, stamped stamp: OriginStamp?,
    as sent: OutboundEntry, in transaction: TransactionID? = nil
  ) -> Bool {
    guard transaction == nil || carriesTransactions else {
      source?.stop(
        violating: ReplicationAudit.Violation(
          invariant: .permittedRegion,
          detail: "entry \(sent.position) of a transaction was about to be sent to a region that would show it at once")
      )
      return false
    }
    guard account(for: sent) else { return false }
    writer.write(
      parts, sequenceID: metadata.sequenceID, messages: sent.messages, isChunk: metadata.isChunk,
      isOpaque: metadata.facts.isOpaque, origin: stamp, transaction: transaction)
    return true
  }

  /// Whether the entry can join the last frame without being prepared.
  func canExtendRun(with entry: OrdinaryEntry, stamped stamp: OriginStamp) -> Bool {
    writer.canExtendRun(with: entry, stamped: stamp)
  }

  /// Returns false if the audit has stopped the source instead.
  func extendRun(with entry: OrdinaryEntry, stamped stamp: OriginStamp, as sent: OutboundEntry) -> Bool {
    guard account(for: sent) else { return false }
    writer.extendRun(with: entry, stamped: stamp)
    return true
  }

  /// Sends a marker of Apache Pulsar's replicated subscriptions.
  func write(marker: ByteBuffer) { writer.write(marker: marker) }

  /// Sends the batch, and releases the rest of the reservation.
  func flush(now: NIODeadline) {
    share.sent(batch.bytes, now: now)
    if batch.bytes > 0 { topic.log.storage?.queue.noteOutgoingReplication(now: now) }
    chargeRates()
    writer.flush()
  }

  @inline(__always)
  private func account(for entry: OutboundEntry) -> Bool {
    if let violation = audit.sending(entry.position, relayedFrom: entry.relayedFrom, isPermitted: entry.isPermitted) {
      source?.stop(violating: violation)
      return false
    }
    batch = (batch.messages + entry.messages, batch.bytes + entry.bytes)
    return true
  }

  private func chargeRates() {
    throttle?.sent(messages: batch.messages, bytes: batch.bytes)
    refillThrottle.sent(batch.bytes, of: topic, on: link)
    batch = (0, 0)
  }

  private func registerSchema(_ version: ByteBuffer) {
    setAwaitsSchema(true)
    link.registerSchema(version, of: topic, on: connection).whenComplete { [self] result in
      guard !writer.isClosed else { return }
      do { schemaVersions[version] = try result.get() } catch { return end(failure: "\(error)") }
      setAwaitsSchema(false)
      resume()
    }
  }

  private func setAwaitsSchema(_ isWaiting: Bool) {
    stall.setAwaitsSchema(isWaiting, now: .now())
    source?.schemaWaitChanged(isWaiting: isWaiting)
  }

  // MARK: Progress

  /// A receipt has confirmed `bytes` more, up to the origin's entry `watermark`.
  func confirmed(through watermark: Position, bytes: Int, oldestSentAt: NIODeadline?, now: NIODeadline) {
    audit.confirmed(through: watermark)
    guard let oldestSentAt, bytes > 0 else { return }
    stall.progressed(now: now)
    share.acknowledged(bytes, sentAt: oldestSentAt, now: now)
  }

  /// Checks that the source may release the local log up to `position`.
  func violation(movingCursorTo position: Position) -> ReplicationAudit.Violation? { audit.movingCursor(to: position) }

  /// The reason to give the stream up if it has stalled. To be called every second or so.
  func checkForStall(oldestSentAt: NIODeadline?, now: NIODeadline) -> String? {
    let queued: NIODeadline? = share.review(
      oldestSentAt: oldestSentAt, connectionProgress: connection.lastProgress, now: now)
    return stall.check(
      oldestSentAt: oldestSentAt, queueProgress: queued, timeout: link.configuration.replicator.stallTimeout, now: now)
  }

  // MARK: From the connection

  func received(receipt: SendReceiptCommand) {
    if !writer.isClosed { source?.received(receipt, on: self) }
  }

  func received(error: ProtoCommandSendError) { end(failure: "the remote region rejected an entry: \(error.message)") }

  func closedByBroker(_ command: ProtoCommandCloseProducer) { end(failure: nil) }

  func connectionClosed(_ error: PulsarClientError) { end(failure: "\(error)") }

  private func end(failure: String?) {
    guard !writer.isClosed else { return }
    close()
    source?.ended(self, failure: failure)
  }
}

/// What the audit and the throttles need to know about an entry.
struct OutboundEntry {
  /// In the origin's log.
  var position: Position
  /// In the local log, if this region is a relay.
  var relayedFrom: Position?
  var messages: Int
  var bytes: Int
  /// Whether the entry was published in this region, or a relay permit covers it.
  var isPermitted: Bool
}
