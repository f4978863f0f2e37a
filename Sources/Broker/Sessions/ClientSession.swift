import Topics
import Subscriptions
import Bytes
import Catalog
import EventLoops
import LinkWire
import PulsarWire
import Queues
import Telemetry
import TopicLog
import Transport

/// One client's connection: reads frames, passes them on to topics, writes what comes back.
///
/// Confined to the connection's loop. It decides nothing about messages: it knows which producer and consumer ids are
/// open on the connection, keeps the requests of each in order, and bounds what is in flight.
final class ClientSession: ConnectionOwner, PulsarFrameHandler, @unchecked Sendable {
  /// A producer of this connection. A client may use an id again: `life` tells one producer from the next.
  enum ProducerState {
    /// Being created; the flag says that the client closed it meanwhile.
    case opening(life: UInt64, requestID: UInt64, isCancelled: Bool)
    case open(life: UInt64, LoadedTopic, TopicProducer, TopicOutbox)

    var life: UInt64 {
      switch self {
      case .opening(let life, _, _), .open(let life, _, _, _): life
      }
    }
  }

  enum ConsumerState {
    /// `epoch` is that of a request that arrived meanwhile.
    case opening(isCancelled: Bool, epoch: UInt64? = nil)
    case open(LoadedTopic, subscription: String, SubscriptionConsumer, SessionConsumerSink, TopicOutbox)
  }

  /// Payloads up to this size are copied into the write buffer: cheaper than a buffer of their own.
  private static let copyLimit = 8 * 1024

  let id: UInt64
  let broker: Broker
  let connection: Connection
  let eventLoop: any EventLoop
  var logger: Logger
  let isTLS: Bool
  /// The listener of the port by which the client has come.
  let listener: String?

  /// nil until the client has said CONNECT.
  var client: ConnectedClient?
  var identity = Identity()
  private var bytesAsStranger = 0
  var seats: Set<ConnectionLimit.Seat> = []
  var producers: [UInt64: ProducerState] = [:]
  /// By producer ID; empty unless the client is Go.
  var resendOrders: [UInt64: ResendOrder] = [:]
  var policyFeeds: [UInt64: ChangeEventFeed] = [:]
  var consumers: [UInt64: ConsumerState] = [:]
  var departedConsumers: [UInt64: ConsumerHandle] = [:]
  var failoverViews: [NamespaceName: FailoverView] = [:]
  var leaseState: LeaseHold.State = LeaseHold.State()
  var leaseHold: LeaseHold { LeaseHold(self) }
  var coordinatorWaits: CoordinatorWaits = CoordinatorWaits()
  var attachSpacing = AttachSpacing()
  /// Nil until the client lists or watches topics.
  private(set) var usedTopicLists: TopicListRequests?
  let address: String
  /// The machine at the other end.
  let host: String
  var outboxes: [Int: TopicOutbox] = [:]
  private var decoder: PulsarFrameDecoder
  var frameState: FrameReservation.State = FrameReservation.State()
  /// Nil unless another region has sent compressed frames.
  private var expander: FrameExpander?
  /// The SENDs that were decoded last.
  private var sends: PublishRun?
  private var sendingProducer: UInt64?

  let pending: PendingPublishes
  var pendingRequests = 0
  var lastProducerLife: UInt64 = 0
  var publishedNamespaces: (first: NamespaceName?, areSeveral: Bool) = (nil, false)
  var isOutputWatched: Bool = false
  /// Waiting producers whose turn came while they were created, with their topic epochs.
  var earlyReady: [UInt64: Int64] = [:]
  var gate = ReadGate()
  /// What was read and waits for the gate.
  var held: Deque<ByteBuffer> = []
  private var isDecoding = false
  private var unwritableTicks = 0
  /// Publish queues that are full and must not discard.
  var holders: Set<ObjectIdentifier> = []
  /// What clients published in the buffer at hand, for the broker's publish rate.
  var published = (messages: 0, bytes: 0)
  private var keepAlive: RepeatedTask?
  /// Set if the client is another region's link.
  var linkSignaller: LinkSignaller?
  private var hasReadSinceTick = true
  private(set) var receivedBytes: Int = 0
  private var isPinged = false
  private var isOpen = false
  private(set) var isClosed = false

