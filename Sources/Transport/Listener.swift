import CLinux
import EventLoops
import Glibc
import Telemetry

/// Takes connections on a port or a Unix socket, and spreads them over the loops of a group. Everything may be used from any thread.
public final class Listener: @unchecked Sendable {
  /// Makes the owner of a new connection, on its loop; nil refuses the connection.
  public typealias OwnerMaker = @Sendable (Connection) -> (any ConnectionOwner)?

  /// The address that was bound.
  public let localAddress: SocketAddress?
  /// The port that was bound; 0 for a Unix socket.
  public var port: Int { localAddress?.port ?? 0 }
  /// Completes when it is closed.
  public var closeFuture: EventLoopFuture<Void> { closePromise.futureResult }

  /// Connections taken in one turn of the loop; then others have theirs.
  private static let acceptsPerTurn = 64
  /// How long it waits when the system has no descriptors or memory left.
  private static let pause = TimeAmount.milliseconds(50)
  /// Refused connections are told once in this time.
  private static let reportInterval = TimeAmount.seconds(60)

  /// Nil in a simulated network.
  private let socket: Socket?
  private let eventLoop: any EventLoop
  /// Connections take their own turns: the group's turn also moves for each task, which can put them all on one loop.
  private let loops: [any EventLoop]
  private var nextLoop: Int
  private let tls: TLSContext?
  private let options: Connection.Options
  private let makeOwner: OwnerMaker
  private let reception: Reception?
  private let closePromise: EventLoopPromise<Void>
  /// By the id of the loop.
  private var handshakeBudgets: [Int: HandshakeBudget] = [:]
  private var isClosed = false
  private var isWaiting = false
  private var nextReport = NIODeadline.distantPast

  private init(
    _ socket: Socket?, at address: SocketAddress?, group: any EventLoopGroup, tls: TLSContext?,
    options: Connection.Options,
    owner: @escaping OwnerMaker
  ) {
    self.socket = socket
    self.tls = tls
    self.options = options
    let eventLoop: any EventLoop = group.next()
    self.eventLoop = eventLoop
    loops = Array(group.makeIterator())
    nextLoop = loops.firstIndex { $0 === eventLoop } ?? 0
    reception = options.arrivals.map(Reception.init)
    makeOwner = { [reception] in reception?.receive($0) == false ? nil : owner($0) }
    localAddress = address
    closePromise = eventLoop.makePromise(of: Void.self)
  }

  /// Listens on a TCP port.
  ///
  /// - Parameters:
  ///   - host: the address, or a name of this machine.
  ///   - port: the port; 0 for any that is free.
  ///   - group: whose loops the connections live on.
  ///   - backlog: connections that the system keeps until they are taken.
  ///   - tls: the certificates and rules, if connections begin with a TLS handshake.
  ///   - options: of the connections.
  ///   - owner: makes the owner of a new connection.
  /// - Throws: `SystemError` or `ConnectionError`.
  public static func bind(
    host: String, port: Int, group: any EventLoopGroup, backlog: Int = 1024, tls: TLSContext? = nil,
    options: Connection.Options = Connection.Options(), owner: @escaping OwnerMaker
  ) async throws -> Listener {
    if let network = VirtualProcess.currentNetwork {
      let address = try network.listen(port: port, group: group) { open($0, on: $1, tls, options, owner) }
      return Listener(nil, at: address, group: group, tls: tls, options: options, owner: owner)
    }
    let addresses = try await HostNames.resolve(host, port: port, on: group.next()).get()
    guard let address = addresses.first else { throw ConnectionError.unresolved(host: host, reason: "no address") }
    do {
      return try await bind(to: address, group: group, backlog: backlog, tls: tls, options: options, owner: owner)
    } catch let error as SystemError where host == "::" && error.number == EAFNOSUPPORT {
      // The kernel has no IPv6.
      return try await bind(
        host: "0.0.0.0", port: port, group: group, backlog: backlog, tls: tls, options: options, owner: owner)
    }
  }

