import Bytes
import EventLoops
import PulsarWire
import Telemetry
import Transport

/// One connection to a broker, ready for use: requests by id, producers and consumers by theirs.
///
/// Confined to `eventLoop`: every method but ``connect(to:options:on:logger:)`` is called there.
public final class PulsarConnection: @unchecked Sendable {
  /// The loop it lives on.
  public let eventLoop: any EventLoop
  /// Which broker it talks to.
  public let address: ServiceAddress
  /// What the broker said of itself.
  public let server: ProtoCommandConnected
  /// Completes when it is closed.
  public var closeFuture: EventLoopFuture<Void> { connection.closeFuture }
  /// Called with each answer to ``ping(clockMs:)``: the echoed clock and the broker's own.
  public var onPong: ((_ echoedClockMs: Int64?, _ clockMs: Int64?) -> Void)?
  /// Called once when it becomes writable again.
  public var onWritable: [() -> Void] = []
  /// When any bytes last arrived.
  package private(set) var lastReceived: NIODeadline = .now()
  /// When the broker last sent a receipt or a response, or reported that it is reading data. Heartbeats do not count.
  package private(set) var lastProgress: NIODeadline = .now()
  /// Whether the broker has sent a ``LinkSignal``, so that its silence cannot be caused by data queued in front of a ping.
  package private(set) var sendsSignals: Bool = false
  /// Bytes that were passed to ``write(_:)``.
  package private(set) var writtenBytes: Int = 0

  let connection: Connection
  var authenticationSupplier: AuthenticationSupplier?
  private let logger: Logger
  private let keepAliveInterval: TimeAmount
  private var requests: [UInt64: EventLoopPromise<ProtoBaseCommand>] = [:]
  private var producers: [UInt64: any ConnectionProducer] = [:] { didSet { registrations += 1 } }
  private var consumers: [UInt64: any ConnectionConsumer] = [:] { didSet { registrations += 1 } }
  /// How often those have changed.
  private var registrations = 0
  private var touched: [any ConnectionConsumer] = []
  private var nextID: UInt64 = 0
  private var heardSinceKeepAlive = true
  private var keepAlive: RepeatedTask?
  private var closeReason: PulsarClientError?

  init(
    connection: Connection, address: ServiceAddress, server: ProtoCommandConnected, keepAliveInterval: TimeAmount,
    logger: Logger
  ) {
    self.connection = connection
    self.eventLoop = connection.eventLoop
    self.address = address
    self.server = server
    self.keepAliveInterval = keepAliveInterval
    self.logger = logger
    keepAlive = eventLoop.scheduleRepeatedTask(initialDelay: keepAliveInterval, delay: keepAliveInterval) {
      [weak self] _ in self?.checkAlive()
    }
  }

  /// Largest message that the broker takes, in bytes.
  public var maxMessageSize: Int {
    server.hasMaxMessageSize ? Int(server.maxMessageSize) : PulsarProtocol.defaultMaxMessageSize
  }

  /// The Meridian region at the other end, if it is one.
  public var peer: ProtoMeridianPeer? {
    server.hasFeatureFlags && server.featureFlags.hasMeridian ? server.featureFlags.meridian : nil
  }

  /// The result of the TLS handshake; nil without TLS.
  package var tlsPeer: TLSPeer? { connection.peer }

  /// The certificate that the broker presented.
  package var peerCertificate: CertificateSummary? { CertificateSummary(peerOf: connection) }

  /// Whether it can still be used.
  public var isActive: Bool { connection.isActive && closeReason == nil }

  /// Whether writes go out without piling up.
  public var isWritable: Bool { connection.isWritable }

  /// A new id for a request, producer or consumer.
  public func makeID() -> UInt64 {
    eventLoop.assertInEventLoop()
    nextID += 1
    return nextID
  }

  // MARK: - Requests

