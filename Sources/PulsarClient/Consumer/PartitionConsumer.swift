import Bytes
import EventLoops
import PulsarWire
import Queues
import Telemetry
import Transport

/// The consumer of one topic partition: subscribes, takes entries apart, acknowledges, and subscribes again when the
/// connection breaks.
///
/// Confined to `eventLoop`, but for ``submit(_:)``.
final class PartitionConsumer: ConnectionConsumer, @unchecked Sendable {
  /// What the application says of a message.
  enum Word {
    /// The promise is kept when the broker has confirmed it.
    case acknowledge(MessageID, EventLoopPromise<Void>? = nil)
    case acknowledgeCumulative(MessageID, EventLoopPromise<Void>? = nil)
    case acknowledgeAll(ArraySlice<MessageID>)
    case negativeAcknowledge(MessageID)
  }

  enum State {
    case connecting
    case open(PulsarConnection)
    case closed
  }

  let topic: String
  /// Index in the queue, and partition of the topic or -1.
  let index: Int
  let partition: Int32
  let eventLoop: any EventLoop
  let client: PulsarClient
  let subscription: String
  let configuration: ConsumerConfiguration
  /// Where a consumer without a durable subscription begins; `nil` for a durable one.
  var start: StartPoint?
  let isDurable: Bool
  let queue: MessageQueue
  let id: UInt64
  let logger: Logger
  var state = State.connecting
  var acks: AckTracker
  var nacks: NegativeAckTracker
  var chunks: ChunkAssembler
  /// Set while the broker moves the subscription: what still comes is of before, and waits for the broker's answer.
  var isSeeking = false
  var heldWhileSeeking: [(MessageCommand, ByteBuffer)] = []
  /// Where a consumer of its own position has to begin again for the sake of messages in chunks.
  var resumeAt: AckTracker.Entry?
  private(set) var isActive = true
  var hasReachedEnd = false
  var corruptEntries = 0
  private var isConnectPending = false
  var epoch: UInt64 = 0
  var gathered = Deque<ReceivedMessage>()
  /// Of the last entry.
  var sender: ReceivedMessage.Sender?
  var dropped = 0
  var ackTimer: Scheduled<Void>?
  var nackTimer: Scheduled<Void>?
  private var migratedRegion: ServiceAddress?
  private var backoff: Backoff
  private var generator = Chance()
  let inbox = NIOLockedValueBox<(words: [Word], isScheduled: Bool)>(([], false))
  /// Tasks that wait until the broker has said that it knows of what they acknowledged.
  var receiptWaiters: [EventLoopPromise<Void>] = []

  init(
    client: PulsarClient, topic: String, index: Int, partition: Int32, subscription: String, start: StartPoint?,
    isDurable: Bool, configuration: ConsumerConfiguration, queue: MessageQueue, logger: Logger
  ) {
    self.client = client
    self.topic = topic
    self.index = index
    self.partition = partition
    self.subscription = subscription
    self.start = start
    self.isDurable = isDurable
    self.configuration = configuration
    self.queue = queue
    self.logger = logger
    eventLoop = client.group.next()
    id = client.makeID()
    acks = AckTracker(
      acknowledgesIndexes: configuration.acknowledgesBatchIndexes, maxGroupSize: configuration.acknowledgementGroupSize)
    nacks = NegativeAckTracker(delay: configuration.negativeAcknowledgementDelay)
    chunks = ChunkAssembler(
      maxPending: configuration.maxPendingChunkedMessages, maxBytes: configuration.maxMessageBytes)
    backoff = Backoff(client.configuration.backoff)
  }

  // MARK: - Opening

  /// Opens the consumer; fails if the broker refuses it for good.
  func open() async throws {
    try await client.retrying("consumer on \(topic)", on: eventLoop) { _ in self.connect() }
  }

  private func connect() -> EventLoopFuture<Void> {
    client.connectionToOwner(of: topic, migratedTo: migratedRegion, on: eventLoop, slot: Int(id)).flatMap {
      connection in
      // What was taken before does not come again; what waits in the queue does.
      let opening = self.queue.reopen(self.index)
      self.epoch = opening.epoch
      self.gathered.removeAll(keepingCapacity: true)
      self.heldWhileSeeking = []
      self.dropped = 0
      // A message whose first chunks came already is to come again from its first.
      self.resumeAt = self.chunks.oldest ?? self.resumeAt
      self.chunks.reset()
      self.nacks.reset()
      self.acks.resubscribed()
      if !self.isDurable, let last = opening.lastTaken {
        self.start = StartPoint(last, isInclusive: false)
      }
      let request = self.subscribeRequest(connection.makeID())
      connection.register(self, id: self.id)
      return connection.request(ProtoBaseCommand(request), id: request.requestID).map { _ in
        self.opened(connection, permits: opening.permits)
      }.flatMapErrorThrowing { error in
        connection.unregister(consumer: self.id)
        throw error
      }
    }
  }

