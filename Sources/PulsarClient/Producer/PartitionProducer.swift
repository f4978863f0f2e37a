import Bytes
import EventLoops
import PulsarWire
import Telemetry
import Transport

/// The producer of one topic partition: batches, numbers, sends, and sends again after every reconnect, in order.
///
/// Confined to `eventLoop`, but for ``submit(_:completion:)`` and the waiting for room.
final class PartitionProducer: ConnectionProducer, @unchecked Sendable {
  typealias Completion = @Sendable (Result<MessageID, PulsarClientError>) -> Void

  enum State {
    case connecting
    case open(PulsarConnection)
    case failed(PulsarClientError)
    case closed
  }

  let topic: String
  let partition: Int32
  let eventLoop: any EventLoop
  private(set) var name: String
  var lastSequencePushed: Int64
  /// Repeated at a reconnect. It shows a broker where a shared producer was attached.
  private var topicEpoch: UInt64?
  private let client: PulsarClient
  let configuration: ProducerConfiguration
  let id: UInt64
  let logger: Logger
  var state = State.connecting
  /// Why it could not be opened again since it was open.
  var trouble: PulsarClientError?
  private var epoch: UInt64 = 0
  private(set) var schemaVersion: ByteBuffer?
  var pending = PendingSends<SentEntry>()
  /// The frames that have not gone to the connection yet.
  var unsent: SentEntry.Frames?
  /// Of the message that is sent by itself.
  var single = MessageMetadata(producerName: "", sequenceID: 0, publishTimeMs: 0)
  /// Of the messages that are being enqueued. No batch outlasts it.
  private(set) var transaction: TransactionID? {
    didSet { (single.txnMostBits, single.txnLeastBits) = (transaction?.coordinator, transaction?.number) }
  }
  var batch = BatchBuilder()
  var batchFirst: (sequence: UInt64, message: Message)?
  var batchLastSequence: UInt64 = 0
  var batchReserved = 0
  var lastBatchBytes = 0
  var batchCompletions: [Completion] = []
  var batchTimer: Scheduled<Void>?
  private var timeoutTask: RepeatedTask?
  var backoff: Backoff
  var generator = Chance()
  var flushWaiters: [(until: Int, promise: EventLoopPromise<Void>)] = []
  var entriesSent = 0
  /// Where the message whose chunks are being acknowledged begins.
  var firstChunk: MessageID.Chunk?
  /// The largest entry that the broker takes, as far as it is known.
  private(set) var maxMessageSize = PulsarProtocol.defaultMaxMessageSize
  /// When messages were last taken from the inbox.
  private(set) var time = (now: NIODeadline.distantPast, wallMs: Int64(0))
  var needsFlush = false
  var isClosing = false

  private struct Submitted {
    let message: Message
    let completion: Completion
  }

  /// What other threads may see: messages on their way to the loop, how much waits, and who waits for room.
  private struct Room {
    var inbox: [Submitted] = []
    var isDrainScheduled = false
    var isWakingScheduled = false
    var messages = 0
    var bytes = 0
    var waiters: [CheckedContinuation<Void, Never>] = []
  }
  private var migratedRegion: ServiceAddress?
  private let room = NIOLockedValueBox(Room())

  init(client: PulsarClient, topic: String, partition: Int32, configuration: ProducerConfiguration, logger: Logger) {
    self.client = client
    self.topic = topic
    self.partition = partition
    self.configuration = configuration
    self.logger = logger
    eventLoop = client.group.next()
    id = client.makeID()
    name = configuration.name ?? ""
    lastSequencePushed = configuration.initialSequenceID ?? -1
    backoff = Backoff(client.configuration.backoff)
  }

  // MARK: - Room

  /// Takes a message if there is room for it; any thread. Messages of one thread stay in order, and many cross to the
  /// loop in one hop.
  ///
  /// - Returns: whether it was taken; if not, `completion` is not called.
  func submit(_ message: Message, completion: @escaping Completion) -> Bool {
    let bytes = message.payload.readableBytes
    let (isTaken, schedules) = room.withLockedValue { room in
      guard
        room.messages < configuration.maxPendingMessages,
        room.messages == 0 || room.bytes + bytes <= configuration.maxPendingBytes
      else { return (false, false) }
      room.messages += 1
      room.bytes += bytes
      room.inbox.append(Submitted(message: message, completion: completion))
      defer { room.isDrainScheduled = true }
      return (true, !room.isDrainScheduled)
    }
    if schedules { eventLoop.execute { self.drainInbox() } }
    return isTaken
  }