  /// Sends a request and waits for the answer that carries its id; `ERROR` answers fail it.
  ///
  /// - Parameters:
  ///   - command: the request, with `id` in it.
  ///   - id: its request id.
  ///   - timeout: how long to wait.
  public func request(_ command: ProtoBaseCommand, id: UInt64, timeout: TimeAmount = .seconds(30)) -> EventLoopFuture<
    ProtoBaseCommand
  > {
    awaitAnswer(to: id, timeout: timeout) { self.send(command) }
  }

  /// Sends an acknowledgement and waits until the broker confirms it; its answer may carry an error.
  public func request(_ ack: AckCommand, timeout: TimeAmount = .seconds(30)) -> EventLoopFuture<ProtoBaseCommand> {
    var ack = ack
    let id = makeID()
    ack.requestID = id
    return awaitAnswer(to: id, timeout: timeout) { self.send(ack) }
  }

  private func awaitAnswer(to id: UInt64, timeout: TimeAmount, _ send: () -> Void) -> EventLoopFuture<ProtoBaseCommand>
  {
    eventLoop.assertInEventLoop()
    let promise = eventLoop.makePromise(of: ProtoBaseCommand.self)
    guard isActive else {
      promise.fail(closeReason ?? .connection("the connection to \(address) is closed"))
      return promise.futureResult
    }
    requests[id] = promise
    let address = self.address
    let timer = eventLoop.scheduleTask(in: timeout) { [weak self] in
      let seconds = timeout.nanoseconds / 1_000_000_000
      self?.requests.removeValue(forKey: id)?.fail(
        PulsarClientError.timeout("\(address) did not respond to a request within \(seconds) s"))
    }
    promise.futureResult.whenComplete { _ in timer.cancel() }
    send()
    return promise.futureResult
  }

  /// Sends a command that has no answer, or whose answer goes to a producer or consumer.
  public func send(_ command: ProtoBaseCommand) {
    eventLoop.assertInEventLoop()
    var buffer = ByteBuffer(capacity: 256)
    do {
      try PulsarFrameEncoder.encode(command, into: &buffer)
      connection.writeAndFlush(buffer)
    } catch {
      close(.invalidConfiguration("a command could not be encoded: \(error)"))
    }
  }

  /// Sends a ping with a clock; the answer goes to ``onPong``.
  public func ping(clockMs: Int64) {
    eventLoop.assertInEventLoop()
    var buffer = ByteBuffer(capacity: 32)
    PulsarFrameEncoder.encodePing(clockMs: clockMs, into: &buffer)
    connection.writeAndFlush(buffer)
  }

  /// Writes bytes that are frames already; nothing leaves before ``flush()``.
  public func write(_ frames: ByteBuffer) {
    eventLoop.assertInEventLoop()
    writtenBytes += frames.readableBytes
    connection.write(frames)
  }

  /// Lets everything that was written go.
  public func flush() {
    connection.flush()
  }

  /// Sends an acknowledgement.
  public func send(_ ack: AckCommand) {
    var buffer = ByteBuffer(capacity: 64)
    PulsarFrameEncoder.encode(ack, into: &buffer)
    connection.writeAndFlush(buffer)
  }

  /// Gives a consumer's permits.
  public func send(_ flow: FlowCommand) {
    var buffer = ByteBuffer(capacity: 32)
    PulsarFrameEncoder.encode(flow, into: &buffer)
    connection.writeAndFlush(buffer)
  }

  // MARK: - Producers and consumers

  /// Hands what concerns producer `id` to `producer` from now on.
  public func register(_ producer: any ConnectionProducer, id: UInt64) {
    eventLoop.assertInEventLoop()
    producers[id] = producer
  }

  /// Hands what concerns consumer `id` to `consumer` from now on.
  public func register(_ consumer: any ConnectionConsumer, id: UInt64) {
    eventLoop.assertInEventLoop()
    consumers[id] = consumer
  }

  /// Forgets a producer; what still comes for it is dropped.
  public func unregister(producer id: UInt64) {
    producers[id] = nil
  }

  /// Forgets a consumer; what still comes for it is dropped.
  public func unregister(consumer id: UInt64) {
    consumers[id] = nil
  }

