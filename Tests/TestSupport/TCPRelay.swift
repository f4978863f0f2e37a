import Bytes
import EventLoops
import Transport

/// Carries TCP connections to a port of 127.0.0.1, and breaks them when a test says so.
public final class TCPRelay: @unchecked Sendable {
  private let eventLoop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
  private var target: Int
  private let delay: TimeAmount?
  private var listener: Listener?
  private var connections: [ObjectIdentifier: Connection] = [:]
  private var isSilent = false
  private var isRefusing = false

  private let forwarded = NIOLockedValueBox(0)

  /// The bytes that were sent towards the target.
  public var forwardedBytes: Int { forwarded.withLockedValue { $0 } }
  /// The port to connect to.
  public private(set) var port = 0

  private init(target: Int, delay: TimeAmount?) {
    self.target = target
    self.delay = delay
  }

  /// A relay to `target`; every byte is under way for `delay`, in each direction.
  public static func start(to target: Int, delay: TimeAmount? = nil) async throws -> TCPRelay {
    let relay = TCPRelay(target: target, delay: delay)
    let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: relay.eventLoop) { relay.accepted($0) }
    relay.port = listener.port
    relay.listener = listener
    return relay
  }

  /// Breaks every connection; new ones are carried.
  public func reset() async throws {
    try await eventLoop.submit { for connection in self.connections.values { connection.close() } }.get()
  }

  /// Whether bytes stop where they are, in both directions, with every connection left open.
  public func setSilent(_ isSilent: Bool) async throws {
    try await eventLoop.submit {
      self.isSilent = isSilent
      for connection in self.connections.values {
        if isSilent { connection.pauseReading() } else { connection.resumeReading() }
      }
    }.get()
  }

  /// Carries nothing more on the connections that stand, and leaves them open; new ones are carried.
  public func strand() async throws {
    try await eventLoop.submit { for connection in self.connections.values { connection.pauseReading() } }.get()
  }

  /// Whether new connections are closed at once.
  public func setRefusing(_ isRefusing: Bool) async throws {
    try await eventLoop.submit { self.isRefusing = isRefusing }.get()
  }

  /// Where new connections lead.
  public func setTarget(_ target: Int) async throws {
    try await eventLoop.submit { self.target = target }.get()
  }

  /// Ends everything.
  public func stop() async throws {
    try await listener?.close().get()
    try await reset()
  }

  private func accepted(_ inner: Connection) -> (any ConnectionOwner)? {
    guard !isRefusing else { return nil }
    let forward = RelayEnd(delay: delay)
    forward.counter = forwarded
    keep(inner)
    Connection.connect(host: "127.0.0.1", port: target, on: eventLoop) { outer in
      let back = RelayEnd(delay: self.delay)
      back.connect(to: inner)
      self.keep(outer)
      return back
    }
    .whenComplete { result in
      switch result {
      case .success(let outer): if inner.isActive { forward.connect(to: outer) } else { outer.close() }
      case .failure: inner.close()
      }
    }
    return forward
  }

  private func keep(_ connection: Connection) {
    let id = ObjectIdentifier(connection)
    connections[id] = connection
    if isSilent { connection.pauseReading() }
    connection.closeFuture.whenComplete { _ in self.connections[id] = nil }
  }
}

/// Hands what one connection receives to the other.
private final class RelayEnd: ConnectionOwner, @unchecked Sendable {
  private let delay: TimeAmount?
  var counter: NIOLockedValueBox<Int>?
  private var other: Connection?
  private var waiting: [ByteBuffer] = []

  init(delay: TimeAmount?) {
    self.delay = delay
  }

  /// `other` is connected; both are on one loop.
  func connect(to other: Connection) {
    self.other = other
    for bytes in waiting { other.writeAndFlush(bytes) }
    waiting = []
  }

  func opened(_ connection: Connection) {}

  func received(_ bytes: ByteBuffer, on connection: Connection) {
    counter?.withLockedValue { $0 += bytes.readableBytes }
    guard let other else { return waiting.append(bytes) }
    if let delay {
      // Tasks of one delay run in the order in which they were scheduled.
      connection.eventLoop.scheduleTask(in: delay) { other.writeAndFlush(bytes) }
    } else {
      other.writeAndFlush(bytes)
    }
  }

  func closed(_ connection: Connection, reason: (any Error)?) {
    other?.close()
    other = nil
  }
}