  /// Takes the messages of a transaction, as there is room for them; any thread. Returns their receipts.
  func submit(_ messages: [Message], in transaction: TransactionID) async -> [EventLoopFuture<MessageID>] {
    let receipts: [EventLoopPromise<MessageID>] = messages.map { _ in eventLoop.makePromise(of: MessageID.self) }
    var next: Int = 0
    while next < messages.count {
      let taken: Range<Int> = next..<next + reserve(messages[next...])
      next = taken.upperBound
      if !taken.isEmpty {
        eventLoop.execute { self.enqueue(zip(messages[taken], receipts[taken]), in: transaction) }
      }
      if next < messages.count { await waitForRoom(messages[next].payload.readableBytes) }
    }
    return receipts.map(\.futureResult)
  }

  /// Returns for how many of the first messages there was room.
  private func reserve(_ messages: ArraySlice<Message>) -> Int {
    room.withLockedValue { room in
      for (count, message) in messages.enumerated() {
        let bytes: Int = message.payload.readableBytes
        guard room.messages < configuration.maxPendingMessages,
          room.messages == 0 || room.bytes + bytes <= configuration.maxPendingBytes
        else { return count }
        room.messages += 1
        room.bytes += bytes
      }
      return messages.count
    }
  }

  private func enqueue(_ messages: some Sequence<(Message, EventLoopPromise<MessageID>)>, in id: TransactionID) {
    // Plain messages that were submitted before go first, in a batch of their own.
    drainInbox()
    sendBatch()
    transaction = id
    for (message, receipt) in messages {
      enqueue(message) { result in
        switch result {
        case .success(let id): receipt.succeed(id)
        case .failure(let error): receipt.fail(error)
        }
      }
    }
    sendBatch()
    transaction = nil
  }

  func drainInbox() {
    let messages = room.withLockedValue { room in
      room.isDrainScheduled = false
      defer { room.inbox = [] }
      return room.inbox
    }
    time = (.now(), WallClock.nowMs())
    // Through a span they are not copied.
    let submitted = messages.span
    for index in submitted.indices { enqueue(submitted[index].message, submitted[index].completion) }
  }

  /// Waits until something was stored, then a reservation is worth another try; any thread.
  func waitForRoom(_ bytes: Int) async {
    await withCheckedContinuation { continuation in
      let resumeNow = room.withLockedValue { room in
        if room.messages == 0 { return true }
        if room.messages < configuration.maxPendingMessages, room.bytes + bytes <= configuration.maxPendingBytes {
          return true
        }
        room.waiters.append(continuation)
        return false
      }
      if resumeNow { continuation.resume() }
    }
  }

  func release(messages: Int, bytes: Int) {
    let wakes = room.withLockedValue { room in
      room.messages -= messages
      room.bytes -= bytes
      guard !room.isWakingScheduled, !room.waiters.isEmpty else { return false }
      room.isWakingScheduled = true
      return true
    }
    // Behind all receipts of this read: whoever waits then finds room for many.
    if wakes { eventLoop.execute { self.wakeWaiters() } }
  }

  private func wakeWaiters() {
    let waiters = room.withLockedValue { room in
      room.isWakingScheduled = false
      defer { room.waiters = [] }
      return room.waiters
    }
    for waiter in waiters { waiter.resume() }
  }

  /// What is reserved now: messages and bytes; any thread.
  var reserved: (messages: Int, bytes: Int) { room.withLockedValue { ($0.messages, $0.bytes) } }

  // MARK: - Opening and closing

  /// Opens the producer; fails if the broker refuses it for good.
  func open() async throws {
    try await client.retrying("producer on \(topic)", on: eventLoop) { _ in self.connect() }
    let interval = TimeAmount.milliseconds(250)
    try await eventLoop.submit {
      guard let timeout = self.configuration.sendTimeout else { return }
      switch self.state {
      case .closed, .failed: return
      case .connecting, .open: break
      }
      // Until it ends. One weak reference would slow down every other reference to it.
      self.timeoutTask = self.eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { _ in
        self.failTimedOut(timeout)
      }
    }.get()
  }

