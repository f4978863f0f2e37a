import Topics
import Statistics
import Catalog
import Bytes
import EventLoops
import PulsarClient
import PulsarWire
import Telemetry
import Transport

/// Sends what is published to a topic that stores nothing to one remote region. Nothing is sent twice, and nothing waits for a
/// link that is down.
///
/// Confined to `eventLoop`, the topic's. The stream is opened for the first message and closed when none has come for a while,
/// so that a topic which nobody uses can end on both sides.
final class NonPersistentReplicator: MessageForwarder, ConnectionProducer, @unchecked Sendable {
  private enum Stream {
    case closed(until: NIODeadline)
    case opening(attempt: UInt64)
    case open(LinkStreamWriter, sinceMs: Int64)
  }

  private static let idleLimit = TimeAmount.seconds(30)
  private static let retryPause = TimeAmount.seconds(1)

  private let topic: TopicName
  private let link: Link
  private let eventLoop: any EventLoop
  private let schemas: SchemaLookup
  private let logger: Logger

  private var stream = Stream.closed(until: .now())
  private var attempts: UInt64 = 0
  private var queue = ForwardQueue(limit: 4 << 20)
  /// What the remote calls the versions of the topic's schemas.
  private var schemaVersions: [ByteBuffer: ByteBuffer] = [:]
  /// Those that it was asked for.
  private var askedVersions: Set<ByteBuffer> = []
  private var sent = RateMeter()
  private var dropped = RateMeter()
  private var countedDrops = 0
  private var lastUse = NIODeadline.now()
  /// Spares most messages the lock of the link's budget.
  private var nextLiveNotice: NIODeadline = .distantPast
  private var lastFailure: String?
  private var isStopped = false
  private var pauseWatch: PauseWatch = PauseWatch()
  private let throttle: ReplicatorThrottle = ReplicatorThrottle()
  private var policies: EffectivePolicies?
  /// Stored so that asking the throttle does not allocate a closure for each message.
  private lazy var resume: @Sendable () -> Void = { [weak self] in self?.drainIfOpen() }

  init(topic: TopicName, link: Link, schemas: @escaping SchemaLookup, on eventLoop: any EventLoop, logger: Logger) {
    self.topic = topic
    self.link = link
    self.schemas = schemas
    self.eventLoop = eventLoop
    var logger = logger
    logger[metadataKey: "topic"] = "\(topic)"
    logger[metadataKey: "to"] = "\(link.remote)"
    self.logger = logger
  }

  // MARK: From the topic

  func forward(_ message: ForwardedMessage) {
    eventLoop.assertInEventLoop()
    guard !isStopped else { return }
    lastUse = .now()
    if lastUse >= nextLiveNotice {
      link.budget.noteLiveTraffic(now: lastUse)
      nextLiveNotice = lastUse + .seconds(1)
    }
    queue.append(message)
    drain()
  }

  func apply(_ policies: EffectivePolicies) {
    self.policies = policies
    drainIfOpen()
  }

  func tick() {
    countDrops()
    if case .open(let writer, _) = stream, writer.pacer?.isWaiting == true { return }
    guard case .open = stream, queue.first == nil || isWithinRate, NIODeadline.now() - lastUse > Self.idleLimit else {
      return
    }
    close(until: .now())
  }

  func stop() {
    isStopped = true
    close(until: .distantFuture)
    queue.dropAll()
  }

  func stats() -> ReplicatorStats {
    countDrops()
    var stats = ReplicatorStats()
    let now = NIODeadline.now()
    let rates = sent.rates(now: now)
    stats.msgRateOut = rates.messages
    stats.msgThroughputOut = rates.bytes
    stats.msgOutCount = sent.totalMessages
    stats.bytesOutCount = sent.totalBytes
    stats.msgDropRate = dropped.rates(now: now).messages
    stats.msgDropCount = dropped.totalMessages
    stats.pause = link.policies.cachedPauses.pause(of: topic, to: link.remote)
    // Without messages there is no stream, and nothing is wrong.
    stats.connected = link.status.isUp && lastFailure == nil
    if case .open(let writer, let sinceMs) = stream {
      stats.outboundConnection = writer.connection.address.description
      stats.outboundConnectedSince = ISO8601.string(ms: sinceMs)
    }
    return stats
  }

  private func countDrops() {
    dropped.record(messages: queue.dropped - countedDrops, bytes: 0, now: .now())
    countedDrops = queue.dropped
  }

  // MARK: Sending

  /// Whether `replicatorDispatchRate` allows another entry. If not, sending resumes when it does.
  private var isWithinRate: Bool {
    guard let policies else { return true }
    return throttle.entries(atMost: 1, of: policies, on: eventLoop, resume: resume) > 0
  }

  /// Whether the connection and the bandwidth limits allow another entry. If not, sending resumes when they do.
  private func hasTurn(on writer: LinkStreamWriter) -> Bool {
    if writer.pacer?.isSpent == true { writer.flush() }
    return writer.hasRoom() && writer.allowance(backlog: queue.bytes) != nil
  }

  private func drainIfOpen() {
    if case .open = stream { drain() }
  }

