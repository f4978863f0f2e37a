import Telemetry
import Bytes
import EventLoops
import Glibc
import Synchronization

/// One stream of bytes to another program, over TCP or a Unix socket, with TLS inside if asked for.
///
/// Its ``ConnectionOwner`` hears of everything, on `eventLoop`. What is confined to the loop says so; the rest may be used from any
/// thread, and takes effect in the order of the calls. What is flushed during a turn of the loop goes out at its end in one piece.
public final class Connection: @unchecked Sendable {
  /// The loop it lives on.
  public let eventLoop: any EventLoop
  /// This end's address.
  public let localAddress: SocketAddress?
  /// The other end's address.
  public let remoteAddress: SocketAddress?
  /// Completes when the connection is closed, after its owner was told.
  public var closeFuture: EventLoopFuture<Void> { closePromise.futureResult }
  /// Who is at the other end, after a TLS handshake. Confined to the loop.
  public private(set) var peer: TLSPeer?

  /// Whether it is open.
  public var isActive: Bool { active.load(ordering: .relaxed) }
  /// Whether more may be written: false from the time that more than the high mark waits until it is less than the low one.
  public var isWritable: Bool { writable.load(ordering: .relaxed) }

  private enum State {
    /// The first TLS handshake goes on.
    case opening
    case open
    /// What goes out at once still goes out.
    case closing
    case closed
  }

  /// Bytes that are sent at once instead of at the end of the turn.
  private static let muchBytes = 128 << 10
  /// Gathered writes a turn, so that other connections have theirs.
  private static let writesPerTurn = 16

  let wire: any Wire
  private let options: Options
  private let closePromise: EventLoopPromise<Void>
  private let active = Atomic<Bool>(true)
  private let writable = Atomic<Bool>(true)
  private var owner: (any ConnectionOwner)?
  private var openPromise: EventLoopPromise<Connection>?
  private var state = State.opening

  private var readSize: ReadSize
  private var isPaused: Bool
  /// The wire may have something to read.
  private var canRead = false
  private var isReading = false
  private var isReadScheduled = false
  private var hasReceived = false
  /// The other end has closed, or the wire broke: what is left is read even if reading is paused.
  private var isLastRead = false
  private var isInputEnded = false

  private var output = WriteQueue()
  private var canWrite = true
  private var isWriting = false
  private var isTurnEndScheduled = false
  private var isOutputClosing = false
  private var isOutputEnded = false
  private var isWritabilityNews = false
  private var memory: MemoryBudget.Share?
  private var chargedBytes: Int = 0
  /// The bytes that the system has taken. Confined to the loop.
  package private(set) var sentBytes: Int = 0
  /// Why nothing can be sent any more.
  private var writeFailure: SystemError?

  private var tls: TLSSession?
  private var hasBegunHandshake = false
  /// Set while it counts as a stranger's: see ``Reception``.
  var leaveLobby: ((Connection) -> Void)?

  private init(over wire: any Wire, on eventLoop: any EventLoop, options: Options) {
    self.wire = wire
    self.eventLoop = eventLoop
    self.options = options
    localAddress = wire.localAddress
    remoteAddress = wire.remoteAddress
    isPaused = options.isPaused
    readSize = ReadSize(least: options.smallestRead, first: options.firstRead, most: options.largestRead)
    closePromise = eventLoop.makePromise(of: Void.self)
  }

  /// Brings a wire to life, on its loop. `owner` is called at once; without an owner the connection is closed.
  @discardableResult
  public static func open(
    over wire: any Wire, on eventLoop: any EventLoop, tls: TLSContext? = nil, serverHostname: String? = nil,
    options: Options = Options(), promise: EventLoopPromise<Connection>? = nil,
    owner: (Connection) -> (any ConnectionOwner)?
  ) -> Connection {
    eventLoop.assertInEventLoop()
    let connection = Connection(over: wire, on: eventLoop, options: options)
    connection.openPromise = promise
    var failure: TLSError?
    do throws(TLSError) {
      // What the owner writes at once must not go out in the clear.
      connection.tls = try tls.map { context throws(TLSError) in try TLSSession(context, serverHostname) }
    } catch {
      failure = error
    }
    connection.owner = owner(connection)
    connection.begin(failure)
    return connection
  }