  func connect() -> EventLoopFuture<Void> {
    client.connectionToOwner(of: topic, migratedTo: migratedRegion, on: eventLoop, slot: Int(id)).flatMap {
      connection in
      var request = ProtoCommandProducer()
      request.topic = self.topic
      request.producerID = self.id
      request.requestID = connection.makeID()
      if !self.name.isEmpty { request.producerName = self.name }
      request.userProvidedProducerName = self.configuration.name != nil
      request.epoch = self.epoch
      if let topicEpoch = self.topicEpoch { request.topicEpoch = topicEpoch }
      request.producerAccessMode = self.configuration.accessMode
      if let schema = self.configuration.schema { request.schema = schema }
      request.metadata = self.configuration.properties.map { property in
        var pair = ProtoKeyValue()
        pair.key = property.key
        pair.value = property.value
        return pair
      }
      self.epoch += 1
      connection.register(self, id: self.id)
      return connection.request(ProtoBaseCommand(request), id: request.requestID).map { answer in
        self.opened(connection, answer.producerSuccess)
      }.flatMapErrorThrowing { error in
        connection.unregister(producer: self.id)
        throw error
      }
    }
  }

  private func opened(_ connection: PulsarConnection, _ success: ProtoCommandProducerSuccess) {
    guard case .connecting = state else {
      abandon(connection)
      return
    }
    state = .open(connection)
    trouble = nil
    backoff.reset()
    name = success.producerName
    single.producerName = name
    topicEpoch = success.hasTopicEpoch && configuration.accessMode == .shared ? success.topicEpoch : nil
    if success.hasSchemaVersion { schemaVersion = ByteBuffer(bytes: success.schemaVersion) }
    if configuration.initialSequenceID == nil, lastSequencePushed < success.lastSequenceID {
      lastSequencePushed = success.lastSequenceID
    }
    // The limit may be another one than that of the broker before, or was not known yet.
    maxMessageSize = connection.maxMessageSize
    let tooLarge = Set(
      pending.entries.lazy.filter { $0.payload.size > self.maxMessageSize }.map { $0.firstSequence })
    for entry in pending.remove(where: { tooLarge.contains($0.firstSequence) }) {
      fail(
        entry.payload.completions, entry.bytes, entry.messages,
        .messageTooLarge(size: entry.payload.size, limit: maxMessageSize))
    }
    notifyFlushed()
    unsent = nil
    for entry in pending.entries {
      connection.write(entry.payload.frames.bytes.subslice(entry.payload.frame))
      connection.write(entry.payload.payload)
    }
    connection.flush()
  }

  /// Lets the broker forget the producer, without waiting for it.
  func abandon(_ connection: PulsarConnection) {
    connection.unregister(producer: id)
    var request = ProtoCommandCloseProducer()
    request.producerID = id
    request.requestID = connection.makeID()
    connection.send(ProtoBaseCommand(request))
  }

  /// Waits for the receipts of what was submitted, and closes; without a connection nothing is waited for.
  func close() -> EventLoopFuture<Void> {
    eventLoop.assertInEventLoop()
    drainInbox()
    guard case .open = state else {
      finish(.closed, .closed)
      return eventLoop.makeSucceededVoidFuture()
    }
    isClosing = true
    return flush().flatMapError { _ in self.eventLoop.makeSucceededVoidFuture() }.flatMap {
      guard case .open(let connection) = self.state else {
        self.finish(.closed, .closed)
        return self.eventLoop.makeSucceededVoidFuture()
      }
      self.finish(.closed, .closed)
      var request = ProtoCommandCloseProducer()
      request.producerID = self.id
      request.requestID = connection.makeID()
      return connection.request(ProtoBaseCommand(request), id: request.requestID).map { _ in
        connection.unregister(producer: self.id)
      }.flatMapError { _ in self.eventLoop.makeSucceededVoidFuture() }
    }
  }

  func finish(_ state: State, _ error: PulsarClientError) {
    self.state = state
    batchTimer?.cancel()
    timeoutTask?.cancel()
    failPending(error)
  }
}

extension PartitionProducer: MigrationFollower {
  func migrated(to region: ServiceAddress) { migratedRegion = region }
}