  init(broker: Broker, connection: Connection, isTLS: Bool, listener: String? = nil, logger: Logger) {
    self.id = broker.sessions.nextSessionID()
    self.broker = broker
    self.connection = connection
    eventLoop = connection.eventLoop
    self.isTLS = isTLS
    self.listener = listener
    host = connection.remoteAddress?.ipAddress ?? ""
    address =
      connection.remoteAddress.map { address in
        address.ipAddress.map { "/\($0):\(address.port ?? 0)" } ?? "\(address)"
      } ?? ""
    self.logger = logger
    self.logger[metadataKey: "client"] = address
    pending = PendingPublishes(buffer: broker.limits.publishBuffer)
    decoder = PulsarFrameDecoder(maxMessageSize: broker.initialConfiguration.maxMessageSize)
  }

  /// What is known of the program at the other end.
  struct ConnectedClient {
    var version: String
    var protocolVersion: Int32
    var features: ProtoFeatureFlags
    /// Whether it reaches brokers through a proxy only.
    var isProxied = false
    /// The scheme of its URL, if its proxy can route its commands to the topics' owners.
    var routingScheme: String?
    var used: UsedAddress = UsedAddress()
    var getsBrokerEntryMetadata: Bool = false

    /// The C++ client, and those built on it, drop the connection at a command they do not know.
    var isCPlusPlus: Bool { ClientFamily(version: version) == .cPlusPlus }
  }

  /// Whether the connection takes more bytes; from any loop.
  var isWritable: Bool { connection.isWritable }

  // MARK: Connection

  func opened(_ connection: Connection) {
    isOpen = true
    broker.counters.count(\.connectionsOpened)
    broker.sessions.sessionOpened(self)
    let interval = TimeAmount.milliseconds(broker.initialConfiguration.keepAliveInterval.milliseconds)
    keepAlive = eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { [weak self] _ in
      self?.checkLiveness()
    }
  }

  func received(_ bytes: ByteBuffer, on connection: Connection) {
    hasReadSinceTick = true
    receivedBytes &+= bytes.readableBytes
    linkSignaller?.received(byteCount: bytes.readableBytes)
    if client == nil, doorkeeper.settings.authenticates {
      bytesAsStranger += bytes.readableBytes
      guard bytesAsStranger <= ArrivalLimits.greetingBytes else {
        Limit.greetingBytes.reached()

        return abort("client sent too much data before authenticating")
      }
    }
    held.append(bytes)
    decodeHeld()
  }

  func readCompleted(_ connection: Connection) { flushOutboxes() }

  /// Handles what was read, one buffer after the other, as long as the gate is open.
  func decodeHeld() {
    // Answering may make the connection writable again and lead here once more.
    guard !isDecoding else { return }
    isDecoding = true
    defer { isDecoding = false }
    while gate.isOpen, let buffer = held.popFirst() {
      do {
        decoder.feed(buffer)
        while !isClosed, let frames = try decoder.nextFrames() {
          let reservation: MemoryBudget.Reservation? = FrameReservation(self).take()
          if client != nil, let compressed = try CompressedFrame(frames) {
            // The gate is checked after each, because one read can hold thousands of frames that expand to 1 MiB.
            if case let rest = decoder.takeUnread(), rest.readableBytes > 0 { held.prepend(rest) }
            try expand(compressed)
            break
          }
          try expander?.requireFrameBoundary()
          defer { passSends() }
          try frames.hand(to: self)
          if let reservation { sends?.reservation = reservation }
        }
        if let size: Int = decoder.partialFrameSize {
          FrameReservation(self).reserve(frameSize: size, producerID: decoder.partialFrameProducer)
        }
      } catch {
        held = []
        if case PulsarWireError.frameTooLarge = error { Limit.frameSize.reached() }
        guard client == nil, let stranger = MisdirectedRequest.name(of: buffer) else { return abort("\(error)") }
        let adminURL = broker.initialConfiguration.webServiceURL
        if let answer = MisdirectedRequest.answer(to: buffer, adminURL: adminURL) { connection.writeAndFlush(answer) }
        return abort(stranger)
      }
      pending.report()
      shutIfTooMuchIsPending()
      takeFromBrokerRate()
    }
  }