  private func begin(_ failure: TLSError?) {
    guard owner != nil, failure == nil else { return close(failure) }
    do {
      try wire.attach(self)
    } catch {
      return close(error)
    }
    // The owner may have closed it already.
    guard state == .opening else { return }
    if let tls { shakeHands(tls, options.handshakeTimeout) } else { becomeOpen() }
  }

  private func becomeOpen() {
    state = .open
    owner?.opened(self)
    let promise = openPromise
    openPromise = nil
    promise?.succeed(self)
  }

  // MARK: - Reading

  /// Stops reading after the buffer at hand. What the other end sent before it closed is handed over all the same.
  public func pauseReading() {
    guard eventLoop.inEventLoop else { return eventLoop.execute { self.pauseReading() } }
    isPaused = true
  }

  /// Goes on reading, in a later turn.
  public func resumeReading() {
    guard eventLoop.inEventLoop else { return eventLoop.execute { self.resumeReading() } }
    guard isPaused else { return }
    isPaused = false
    if canRead, !isReading { readLater() }
  }

  /// Whether the other end has said nothing, though it was listened to. Confined to the loop.
  var isSilent: Bool { !hasReceived && !isPaused }

  private func readLater() {
    guard !isReadScheduled else { return }
    isReadScheduled = true
    eventLoop.executeInNextTurn {
      self.isReadScheduled = false
      self.readTurn()
    }
  }

  private var mayRead: Bool {
    canRead && !isInputEnded && (!isPaused || isLastRead) && (state == .open || state == .opening)
  }

  private func readTurn() {
    guard !isReading, mayRead else { return }
    isReading = true
    var reads = 0
    var wasReceived = false
    var room = ByteBuffer()
    while mayRead, mayHandshake() {
      guard options.allowsRead(after: reads) else {
        readLater()
        break
      }
      reads += 1
      // What the owner kept is not written to again.
      if room.capacity == readSize.next { room.clear() } else { room = ByteBuffer(capacity: readSize.next) }
      switch read(into: &room) {
      case .bytes(0): inputEnds()
      case .bytes(let count):
        // A stream gives all that it has: less than the room is all, unless the end follows.
        if count < room.capacity, !isLastRead { canRead = false }
        readSize.record(count)
        if let tls {
          if decrypt(room, tls) { wasReceived = true }
        } else {
          wasReceived = true
          owner?.received(room, on: self)
        }
      case .wouldBlock:
        canRead = false
        if let writeFailure { close(writeFailure) }
      case .failed(let code):
        let isHandshaking = tls?.isHandshaking == true
        close(isHandshaking ? TLSError.closedDuringHandshake : writeFailure ?? SystemError(code, "receive"))
      }
    }
    isReading = false
    if wasReceived {
      hasReceived = true
      owner?.readCompleted(self)
    }
  }

  /// Whether an accepted connection's handshake may continue in this turn. One that the peer has abandoned is closed.
  private func mayHandshake() -> Bool {
    guard tls?.isHandshaking == true, let budget = options.handshakeBudget else { return true }
    guard isLastRead, !hasBegunHandshake else { return budget.admits(self) }
    close(TLSError.closedDuringHandshake)
    return false
  }

  private func read(into room: inout ByteBuffer) -> WireResult {
    var result = WireResult.wouldBlock
    room.writeWithUnsafeMutableBytes(minimumWritableBytes: readSize.next) { bytes in
      result = wire.read(into: bytes)
      if case .bytes(let count) = result { return count }
      return 0
    }
    return result
  }

  private func inputEnds() {
    isInputEnded = true
    if let writeFailure {
      close(writeFailure)
    } else if tls?.isHandshaking == true {
      close(TLSError.closedDuringHandshake)
    } else {
      if options.allowsHalfClosure { owner?.inputEnded(self) }
      if !options.allowsHalfClosure || isOutputEnded { close() }
    }
  }