  private func drain() {
    pauseWatch.refresh(topic, on: link)
    // Nothing is stored, so a pause drops messages as an outage does.
    guard !pauseWatch.isPaused else { return queue.dropAll() }
    switch stream {
    case .opening: return
    case .closed(let until):
      guard !isStopped, link.status.isUp, until <= .now() else { return queue.dropAll() }
      open()
    case .open(let writer, _):
      while queue.first != nil, isWithinRate, hasTurn(on: writer), let message = queue.first,
        send(message, with: writer)
      {
        queue.removeFirst()
      }
      writer.flushSoon()
    }
  }

  /// Returns false if the message has to wait.
  private func send(_ message: ForwardedMessage, with writer: LinkStreamWriter) -> Bool {
    let metadata = message.metadata
    var schemaVersion: ByteBuffer?
    if let version = metadata.schemaVersion, version.readableBytes > 0 {
      guard let known = schemaVersions[version] else {
        if askedVersions.insert(version).inserted { register(version, for: writer) }
        return false
      }
      schemaVersion = known
    }
    do {
      let parts = try writer.prepare(EntryHeader.parse(message.body), schemaVersion: schemaVersion)
      // Nothing is stored, so the stamp only marks the message as the stream's own region's.
      let origin =
        writer.connection.peer == nil ? nil : OriginStamp(region: "", incarnation: 0, ledgerID: 0, entryID: 0)
      writer.write(
        parts, sequenceID: metadata.sequenceID, messages: message.messages, isChunk: metadata.isChunk,
        isOpaque: metadata.facts.isOpaque, origin: origin)
      writer.pacer?.spend(parts.readableBytes)
      throttle.sent(messages: message.messages, bytes: parts.readableBytes)
      lastUse = .now()
      sent.record(messages: message.messages, bytes: parts.readableBytes, now: .now())
    } catch {
      queue.drop(message)
    }
    return true
  }

  private func register(_ version: ByteBuffer, for writer: LinkStreamWriter) {
    let bytes = Array(version.readableBytesView)
    eventLoop.makeFutureWithTask { [schemas] in try await schemas(bytes) }
      .flatMap { [link, topic, eventLoop] schema -> EventLoopFuture<ByteBuffer> in
        guard let schema else {
          return eventLoop.makeFailedFuture(LinkError("the message's schema was deleted in this region"))
        }
        return link.register(schema, of: topic, on: writer.connection)
      }
      .whenComplete { [weak self] result in
        guard let self, !writer.isClosed else { return }
        switch result {
        case .success(let mapped):
          schemaVersions[version] = mapped
          drain()
        case .failure(let error): fail("failed to register a schema: \(ErrorText.describe(error))")
        }
      }
  }

  // MARK: The stream

  private func open() {
    attempts += 1
    let attempt = attempts
    stream = .opening(attempt: attempt)
    let whole = topic.partition == nil ? nil : topic.partitionedTopic
    let partitions = whole.flatMap { link.partitions(of: $0) } ?? 0
    link.owner(of: topic, on: eventLoop).whenComplete { [weak self] result in
      guard let self, isOpening(attempt) else { return }
      switch result {
      case .failure(let error): fail(ErrorText.describe(error))
      case .success(let connection):
        let writer = LinkStreamWriter(on: connection, of: link, in: topic.namespace, from: link.region)
        let producerID = writer.producerID
        writer.onRoom = { [weak self] in self?.drain() }
        connection.register(self, id: producerID)
        link.openStream(
          of: topic, partitions: partitions, producerID: producerID,
          epoch: UInt64(max(0, WallClock.nowMs())), on: connection
        ).whenComplete { [weak self] result in
          guard let self, isOpening(attempt) else { return writer.close() }
          switch result {
          case .failure(let error):
            writer.close()
            fail(ErrorText.describe(error))
          case .success:
            lastFailure = nil
            stream = .open(writer, sinceMs: WallClock.nowMs())
            drain()
          }
        }
      }
    }
  }

  private func isOpening(_ attempt: UInt64) -> Bool {
    if case .opening(let current) = stream { return current == attempt && !isStopped }
    return false
  }

  private func fail(_ reason: String) {
    if reason != lastFailure {
      logger.warning("dropping non-persistent messages for the remote region", metadata: ["reason": "\(reason)"])
    }
    lastFailure = reason
    close(until: .now() + Self.retryPause)
    queue.dropAll()
  }

  private func close(until: NIODeadline) {
    if case .open(let writer, _) = stream { writer.close() }
    schemaVersions = [:]
    askedVersions = []
    stream = .closed(until: until)
  }

  // MARK: From the remote

  func received(receipt: SendReceiptCommand) {}

  func received(error: ProtoCommandSendError) {
    // What was sent is gone; it is not sent again.
    logger.debug("remote region rejected a message", metadata: ["reason": "\(error.message)"])
  }

  func closedByBroker(_ command: ProtoCommandCloseProducer) {
    guard case .open(let writer, _) = stream, writer.producerID == command.producerID else { return }
    close(until: .now())
  }

  func connectionClosed(_ error: PulsarClientError) {
    guard case .open(let writer, _) = stream, !writer.connection.isActive else { return }
    close(until: .now() + Self.retryPause)
  }
}

extension ReplicationService {
  /// What sends messages of a topic that stores none; on the topic's loop.
  public func makeForwarder(
    topic: TopicName, schemas: @escaping SchemaLookup, on eventLoop: any EventLoop, remoteCluster: String
  ) -> (any MessageForwarder)? {
    NonPersistentReplicator(
      topic: topic, link: link(to: remoteCluster), schemas: schemas, on: eventLoop, logger: logger)
  }
}