  private func expand(_ frame: CompressedFrame) throws {
    if expander == nil || frame.kind == .begin {
      guard let region = try? replicatorAdmission.provenRegion(),
        LinkCapabilities(rawValue: region.capabilities).contains(.compression)
      else { return abort("compressed frames require an authenticated region that has negotiated compression") }
    }
    let expander: FrameExpander = self.expander ?? FrameExpander(maxMessageSize: decoder.maxMessageSize)
    self.expander = expander
    try expander.feed(frame)
    while !isClosed, let frames = try expander.nextFrames() {
      defer { passSends() }
      try frames.hand(to: self)
    }
    guard expander.shouldYield() else { return }
    shutGate(.expansion)
    eventLoop.executeInNextTurn { self.openGate(.expansion) }
  }

  func writabilityChanged(_ connection: Connection) {
    unwritableTicks = 0
    if !connection.isWritable { watchOutput() }
    if connection.isWritable {
      openGate(.unwritable)
      for case .open(_, _, let consumer, _, let outbox) in consumers.values {
        outbox.append(.sinkBecameWritable(consumer))
      }
      flushOutboxes()
    } else if broker.initialConfiguration.pulsarChannelPauseReceivingRequestsIfUnwritable {
      shutGate(.unwritable)
    }
  }

  func closed(_ connection: Connection, reason: (any Error)?) {
    if let reason, !isOpen {
      logger.log(
        level: Self.level(ofHandshake: reason), "TLS handshake failed", metadata: ["reason": "\(reason)"])
    } else if let reason, !isClosed {
      logger.info("closed client connection", metadata: ["reason": "\(reason)"])
    }
    connectionEnded()
  }

  /// Who looks whether the port is open connects, and closes again.
  static func level(ofHandshake failure: any Error) -> Logger.Level {
    failure as? TLSError == .closedDuringHandshake ? .debug : .warning
  }

  private func connectionEnded() {
    guard !isClosed else { return }
    isClosed = true
    keepAlive?.cancel()
    identity.timer?.cancel()

    pending.report()
    for case .open(_, let topic, let producer, let outbox) in producers.values {
      outbox.append(.closeProducer(topic, producer, requestID: nil))
    }
    for case .open(_, _, let consumer, let sink, let outbox) in consumers.values {
      sink.detach()
      outbox.eventLoop.execute { consumer.close() }
    }
    producers = [:]
    policyFeeds = [:]
    (consumers, departedConsumers) = ([:], [:])
    leaseState = LeaseHold.State()
    usedTopicLists?.closeAll()
    expander = nil
    _ = FrameReservation(self).take()
    held = []
    flushOutboxes()
    for outbox in outboxes.values { outbox.port.end() }
    outboxes = [:]
    broker.limits.free(seats)
    broker.sessions.sessionClosed(self)
  }

  /// Ends the connection because of what the other end did.
  func abort(_ reason: String, level: Logger.Level = .info) {
    guard !isClosed else { return }
    logger.log(level: level, "closed client connection", metadata: ["reason": "\(reason)"])
    connection.close()
    // At once: what else it has sent is not looked at.
    connectionEnded()
  }

  /// Asked before receipts and messages go out. A process that has stood still runs these before any timer tells it so.
  func mayServe() -> Bool {
    if broker.context.isSureOfItsTopics { return true }
    connection.close()
    return false
  }