  // MARK: - Writing

  /// Queues bytes; they go out after the next ``flush()``. The promise succeeds when the system has taken them.
  public func write(_ bytes: ByteBuffer, promise: EventLoopPromise<Void>? = nil) {
    guard eventLoop.inEventLoop else { return eventLoop.execute { self.write(bytes, promise: promise) } }
    write(bytes, promise: promise, owner: nil)
  }

  /// Confined to the loop.
  /// - Parameter owner: is kept until the bytes have left, and counts them instead of ``chargeOutput(to:)``.
  package func write(_ bytes: ByteBuffer, promise: EventLoopPromise<Void>?, owner: AnyObject?) {
    guard !isOutputClosing, state == .open || state == .opening else {
      promise?.fail(isOutputClosing ? ConnectionError.outputClosed : ConnectionError.closed)
      return
    }
    if let tls { tls.writes.append(bytes, promise, owner: owner) } else { output.append(bytes, promise, owner: owner) }
    if waitingBytes > options.highWriteMark, isWritable {
      writable.store(false, ordering: .relaxed)
      isWritabilityNews = true
      atEndOfTurn()
    }
  }

  /// Lets everything go that was written, at the end of this turn of the loop at the latest.
  public func flush() {
    guard eventLoop.inEventLoop else { return eventLoop.execute { self.flush() } }
    guard state == .open || state == .opening else { return }
    if let tls { tls.writes.markFlush() } else { output.markFlush() }
    if waitingBytes >= Self.muchBytes { writeOut() }
    atEndOfTurn()
  }

  /// Queues bytes and lets them go with everything that was written before.
  public func writeAndFlush(_ bytes: ByteBuffer, promise: EventLoopPromise<Void>? = nil) {
    guard eventLoop.inEventLoop else { return eventLoop.execute { self.writeAndFlush(bytes, promise: promise) } }
    write(bytes, promise: promise)
    flush()
  }

  /// Queues bytes and waits until the system has taken them, with everything that was written before.
  public func send(_ bytes: ByteBuffer) async throws {
    let promise = eventLoop.makePromise(of: Void.self)
    writeAndFlush(bytes, promise: promise)
    try await promise.futureResult.get()
  }

  /// Counts unsent bytes against `memory`, and becomes unwritable sooner when that is short. Confined to the loop.
  package func chargeOutput(to memory: MemoryBudget.Share) {
    guard self.memory == nil, state == .open else { return }
    self.memory = memory
    // The system's own buffer grows to megabytes, and counts against a container's limit too.
    wire.limitUnsent(to: 64 << 10)
  }

  /// The bytes that the system has not taken yet. Confined to the loop.
  package var waitingBytes: Int { output.byteCount + (tls?.writes.byteCount ?? 0) }

  private func atEndOfTurn() {
    guard !isTurnEndScheduled else { return }
    isTurnEndScheduled = true
    eventLoop.atEndOfTurn(self)
  }

  private func writeOut() {
    // A promise may lead back here: the outer call goes on.
    guard !isWriting else { return }
    isWriting = true
    defer { isWriting = false }
    var writes = 0
    while canWrite, writeFailure == nil, state != .closed {
      guard output.hasFlushed || encryptNext() || endOutput() else { break }
      guard writes < Self.writesPerTurn else {
        if state != .closing { eventLoop.executeInNextTurn { self.writeOut() } }
        break
      }
      writes += 1
      switch output.withPieces(wire.write) {
      case .bytes(var count):
        sentBytes &+= count
        while let promise = output.takeSent(&count) { promise.succeed(()) }
      case .wouldBlock: canWrite = false
      case .failed(let code): writeFailed(code)
      }
    }
    var isOverBudget: Bool = false
    if let memory {
      let own: Int = waitingBytes - output.ownedBytes - (tls?.writes.ownedBytes ?? 0)
      memory.charge(own - exchange(&chargedBytes, with: own))
      isOverBudget = !canWrite && waitingBytes > memory.budget.spare
    }
    if isWritable ? isOverBudget : waitingBytes < options.lowWriteMark && !isOverBudget {
      writable.store(!isWritable, ordering: .relaxed)
      isWritabilityNews = true
      atEndOfTurn()
    }
  }

