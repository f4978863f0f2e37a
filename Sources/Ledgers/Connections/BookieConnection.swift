import BookieWire
import Bytes
import EventLoops
import Queues
import Telemetry
import Transport

/// One loop's connection to one bookie, over TCP or within the process. Confined to `eventLoop`.
///
/// Connects when there is something to send; sends once per turn of the loop; when the bookie is gone everything
/// outstanding fails at once. No completion runs before the call that it belongs to has returned.
final class BookieConnection: @unchecked Sendable {
  private enum State {
    case idle
    case connecting
    case negotiating(Connection)
    case network(Connection, hasRequestIDs: Bool)
    case local(any LocalBookieConnection)
    case backingOff(until: NIODeadline)
    case shutDown
  }

  let bookieID: String
  let eventLoop: any EventLoop
  private let directory: BookieDirectory
  private let configuration: LedgerClientConfiguration
  private let logger: Logger
  /// Whether successes and failures count toward the bookie's placement and quarantine.
  private let affectsReputation: Bool

  private var state = State.idle
  private var epoch: UInt64 = 0
  private var table = BookieRequestTable()
  private var outbox: [BookieRequest] = []
  private var runs: [AddRun] = []
  /// The runs that a local bookie is being handed. Empty otherwise, and kept for its memory.
  private var submitted: [AddRun] = []
  private var refused: [BookieRequestTable.Waiter] = []
  private var isFlushScheduled = false
  private var isTimerScheduled = false
  private var lastReceived = NIODeadline.now()
  private var failedAttempts = 0
  private var lastStored: NIODeadline = .distantPast
  private var plain = PlainRequests()
  /// What has to wait for an answer that it could be taken for.
  private var held: [BookieRequest] = []
  private var batchReads = BatchReadSupport()
  private var addLatency = MovingMean()

  init(
    bookieID: String, eventLoop: any EventLoop, directory: BookieDirectory, configuration: LedgerClientConfiguration,
    logger: Logger, affectsReputation: Bool = true
  ) {
    self.bookieID = bookieID
    self.eventLoop = eventLoop
    self.directory = directory
    self.configuration = configuration
    self.logger = logger
    self.affectsReputation = affectsReputation
  }

  /// Bytes of memory that adds take which the bookie has not answered.
  var queuedBytes: Int { table.addBytes }

  /// How long adds take of late, or have been waiting if that is longer; nil without any.
  func addLatency(now: NIODeadline) -> TimeAmount? {
    let waiting = table.oldestAdd.map { now - $0 }
    guard let mean = addLatency.value else { return waiting }
    return max(mean, waiting ?? .zero)
  }

  /// Forgets how long adds took, which says little once it is old.
  func forgetAddLatency() { addLatency = MovingMean() }

  // MARK: Requests

  /// Stores an entry; the bytes are shared, not copied.
  func add(
    _ bytes: EntryBytes, ledgerID: LedgerID, entryID: EntryID, flags: BookieRequestFlags, key: LedgerMasterKey,
    receiver: any BookieAddReceiver, slot: Int, generation: UInt32
  ) {
    guard let id = admit(.add(receiver, [.init(id: entryID, size: bytes.count)], slot: slot, generation: generation))
    else { return }
    outbox.append(
      .add(AddRequest(requestID: id, flags: flags, masterKey: key, ledgerID: ledgerID, entryID: entryID, entry: bytes)))
  }

  /// Stores a run of entries.
  func add(_ run: consuming AddRun, receiver: any BookieAddReceiver, slot: Int, generation: UInt32) {
    guard let id = admit(.add(receiver, run.entries[...], slot: slot, generation: generation)) else { return }
    run.firstRequestID = id
    runs.append(run)
  }

  /// The first request id of adds; nil if they are refused.
  private func admit(_ adds: BookieRequestTable.Waiter) -> UInt64? {
    eventLoop.assertInEventLoop()
    scheduleFlush()
    let wasBehind = table.isBehind
    if table.hasRoom(for: adds, budget: configuration.maximumQueuedBytesPerBookie) {
      return table.register(adds, now: .now(), timeout: configuration.addEntryTimeout)
    }
    if !wasBehind {
      logger.warning(
        "bookie is too far behind the rest of its ensemble; pausing writes to it until it catches up",
        metadata: ["bookie": "\(bookieID)", "bytes": "\(table.addBytes)"])
    }
    refused.append(adds)
    return nil
  }