  private func checkLiveness() {
    guard !isClosed else { return }
    if identity.introduction == nil, doorkeeper.settings.authenticates {
      return abort("timed out waiting for CONNECT")
    }
    if !isWritable {
      // What was written before has not gone out: more of it would not be seen either.
      unwritableTicks += 1
      if unwritableTicks > 4 {
        Limit.slowReader.reached()
        abort("client read no data for four keep-alive intervals")
      }
      return
    }
    if hasReadSinceTick || !gate.isOpen {
      hasReadSinceTick = false
      isPinged = false
    } else if isPinged || client == nil {
      return abort("no data received for two keep-alive intervals")
    } else {
      isPinged = true
    }
    guard client != nil else { return }
    var buffer = ByteBuffer()
    PulsarFrameEncoder.encodePing(into: &buffer)
    write(buffer)
  }

  /// Asks the other end for a sign of life. Without one in time the connection is closed.
  func isAlive() async -> Bool {
    let before = await eventLoop.perform { () -> Int? in
      guard !self.isClosed else { return nil }
      var buffer = ByteBuffer()
      PulsarFrameEncoder.encodePing(into: &buffer)
      self.write(buffer)
      return self.receivedBytes
    }
    guard let before else { return false }
    let deadline = NIODeadline.now() + TimeAmount(broker.initialConfiguration.connectionLivenessCheckTimeout)
    while NIODeadline.now() < deadline {
      await pauseUnlessCancelled(for: .milliseconds(50))
      let answer = await eventLoop.perform { () -> (received: Int, isUnread: Bool)? in
        // What is not read because we do not want to says nothing about the other end.
        self.isClosed ? nil : (self.receivedBytes, !self.gate.reasons.subtracting(.unwritable).isEmpty)
      }
      guard let answer else { return false }
      if answer.received != before || answer.isUnread { return true }
    }
    eventLoop.execute {
      self.abort("client did not answer a ping while another client was waiting for its place")
    }
    return false
  }

  // MARK: Topics

  var topicLists: TopicListRequests {
    let requests: TopicListRequests = usedTopicLists ?? TopicListRequests(of: self)
    usedTopicLists = requests
    return requests
  }

  /// The way to the topics on a loop.
  func outbox(for loop: any EventLoop) -> TopicOutbox {
    if let outbox = outboxes[loop.id] { return outbox }
    let port = SessionPort(
      eventLoop: loop, sessionLoop: eventLoop, connection: id, queueBudget: broker.limits.publishBuffer.queueBudget,
      probe: { [weak self] in await self?.isAlive() ?? false },
      receive: { [weak self, pending] replies in
        pending.settle(replies)
        self?.receive(replies)
      })
    let outbox = TopicOutbox(eventLoop: loop, port: port)
    outboxes[loop.id] = outbox
    return outbox
  }

  func flushOutboxes() {
    for outbox in outboxes.values {
      if outbox.flush() { mark(outbox) }
      if outbox.isBehind { shutGate(.topics) }
    }
  }

  // MARK: Publishing

  @_optimize(speed)
  func handle(_ send: SendCommand, entry: Range<Int>, in bytes: ByteBuffer) {
    if sendingProducer != send.producerID {
      guard client != nil else { return abort("first command was not CONNECT") }
      passSends()
      sendingProducer = send.producerID
      sends = PublishRun(producerID: send.producerID, bytes: bytes)
    }
    sends?.append(send, entry: entry, maxMessageSize: decoder.maxMessageSize)
  }

  /// Ends the run of SENDs: whatever comes next stays behind them.
  func passSends() {
    sendingProducer = nil
    guard var run = sends.take() else { return }
    run.neighbors =
      publishedNamespaces.areSeveral || !consumers.isEmpty
      ? .others : producers.count > 1 ? .producersOfItsNamespace : .nobody
    // Of a producer that was closed a moment ago, its client knows that nothing it still sends is stored.
    guard case .open(let life, let topic, let producer, let outbox) = producers[run.producerID] else {
      resendOrders[run.producerID]?.discard(run)
      policyFeeds[run.producerID]?.receive(run, on: self)
      return
    }
    if !resendOrders.isEmpty {
      guard let admitted = inOrder(run, life: life) else { return }
      run = admitted
    }
    pending.add(count: run.count, bytes: run.byteCount)
    outbox.append(.publish(topic, producer, run))
    if broker.limits.publishLimit != nil, !producer.kind.isReplicator {
      published.messages += run.messages
      published.bytes += run.byteCount
    }
  }