  /// What the other end said before it went is still read.
  private func writeFailed(_ code: CInt) {
    let error = SystemError(code, "send")
    writeFailure = error
    guard state != .closing else { return }
    if isInputEnded { return close(error) }
    isLastRead = true
    canRead = true
    readLater()
  }

  /// Ends this side when everything has gone out, if that was asked for. Answers whether there is more to send.
  private func endOutput() -> Bool {
    guard isOutputClosing, !isOutputEnded, state != .closing, tls?.isHandshaking != true else { return false }
    if let tls, tls.sayGoodbye(into: &output) { return true }
    isOutputEnded = true
    wire.closeOutput()
    if isInputEnded { close() }
    return false
  }

  private func tellWritability() {
    guard isWritabilityNews, state == .open else { return }
    isWritabilityNews = false
    owner?.writabilityChanged(self)
  }

  // MARK: - Closing

  /// Ends this side behind everything that was written; the other end may go on sending. Later writes fail.
  public func closeOutput() {
    guard eventLoop.inEventLoop else { return eventLoop.execute { self.closeOutput() } }
    guard !isOutputClosing else { return }
    flush()
    isOutputClosing = true
    atEndOfTurn()
  }

  /// Closes the connection. What was flushed and goes out at once still does; the rest is dropped.
  /// - Parameter reason: what the owner is told.
  public func close(_ reason: (any Error)? = nil) {
    guard eventLoop.inEventLoop else { return eventLoop.execute { self.close(reason) } }
    guard state == .open || state == .opening else { return }
    let wasOpen = state == .open
    state = .closing
    writeOut()
    if wasOpen, !isOutputEnded, let tls, tls.sayGoodbye(into: &output) { writeOut() }
    end(reason, resets: false)
  }

  /// Closes the connection so that the other end sees a TCP reset. Nothing more is sent.
  public func reset() {
    guard eventLoop.inEventLoop else { return eventLoop.execute { self.reset() } }
    guard state == .open || state == .opening else { return }
    end(nil, resets: true)
  }

  private func end(_ reason: (any Error)?, resets: Bool) {
    state = .closed
    active.store(false, ordering: .relaxed)
    leaveLobby.take()?(self)
    wire.close(resets: resets)
    memory.take()?.charge(-chargedBytes)
    let promises = output.removeAll() + (tls?.end() ?? [])
    let openPromise = self.openPromise
    self.openPromise = nil
    // Whoever closes is in the middle of something.
    eventLoop.execute { [self] in
      for promise in promises { promise.fail(ConnectionError.closed) }
      let owner = self.owner
      self.owner = nil
      tls = nil
      owner?.closed(self, reason: reason)
      openPromise?.fail(reason ?? ConnectionError.closed)
      closePromise.succeed(())
    }
  }

  // MARK: - TLS

  /// Makes everything from here on TLS, behind what was written before; the owner is told by `secured`. Confined to the loop.
  /// - Parameters:
  ///   - context: the certificates and rules; what it holds now is used for the whole connection.
  ///   - serverHostname: for a client, the name or address that it connected to, for SNI and verification.
  ///   - handshakeTimeout: the time that the handshake may take.
  ///   - received: what the owner has already been given of the handshake.
  public func startTLS(
    _ context: TLSContext, serverHostname: String? = nil, handshakeTimeout: TimeAmount = .seconds(10),
    received: ByteBuffer = ByteBuffer()
  ) {
    eventLoop.assertInEventLoop()
    guard tls == nil, state == .open || state == .opening else { return }
    output.markFlush()
    do throws(TLSError) {
      let session = try TLSSession(context, serverHostname)
      tls = session
      shakeHands(session, handshakeTimeout)
      if isLastRead { return close(TLSError.closedDuringHandshake) }
      if received.readableBytes > 0 { _ = decrypt(received, session) }
    } catch {
      close(error)
    }
  }