  /// Reads an entry, or the last one (`ReadRequest.lastEntry`); fences first if a key is given.
  /// The code is nil if the bookie did not answer.
  func read(
    ledgerID: LedgerID, entryID: EntryID, fencingKey: LedgerMasterKey? = nil, flags: BookieRequestFlags = [],
    completion: @escaping (BookieReturnCode?, ByteBuffer?) -> Void
  ) {
    eventLoop.assertInEventLoop()
    let id = table.register(.read(completion), now: .now(), timeout: configuration.readEntryTimeout)
    outbox.append(
      .read(
        ReadRequest(
          requestID: id, flags: fencingKey == nil ? flags : flags.union([.fencing, .highPriority]), ledgerID: ledgerID,
          entryID: entryID, masterKey: fencingKey)))
    scheduleFlush()
  }

  /// Reads up to `count` entries from `from` on, about `maxBytes` at most: fewer may come, and one by one from a bookie
  /// that knows no batches.
  func batchRead(
    ledgerID: LedgerID, from: EntryID, count: Int, stride: Int = 1, maxBytes: Int,
    completion: @escaping (BookieReturnCode?, BufferList<ByteBuffer>) -> Void
  ) {
    eventLoop.assertInEventLoop()
    let wanted = BookieRequestTable.BatchRead(
      ledgerID: ledgerID, from: from, count: count, stride: stride, maxBytes: maxBytes, completion: completion)
    guard batchReads.mayBeUsed else { return readOneByOne(wanted) }
    let id = table.register(.batchRead(wanted), now: .now(), timeout: configuration.readEntryTimeout)
    outbox.append(
      .batchRead(
        BatchReadRequest(
          requestID: id, flags: .init(stride: stride), ledgerID: ledgerID, startEntryID: from,
          maxCount: Int32(clamping: count),
          maxSize: Int64(min(maxBytes, configuration.maximumFrameSize)))))
    scheduleFlush()
  }

  private func readOneByOne(_ wanted: BookieRequestTable.BatchRead) {
    let gathering = GatheredReads(wanted)
    for index in 0..<gathering.count {
      read(ledgerID: wanted.ledgerID, entryID: wanted.from + EntryID(index * wanted.stride)) {
        gathering.answered(index, $0, $1)
      }
    }
  }

  /// Closes the connection for good.
  func shutdown() {
    eventLoop.assertInEventLoop()
    switch state {
    case .negotiating(let socket), .network(let socket, _): socket.close()
    case .local(let connection): connection.close()
    case .idle, .connecting, .backingOff, .shutDown: break
    }
    state = .shutDown
    epoch += 1
    failAll()
  }

  // MARK: Sending

  private func scheduleFlush() {
    guard !isFlushScheduled else { return }
    isFlushScheduled = true
    eventLoop.execute { self.flush() }
  }

  private func flush() {
    isFlushScheduled = false
    if !refused.isEmpty {
      let now = refused
      refused.removeAll()
      for waiter in now { waiter.fail(.tooManyRequests) }
    }
    guard !outbox.isEmpty || !runs.isEmpty else { return }
    switch state {
    case .idle: connect()
    case .backingOff(let until) where until <= .now(): connect()
    case .backingOff, .shutDown: failAll()
    case .connecting, .negotiating: break
    case .local(let connection):
      let others: [BookieRequest] = exchange(&outbox, with: [])
      swap(&runs, &submitted)
      if !submitted.isEmpty { connection.submit(runs: submitted) }
      submitted.removeAllForReuse()
      if !others.isEmpty { connection.submit(others) }
    case .network(let socket, let hasRequestIDs):
      send(on: socket, hasRequestIDs: hasRequestIDs)
    }
    scheduleTimer()
  }