  private func subscribeRequest(_ requestID: UInt64) -> ProtoCommandSubscribe {
    var request = ProtoCommandSubscribe()
    request.topic = topic
    request.subscription = subscription
    request.subType = configuration.subscriptionType.wire
    request.consumerID = id
    request.requestID = requestID
    if let name = configuration.name { request.consumerName = name }
    request.priorityLevel = configuration.priorityLevel
    request.durable = isDurable
    if configuration.replicateSubscriptionState { request.replicateSubscriptionState = true }
    request.readCompacted = configuration.readsCompacted
    request.initialPosition = configuration.initialPosition == .earliest ? .earliest : .latest
    request.metadata = configuration.properties.map { $0.wire }
    request.subscriptionProperties = configuration.subscriptionProperties.map { $0.wire }
    if let schema = configuration.schema { request.schema = schema }
    if configuration.subscriptionType == .keyShared {
      var meta = ProtoKeySharedMeta()
      meta.keySharedMode = .autoSplit
      request.keySharedMeta = meta
    }
    if !isDurable, let start {
      var id = start.id.wire
      id.batchIndex = start.id.batchIndex
      if let resumeAt, resumeAt < AckTracker.Entry(ledgerID: id.ledgerID, entryID: id.entryID) {
        id = MessageIDData(ledgerID: resumeAt.ledgerID, entryID: resumeAt.entryID, partition: id.partition)
      }
      request.startMessageID = id.proto
      if let sinceMs = start.sinceMs {
        // In whole seconds, at least one: rather a message too many than one too few.
        request.startMessageRollbackDurationSec = UInt64(max(0, WallClock.nowMs() - max(0, sinceMs)) / 1000 + 1)
      }
    }
    return request
  }

  private func opened(_ connection: PulsarConnection, permits: Int) {
    guard case .connecting = state else {
      sendClose(connection, connection.makeID())
      return
    }
    state = .open(connection)
    isSeeking = false
    backoff.reset()
    // What is acknowledged before the first permit is not delivered again.
    sendAcknowledgements()
    grant(permits)
  }

  func grant(_ permits: Int) {
    guard case .open(let connection) = state, permits > 0 else { return }
    connection.send(FlowCommand(consumerID: id, messagePermits: UInt32(clamping: permits)))
  }

  // MARK: - Closing

  func close() -> EventLoopFuture<Void> {
    eventLoop.assertInEventLoop()
    guard let connection = end() else { return eventLoop.makeSucceededVoidFuture() }
    let requestID = connection.makeID()
    var request = ProtoCommandCloseConsumer()
    request.consumerID = id
    request.requestID = requestID
    return connection.request(ProtoBaseCommand(request), id: requestID).map { _ in
      connection.unregister(consumer: self.id)
    }.flatMapError { _ in self.eventLoop.makeSucceededVoidFuture() }
  }

  /// Deletes the subscription; the consumer is closed if that works.
  func unsubscribe() -> EventLoopFuture<Void> {
    eventLoop.assertInEventLoop()
    guard case .open(let connection) = state else {
      return eventLoop.makeFailedFuture(PulsarClientError.connection("the consumer on \(topic) is not connected"))
    }
    drainInbox()
    sendAcknowledgements()
    var request = ProtoCommandUnsubscribe()
    request.consumerID = id
    request.requestID = connection.makeID()
    return connection.request(ProtoBaseCommand(request), id: request.requestID).map { _ in
      connection.unregister(consumer: self.id)
      _ = self.end()
    }
  }

  private func end() -> PulsarConnection? {
    drainInbox()
    sendAcknowledgements()
    ackTimer?.cancel()
    nackTimer?.cancel()
    defer {
      state = .closed
      failReceiptWaiters(.closed)
    }
    guard case .open(let connection) = state else { return nil }
    return connection
  }

  private func sendClose(_ connection: PulsarConnection, _ requestID: UInt64) {
    connection.unregister(consumer: id)
    var request = ProtoCommandCloseConsumer()
    request.consumerID = id
    request.requestID = requestID
    connection.send(ProtoBaseCommand(request))
  }

  // MARK: - From the connection

  func activeChanged(_ isActive: Bool) { self.isActive = isActive }

  func reachedEndOfTopic() { hasReachedEnd = true }

  func closedByBroker(_ command: ProtoCommandCloseConsumer) {
    reconnect(.connection("the broker closed the consumer"))
  }

  func connectionClosed(_ error: PulsarClientError) {
    reconnect(error)
  }

  /// Subscribes again, if it was open.
  func reconnect(_ error: PulsarClientError) {
    guard case .open = state else { return }
    state = .connecting
    logger.debug("resubscribing consumer on \(topic): \(error)")
    scheduleConnect()
  }

  /// Begins again with the oldest message that is not acknowledged. After a request to redeliver, later messages that are on
  /// their way would still come first, and a cumulative acknowledgement of one would cover the others.
  func resubscribe() {
    if case .open(let connection) = state {
      sendAcknowledgements()
      sendClose(connection, connection.makeID())
      reconnect(.connection("a transaction with its acknowledgements was not committed"))
    }
    queue.drop(index)
  }

  func scheduleConnect() {
    guard !isConnectPending else { return }
    isConnectPending = true
    let pause = TimeAmount(backoff.next(using: &generator))
    eventLoop.assumeIsolated().scheduleTask(in: pause) {
      self.isConnectPending = false
      // While a seek is unanswered its subscription is not there to be taken: the answer connects.
      guard case .connecting = self.state, !self.isSeeking else { return }
      self.isConnectPending = true
      self.connect().whenComplete { result in
        self.isConnectPending = false
        guard case .connecting = self.state, case .failure(let error) = result else { return }
        switch error as? PulsarClientError {
        case .closed: self.fail(.closed)
        case .broker(let code, let message)
        where [.authenticationError, .authorizationError, .notAllowedError, .incompatibleSchema].contains(code):
          self.fail(.broker(code, message))
        default: self.scheduleConnect()
        }
      }
    }
  }

  private func fail(_ error: PulsarClientError) {
    _ = end()
    queue.fail(error)
  }
}

extension PartitionConsumer: MigrationFollower {
  func migrated(to region: ServiceAddress) {
    migratedRegion = region
    // These ids mean nothing in the other region.
    _ = acks.drain()
    if isDurable { start = nil }
  }
}

extension MessageProperty {
  var wire: ProtoKeyValue {
    var pair = ProtoKeyValue()
    pair.key = key
    pair.value = value
    return pair
  }
}