  private func shakeHands(_ session: TLSSession, _ timeout: TimeAmount) {
    session.timer = eventLoop.scheduleTask(in: timeout) { [weak self] in
      guard let self, tls?.isHandshaking == true else { return }
      if leaveLobby != nil { Limit.greetingTime.reached() }
      close(TLSError.handshakeTimeout(milliseconds: timeout.nanoseconds / 1_000_000))
    }
    apply(session.engine.start(), ByteBuffer(), session)
  }

  /// Answers whether there were plain bytes for the owner.
  private func decrypt(_ bytes: ByteBuffer, _ session: TLSSession) -> Bool {
    var plain = ByteBuffer(capacity: session.isHandshaking ? 0 : bytes.readableBytes)
    guard session.isHandshaking, let budget = options.handshakeBudget else {
      return apply(session.engine.receive(bytes, into: &plain), plain, session)
    }
    hasBegunHandshake = true
    return apply(budget.charge { session.engine.receive(bytes, into: &plain) }, plain, session)
  }

  /// Carries out what the engine found. The owner may close the connection at every step.
  @discardableResult
  private func apply(_ outcome: TLSEngine.Outcome, _ plain: ByteBuffer, _ session: TLSSession) -> Bool {
    if session.takeOutput(into: &output) { atEndOfTurn() }
    if outcome.handshakeCompleted { handshakeCompleted(session) }
    let hasBytes = plain.readableBytes > 0 && state == .open
    if hasBytes { owner?.received(plain, on: self) }
    if outcome.receivedCloseNotify, state == .open { inputEnds() }
    if let error = outcome.error {
      session.hasFailed = true
      close(error)
    }
    return hasBytes
  }

  private func handshakeCompleted(_ session: TLSSession) {
    session.isHandshaking = false
    session.timer?.cancel()
    peer = session.engine.peer()
    if let refusal = session.refusal(of: peer) { return close(refusal) }
    session.watchCertificate(of: self)
    if state == .opening { becomeOpen() } else { owner?.secured(self) }
    if session.writes.hasFlushed || isOutputClosing { atEndOfTurn() }
  }

  var tlsSession: TLSSession? { tls }

  /// Encrypts what may go next. Answers whether there was something.
  private func encryptNext() -> Bool {
    guard let session = tls, !session.isHandshaking, session.writes.hasFlushed else { return false }
    let chunk = TLSChunk(from: &session.writes, session.engine)
    let promise = chunk.promise(on: eventLoop)
    if let error = chunk.error {
      session.hasFailed = true
      promise?.fail(error)
      close(error)
      return false
    }
    output.append(chunk.output, promise)
    output.markFlush()
    return true
  }
}

// MARK: - What the loop calls

extension Connection: DescriptorHandler {
  /// The wire can be read or written again, or the other end has gone.
  public func descriptorReady(_ events: DescriptorEvents) {
    guard state == .open || state == .opening else { return }
    if events.contains(.loopEnds) { return close(EventLoopError.shutdown) }
    if events.contains(.writable) {
      canWrite = true
      if output.hasFlushed || tls != nil || isOutputClosing { writeOut() }
    }
    if !events.isDisjoint(with: [.readEnded, .hangUp, .error]) {
      isLastRead = true
      canRead = true
      if isInputEnded, !events.isDisjoint(with: [.hangUp, .error]) {
        return close(SystemError(ECONNRESET, "receive"))
      }
    } else if events.contains(.readable) {
      canRead = true
    }
    readTurn()
  }
}

extension Connection: TurnEndHandler {
  /// Sends what was flushed during the turn.
  public func turnEnds() {
    isTurnEndScheduled = false
    writeOut()
    tellWritability()
  }
}