  private func send(on socket: Connection, hasRequestIDs: Bool) {
    var writer = BookieFrameWriter()
    let emit = { (bytes: ByteBuffer) in socket.write(bytes) }
    func send(_ request: BookieRequest) {
      if hasRequestIDs {
        writer.append(request, emit: emit)
      } else if plain.mayBeMistaken(request) {
        held.append(request)
      } else {
        writer.append(plain.sent(request), emit: emit)
      }
    }
    for run in runs { for index in run.entries.indices { send(run.request(at: index)) } }
    for request in outbox { send(request) }
    runs.removeAll(keepingCapacity: true)
    outbox.removeAll(keepingCapacity: true)
    writer.finish(emit: emit)
    socket.flush()
  }

  // MARK: Connecting

  private func connect() {
    epoch += 1
    let attempt = epoch
    if let service = configuration.localBookies?.service(bookieID) {
      let connection = service.connect(
        on: eventLoop, onResponses: { [weak self] in self?.received($0, epoch: attempt) },
        onClose: { [weak self] in self?.closed(epoch: attempt) })
      // The bookie may have stopped while it was being called.
      guard epoch == attempt else { return }
      state = .local(connection)
      if affectsReputation { directory.noteSuccess(of: bookieID) }
      return flush()
    }
    state = .connecting
    let isStale = failedAttempts > 0
    Task(on: eventLoop) { [self] in
      let info = await directory.resolve(bookieID, isStale: isStale)
      eventLoop.execute { self.dial(info, attempt) }
    }
  }

  private func dial(_ info: BookieInfo?, _ attempt: UInt64) {
    guard epoch == attempt else { return }
    guard let info else {
      logger.debug("bookie is not registered", metadata: ["bookie": "\(bookieID)"])
      return closed(epoch: attempt)
    }
    let (tls, maximumFrameLength) = (configuration.tls, configuration.maximumFrameSize)
    Connection.connect(host: info.host, port: info.port, on: eventLoop, timeout: configuration.connectTimeout) { _ in
      BookieSocket(self, epoch: attempt, tls: tls, host: info.host, maximumFrameLength: maximumFrameLength)
    }.whenComplete { result in
      switch result {
      case .success(let socket): self.connected(socket, attempt)
      case .failure(let error):
        self.noteError(error, epoch: attempt)
        self.closed(epoch: attempt)
      }
    }
  }

  private func connected(_ socket: Connection, _ attempt: UInt64) {
    guard epoch == attempt, case .connecting = state else { return socket.close() }
    state = .negotiating(socket)
    eventLoop.scheduleTask(in: configuration.connectTimeout) {
      if case .negotiating(let socket) = self.state, self.epoch == attempt { socket.close() }
    }
  }

  // MARK: Events

  /// Answers arrived.
  func received(_ responses: [BookieResponse], epoch: UInt64) {
    eventLoop.assertInEventLoop()
    guard epoch == self.epoch else { return }
    lastReceived = .now()
    var rest = responses[...]
    while let response = rest.popFirst() {
      switch response {
      case .auth(let answer): negotiated(answer)
      case .add(var add):
        while case .add(let next)? = rest.first, add.absorb(next) { rest.removeFirst() }
        answered(add)
      case .read(let read):
        let key = PlainRequests.Key(ledgerID: read.ledgerID, entryID: read.entryID, isAdd: false)
        waiter(read.requestID, key)?.waiter.answer(response)
      case .batchRead(let read):
        guard let (waiter, _) = table.take(read.requestID, now: lastReceived) else { continue }
        if case .batchRead(let wanted) = waiter, batchReads.answered(read.code) {
          readOneByOne(wanted)
        } else {
          waiter.answer(response)
        }
      }
    }
    if !held.isEmpty {
      outbox = held + outbox
      held.removeAll()
      scheduleFlush()
    }
  }

  private func answered(_ add: AddResponse) {
    let key = PlainRequests.Key(ledgerID: add.ledgerID, entryID: add.entryID, isAdd: true)
    if add.code == .ok { lastStored = lastReceived }
    if add.code == .tooManyRequests, lastStored + configuration.addEntryTimeout > lastReceived {
      directory.noteBusy(bookieID)
    }
    var done = 0
    while done < add.count {
      let found = waiter(add.requestID.map { $0 &+ UInt64(done) }, count: add.count - done, key)
      done += found?.waiter.count ?? 1
      guard let found else { continue }
      addLatency.add(lastReceived - found.since)
      found.waiter.answer(.add(add))
    }
  }