  /// Listens on an address. A Unix socket that is there already is replaced.
  /// - Throws: `SystemError`.
  public static func bind(
    to address: SocketAddress, group: any EventLoopGroup, backlog: Int = 1024, tls: TLSContext? = nil,
    options: Connection.Options = Connection.Options(), owner: @escaping OwnerMaker
  ) async throws -> Listener {
    let socket = try Socket(for: address)
    if let path = address.pathname {
      var status = stat()
      if lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFSOCK { unlink(path) }
    } else {
      socket.set(SO_REUSEADDR, to: 1)
      if address.family == AF_INET6 { socket.set(IPV6_V6ONLY, level: CInt(IPPROTO_IPV6), to: 0) }
    }
    guard address.withSystemAddress({ Glibc.bind(socket.descriptor, $0, $1) }) == 0 else {
      throw SystemError(errno, "bind")
    }
    guard listen(socket.descriptor, CInt(clamping: backlog)) == 0 else { throw SystemError(errno, "listen") }
    let listener = Listener(socket, at: socket.localAddress, group: group, tls: tls, options: options, owner: owner)
    try await listener.eventLoop.submit { try listener.eventLoop.register(socket.descriptor, handler: listener) }.get()
    return listener
  }

  /// Stops listening. Connections that were taken stay.
  @discardableResult
  public func close() -> EventLoopFuture<Void> {
    eventLoop.execute { [self] in
      guard !isClosed else { return }
      isClosed = true
      if let socket {
        eventLoop.deregister(socket.descriptor)
        socket.close()
      } else {
        VirtualProcess.currentNetwork?.stopListening(port: port)
      }
      closePromise.succeed(())
    }
    return closeFuture
  }

  private func accept() {
    for _ in 0..<Self.acceptsPerTurn {
      guard !isClosed, let socket else { return }
      var descriptor: CInt = -1
      let remote = Socket.readAddress { address, length in
        descriptor = meridian_accept(socket.descriptor, address, length)
        return descriptor >= 0
      }
      guard descriptor < 0 else {
        let taken = Socket(descriptor: descriptor)
        if DescriptorLimit.isForConnections(descriptor) { start(taken, remote) } else { refuse(taken) }
        continue
      }
      switch errno {
      case EAGAIN: return
      case EMFILE, ENFILE, ENOBUFS, ENOMEM: return acceptLater(Self.pause)
      // The connection was gone before it was taken.
      default: continue
      }
    }
    acceptLater(.zero)
  }

  private func acceptLater(_ delay: TimeAmount) {
    guard !isWaiting else { return }
    isWaiting = true
    eventLoop.scheduleTask(in: delay) { [self] in
      isWaiting = false
      accept()
    }
  }

  /// What is stored here must be read and written, however many clients there are.
  private func refuse(_ socket: Socket) {
    socket.close()
    guard nextReport <= .now() else { return }
    nextReport = .now() + Self.reportInterval
    Logger(label: "connections").error(
      "rejecting connections because the remaining file descriptors are reserved for storage; raise the limit (ulimit "
        + "-n)", metadata: ["address": "\(localAddress?.description ?? "unknown")"])
  }

  private func start(_ socket: Socket, _ remote: SocketAddress?) {
    if tls != nil || options.startsTLS, reception?.allowsHandshake(of: remote) == false { return socket.close() }
    socket.setConnectionOptions(remote ?? localAddress)
    let loop: any EventLoop = loops[nextLoop]
    nextLoop = (nextLoop + 1) % loops.count
    var options = options
    options.handshakeBudget = handshakeBudgets[loop.id] ?? HandshakeBudget(on: loop)
    handshakeBudgets[loop.id] = options.handshakeBudget
    loop.execute { [tls, options, makeOwner] in
      Self.open(SocketWire(socket, remoteAddress: remote, eventLoop: loop), on: loop, tls, options, makeOwner)
    }
  }

  private static func open(
    _ wire: any Wire, on loop: any EventLoop, _ tls: TLSContext?, _ options: Connection.Options, _ owner: OwnerMaker
  ) {
    let connection = Connection.open(over: wire, on: loop, tls: tls, options: options, owner: owner)
    guard let limit = options.silenceTimeout else { return }
    connection.closeIfSilent(after: tls == nil ? limit : limit + options.handshakeTimeout)
  }
}

extension Listener: DescriptorHandler {
  /// Takes what waits.
  public func descriptorReady(_ events: DescriptorEvents) {
    if events.contains(.loopEnds) { close() } else { accept() }
  }
}