  /// Closes the connection; everything that waits on it fails with the reason.
  public func close(_ reason: PulsarClientError = .closed) {
    eventLoop.assertInEventLoop()
    guard closeReason == nil else { return }
    closeReason = reason
    connection.close()
  }

  // MARK: - From the feeder

  /// Part of a frame counts: a large message on a slow path must not be mistaken for silence.
  func receivedBytes() {
    heardSinceKeepAlive = true
    lastReceived = .now()
  }

  func received(_ frames: PulsarFrames) throws(PulsarWireError) {
    try frames.hand(to: Router(self))
  }

  /// Hands the frames of one buffer on. Most in a row are for the same producer or consumer, which it looks up once.
  private final class Router: PulsarFrameHandler {
    private let connection: PulsarConnection
    private var producer: (id: UInt64, target: (any ConnectionProducer)?)?
    private var consumer: (id: UInt64, target: (any ConnectionConsumer)?)?
    private var registrations = 0

    init(_ connection: PulsarConnection) { self.connection = connection }

    func handle(_ message: MessageCommand, entry: Range<Int>, in bytes: ByteBuffer) {
      forgetIfChanged()
      if consumer?.id != message.consumerID {
        consumer = (message.consumerID, connection.consumers[message.consumerID])
        if let target = consumer?.target { connection.touched.append(target) }
      }
      if !entry.isEmpty { consumer?.target?.received(message: message, entry: bytes.subslice(entry)) }
    }

    func handle(_ receipt: SendReceiptCommand) {
      forgetIfChanged()
      if producer?.id != receipt.producerID {
        producer = (receipt.producerID, connection.producers[receipt.producerID])
        connection.lastProgress = connection.lastReceived
      }
      producer?.target?.received(receipt: receipt)
    }

    func handle(_ frame: PulsarFrame) { connection.received(frame) }

    private func forgetIfChanged() {
      if registrations != connection.registrations {
        (producer, consumer, registrations) = (nil, nil, connection.registrations)
      }
    }
  }

  private func received(_ frame: PulsarFrame) {
    switch frame.command {
    case .message, .sendReceipt:
      IllegalEvent.note(in: "received a data command where only control commands are expected")
    case .ping(let clockMs):
      var buffer = ByteBuffer(capacity: 32)
      PulsarFrameEncoder.encodePong(echoedClockMs: clockMs, into: &buffer)
      connection.writeAndFlush(buffer)
    case .pong(let echoedClockMs, let clockMs):
      guard let signal = echoedClockMs.flatMap(LinkSignal.init) else {
        onPong?(echoedClockMs, clockMs)
        return
      }
      sendsSignals = true
      if signal == .reading { lastProgress = lastReceived }
    case .other(let command):
      lastProgress = lastReceived
      received(command)
    case .send, .ack, .flow: close(.corrupt("\(address) sent a command that only clients send"))
    }
  }

  func readComplete() {
    guard !touched.isEmpty else { return }
    let consumers = touched
    touched.removeAll(keepingCapacity: true)
    for consumer in consumers { consumer.receivedAll() }
  }

  func writabilityChanged() {
    guard connection.isWritable, !onWritable.isEmpty else { return }
    let waiting = onWritable
    onWritable.removeAll()
    for notify in waiting { notify() }
  }

  func closed(_ error: (any Error)?) {
    keepAlive?.cancel()
    keepAlive = nil
    let sentence =
      error.map { "the connection to \(address) failed: \(ErrorText.describe($0))" }
      ?? "\(address) closed the connection"
    let reason = closeReason ?? .connection(sentence)
    closeReason = reason
    let requests = self.requests
    let producers = self.producers
    let consumers = self.consumers
    self.requests.removeAll()
    self.producers.removeAll()
    self.consumers.removeAll()
    onWritable.removeAll()
    for promise in requests.values { promise.fail(reason) }
    for producer in producers.values { producer.connectionClosed(reason) }
    for consumer in consumers.values { consumer.connectionClosed(reason) }
  }