  /// The connection is gone, or could not be made.
  func closed(epoch: UInt64) {
    eventLoop.assertInEventLoop()
    guard epoch == self.epoch else { return }
    self.epoch += 1
    var unserved: [BookieRequestTable.BatchRead] = []
    switch state {
    case .network(_, let hasRequestIDs):
      failedAttempts = 0
      state = .idle
      // A bookie from before batch reads hangs up on them.
      if !hasRequestIDs, table.hasBatchReads, batchReads.hungUp() {
        unserved = table.takeBatchReads()
        logger.info(
          "bookie does not support batch reads; reading entries one at a time", metadata: ["bookie": "\(bookieID)"])
      }
    case .local:
      failedAttempts = 0
      state = .idle
    case .idle, .connecting, .negotiating, .backingOff:
      failedAttempts += 1
      let shortest = max(1, configuration.maximumReconnectDelay.nanoseconds / 100)
      let delay = min(configuration.maximumReconnectDelay.nanoseconds, shortest << Int64(min(failedAttempts - 1, 10)))
      state = .backingOff(until: .now() + .nanoseconds(delay))
    case .shutDown: break
    }
    if unserved.isEmpty, affectsReputation { directory.noteFailure(of: bookieID) }
    failAll()
    for wanted in unserved { readOneByOne(wanted) }
  }

  func noteError(_ error: any Error, epoch: UInt64) {
    guard epoch == self.epoch else { return }
    logger.info("connection to bookie failed", metadata: ["bookie": "\(bookieID)", "error": "\(error)"])
  }

  private func negotiated(_ answer: BookieAuthMessage) {
    guard case .negotiating(let socket) = state else { return }
    failedAttempts = 0
    if affectsReputation { directory.noteSuccess(of: bookieID) }
    state = .network(socket, hasRequestIDs: answer.pluginName == BookieAuthMessage.requestIDPluginName)
    flush()
  }

  private func waiter(
    _ id: UInt64?, count: Int = 1, _ key: PlainRequests.Key
  ) -> (waiter: BookieRequestTable.Waiter, since: NIODeadline)? {
    if let id { return table.take(id, count: count, now: lastReceived) }
    while let next = plain.next(key) {
      if let found = table.take(next, now: lastReceived) { return found }
    }
    return nil
  }

  private func failAll() {
    outbox.removeAll()
    runs.removeAll()
    held.removeAll()
    plain = PlainRequests()
    for waiter in table.takeAll() { waiter.fail() }
  }

  // MARK: Time

  private func scheduleTimer() {
    guard !isTimerScheduled, !table.isEmpty else { return }
    isTimerScheduled = true
    let period = min(configuration.addEntryTimeout, configuration.readEntryTimeout).nanoseconds / 10
    eventLoop.scheduleTask(in: .nanoseconds(max(1_000_000, period))) {
      self.isTimerScheduled = false
      self.expire()
      self.scheduleTimer()
    }
  }

  private func expire() {
    let now = NIODeadline.now()
    let expired = table.takeExpired(
      now: now, shortest: min(configuration.addEntryTimeout, configuration.readEntryTimeout))
    guard !expired.isEmpty else { return }
    let count = expired.reduce(0) { $0 + $1.count }
    logger.info(
      "bookie requests timed out", metadata: ["bookie": "\(bookieID)", "count": "\(count)"])
    // A bookie whose journal hangs still answers reads.
    let hasAdds: Bool = expired.contains { if case .add = $0 { true } else { false } }
    if (hasAdds ? lastStored : lastReceived) + configuration.readEntryTimeout > now { directory.noteBusy(bookieID) }
    if affectsReputation { directory.noteFailure(of: bookieID, count: min(count, 10)) }
    for waiter in expired { waiter.fail() }
    // A peer that has been silent for as long as a request may take is not worth waiting for; nor is one that takes no
    // bytes, whose requests we no longer count but still hold.
    let isSilent = lastReceived + configuration.readEntryTimeout <= now
    switch state {
    // Without request ids an answer that comes too late would be taken for that to a later request.
    case .network(let socket, let hasRequestIDs) where isSilent || !socket.isWritable || !hasRequestIDs:
      socket.close()
    case .local(let connection) where isSilent:
      connection.close()
      closed(epoch: epoch)
    default: break
    }
  }
}