  // MARK: Writing

  func write(_ buffer: ByteBuffer) {
    guard !isClosed else { return }
    connection.writeAndFlush(buffer)
  }

  /// Sends one cold command.
  func send(_ command: ProtoBaseCommand) {
    eventLoop.assertInEventLoop()
    var buffer = ByteBuffer()
    encode(command, into: &buffer)
    write(buffer)
  }

  func encode(_ command: ProtoBaseCommand, into buffer: inout ByteBuffer) {
    do {
      try PulsarFrameEncoder.encode(command, into: &buffer)
    } catch {
      logger.error("failed to encode command", metadata: ["type": "\(command.type)", "reason": "\(error)"])
    }
  }

  /// Sends entries to one consumer, as they are stored.
  @_optimize(speed)
  func deliver(_ batch: Deliveries, epoch: UInt64?, to sink: SessionConsumerSink) {
    eventLoop.assertInEventLoop()
    guard !isClosed, sink.isAttached, mayServe(), let client else { return }
    if broker.leases.isInUse {
      let audit: LeaseAudit = LeaseAudit(self)
      guard !leaseHold.keeps(batch, epoch: epoch, for: sink), audit.allowsMessages(to: sink) else { return }
    }
    let keepsBrokerMetadata = client.getsBrokerEntryMetadata
    var command = MessageCommand(
      consumerID: sink.consumerID, messageID: MessageIDData(ledgerID: 0, entryID: 0, partition: sink.partition))
    command.consumerEpoch = epoch
    let (entries, hasAckSets) = (batch.entries, !batch.ackSets.isEmpty)
    // A slice that waits for a stalled socket would keep its whole buffer in memory.
    let isTight: Bool = broker.limits.readMemory.isTight
    let copyLimit: Int = isTight ? SharedEntry.smallest - 1 : Self.copyLimit
    var shared: ArraySlice<SharedEntry> = batch.shared[...]
    var capacity = 48 * entries.count
    for index in entries.indices where entries.size(at: index) <= copyLimit { capacity += entries.size(at: index) }
    var buffer = ByteBuffer(capacity: capacity)
    if let first = entries.indices.first { sink.ids.willDeliver(from: entries.label(at: first).position) }
    let ids = sink.ids
    for index in entries.indices {
      let label = entries.label(at: index)
      let sent = (keepsBrokerMetadata ? 0 : label.brokerMetadataLength)..<entries.size(at: index)
      command.messageID.position = ids.shown(label.position)
      command.redeliveryCount = label.redeliveryCount
      if hasAckSets { command.ackSet = batch.ackSets[label.position] ?? [] }
      PulsarFrameEncoder.encode(command, payloadLength: sent.count, into: &buffer)
      if sent.upperBound <= copyLimit {
        entries.withBytes(at: index) { _ = buffer.writeBytes(UnsafeRawBufferPointer(rebasing: $0[sent])) }
        continue
      }
      let owner: SharedEntry? = shared.first?.entry.position == label.position ? shared.popFirst() : nil
      let payload: ByteBuffer = entries[index].buffer.subslice(sent)
      if owner == nil, isTight, !payload.fillsStorage {
        buffer.writeImmutableBuffer(payload)
      } else {
        connection.write(buffer)
        connection.write(payload, promise: nil, owner: owner)
        buffer = ByteBuffer()
      }
    }
    if buffer.readableBytes > 0 { connection.write(buffer) }
    connection.flush()
  }
}