  private func received(_ command: ProtoBaseCommand) {
    switch command.type {
    case .sendError: producers[command.sendError.producerID]?.received(error: command.sendError)
    case .closeProducer:
      producers.removeValue(forKey: command.closeProducer.producerID)?.closedByBroker(command.closeProducer)
    case .closeConsumer:
      consumers.removeValue(forKey: command.closeConsumer.consumerID)?.closedByBroker(command.closeConsumer)
    case .activeConsumerChange:
      consumers[command.activeConsumerChange.consumerID]?.activeChanged(command.activeConsumerChange.isActive)
    case .topicMigrated: follow(command.topicMigrated)
    case .authChallenge: answerChallenge()
    case .reachedEndOfTopic: consumers[command.reachedEndOfTopic.consumerID]?.reachedEndOfTopic()
    case .error:
      let error = PulsarClientError.broker(command.error.error, command.error.message)
      guard let promise = requests.removeValue(forKey: command.error.requestID) else {
        logger.debug("\(address) reported an error for an unknown request: \(error)")
        return
      }
      promise.fail(error)
    case .producerSuccess where command.producerSuccess.producerReady == false:
      break  // queued for exclusive access; the same request is answered again
    default:
      guard let id = command.answeredRequestID else {
        logger.debug("\(address) sent unexpected command \(command.type)")
        return
      }
      requests.removeValue(forKey: id)?.succeed(command)
    }
  }

  private func follow(_ command: ProtoCommandTopicMigrated) {
    let url = address.isTLS ? command.brokerServiceURLTls : command.brokerServiceURL
    // Credentials that were sent over TLS must not follow to a plaintext port.
    guard let region = try? ServiceAddress(url), region.isTLS == address.isTLS else {
      return logger.warning("ignored topic migration without a usable service URL", metadata: ["url": "\(url)"])
    }
    switch command.resourceType {
    case .producer: (producers[command.resourceID] as? any MigrationFollower)?.migrated(to: region)
    case .consumer: (consumers[command.resourceID] as? any MigrationFollower)?.migrated(to: region)
    }
  }

  private func answerChallenge() {
    guard let authenticationSupplier else { return }
    Task(on: eventLoop) { [self] in
      do {
        let (method, data) = try await authenticationSupplier()
        let answer = ProtoCommandAuthResponse.with { answer in
          answer.protocolVersion = PulsarProtocol.version
          (answer.response.authMethodName, answer.response.authData) = (method, .init(data))
        }
        eventLoop.execute { self.send(ProtoBaseCommand(answer)) }
      } catch {
        eventLoop.execute { self.close(.connection("failed to refresh credentials: \(ErrorText.describe(error))")) }
      }
    }
  }

  private func checkAlive() {
    guard heardSinceKeepAlive else {
      let seconds = 2 * keepAliveInterval.nanoseconds / 1_000_000_000
      close(.connection("no data received from \(address) for \(seconds) s"))
      return
    }
    heardSinceKeepAlive = false
    var buffer = ByteBuffer(capacity: 16)
    PulsarFrameEncoder.encodePing(into: &buffer)
    connection.writeAndFlush(buffer)
  }
}

extension ProtoBaseCommand {
  /// The id of the request that this command answers.
  fileprivate var answeredRequestID: UInt64? {
    switch type {
    case .success: success.requestID
    case .producerSuccess: producerSuccess.requestID
    case .partitionedMetadataResponse: partitionMetadataResponse.requestID
    case .lookupResponse: lookupTopicResponse.requestID
    case .consumerStatsResponse: consumerStatsResponse.requestID
    case .getLastMessageIDResponse: getLastMessageIDResponse.requestID
    case .getTopicsOfNamespaceResponse: getTopicsOfNamespaceResponse.requestID
    case .getSchemaResponse: getSchemaResponse.requestID
    case .getOrCreateSchemaResponse: getOrCreateSchemaResponse.requestID
    case .meridianLinkResponse: meridianLinkResponse.requestID
    case .ackResponse: ackResponse.hasRequestID ? ackResponse.requestID : nil
    case .tcClientConnectResponse: tcClientConnectResponse.requestID
    default: transactionResponse?.requestID
    }
  }
}
