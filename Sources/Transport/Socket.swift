import EventLoops
import Glibc

/// Owns a socket's descriptor. Nothing here blocks. One thread uses it at a time.
final class Socket: @unchecked Sendable {
  let descriptor: CInt
  private var isOpen = true

  /// Takes over an open descriptor that does not block.
  init(descriptor: CInt) { self.descriptor = descriptor }

  deinit { close() }

  /// A stream socket for addresses of this kind.
  convenience init(for address: SocketAddress) throws(SystemError) {
    let kind = CInt(SOCK_STREAM.rawValue) | CInt(SOCK_NONBLOCK.rawValue) | CInt(SOCK_CLOEXEC.rawValue)
    let descriptor = socket(address.family, kind, 0)
    guard descriptor >= 0 else { throw SystemError(errno, "socket") }
    self.init(descriptor: descriptor)
  }

  func close() {
    guard isOpen else { return }
    isOpen = false
    _ = Glibc.close(descriptor)
  }

  /// Makes the end a reset, without waiting for what is in the system's buffer.
  func resetOnClose() {
    var linger = linger(l_onoff: 1, l_linger: 0)
    _ = setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &linger, socklen_t(MemoryLayout.size(ofValue: linger)))
  }

  @discardableResult
  func set(_ option: CInt, level: CInt = SOL_SOCKET, to value: CInt) -> Bool {
    var value = value
    return setsockopt(descriptor, level, option, &value, socklen_t(MemoryLayout<CInt>.size)) == 0
  }

  /// What every connection has: no delay of small segments, and signs of life, so that ends which vanished are noticed within
  /// two minutes and translators of addresses do not forget it.
  func setConnectionOptions(_ address: SocketAddress?) {
    if case .unix? = address?.kind { return }
    set(TCP_NODELAY, level: CInt(IPPROTO_TCP), to: 1)
    set(SO_KEEPALIVE, to: 1)
    set(TCP_KEEPIDLE, level: CInt(IPPROTO_TCP), to: 60)
    set(TCP_KEEPINTVL, level: CInt(IPPROTO_TCP), to: 15)
    set(TCP_KEEPCNT, level: CInt(IPPROTO_TCP), to: 4)
  }

  /// Sends what was lost again after `pause` at the latest, where the system can do that: Linux from 6.15, with a second at least.
  @discardableResult
  func limitRetransmission(to pause: TimeAmount) -> Bool {
    // `TCP_RTO_MAX_MS`, which the headers of older systems lack.
    set(44, level: CInt(IPPROTO_TCP), to: CInt(clamping: max(1000, pause.nanoseconds / 1_000_000)))
  }

  /// Whether the system can do that.
  static let canLimitRetransmission: Bool = {
    let descriptor = socket(AF_INET, CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue), 0)
    return descriptor >= 0 && Socket(descriptor: descriptor).limitRetransmission(to: .seconds(1))
  }()

  /// The error that the system keeps for this socket; 0 without one. It is forgotten then.
  func takeError() -> CInt {
    var code: CInt = 0
    var length = socklen_t(MemoryLayout<CInt>.size)
    return getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &length) == 0 ? code : errno
  }

  var localAddress: SocketAddress? { address(getsockname) }
  var remoteAddress: SocketAddress? { address(getpeername) }

  private func address(
    _ get: (CInt, UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> CInt
  ) -> SocketAddress? {
    Self.readAddress { get(descriptor, $0, $1) == 0 }
  }

  /// Lets `fill` write an address.
  static func readAddress(
    _ fill: (UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> Bool
  ) -> SocketAddress? {
    var storage = sockaddr_storage()
    var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
    let isFilled = withUnsafeMutablePointer(to: &storage) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { fill($0, &length) }
    }
    return isFilled ? SocketAddress(storage, length: length) : nil
  }
}

/// A connected socket that carries a ``Connection``.
final class SocketWire: Wire {
  let localAddress: SocketAddress?
  let remoteAddress: SocketAddress?
  private let socket: Socket
  private let eventLoop: any EventLoop

  init(_ socket: Socket, remoteAddress: SocketAddress?, eventLoop: any EventLoop) {
    self.socket = socket
    self.eventLoop = eventLoop
    self.remoteAddress = remoteAddress ?? socket.remoteAddress
    localAddress = socket.localAddress
  }

  func attach(_ connection: Connection) throws {
    try eventLoop.register(socket.descriptor, handler: connection)
  }

  func read(into room: UnsafeMutableRawBufferPointer) -> WireResult {
    result { recv(socket.descriptor, room.baseAddress, room.count, 0) }
  }

  func write(_ pieces: UnsafeBufferPointer<iovec>) -> WireResult {
    if pieces.count == 1, let only = pieces.first {
      return result { send(socket.descriptor, only.iov_base, only.iov_len, CInt(MSG_NOSIGNAL)) }
    }
    var message = msghdr()
    message.msg_iov = UnsafeMutablePointer(mutating: pieces.baseAddress)
    message.msg_iovlen = pieces.count
    return result { sendmsg(socket.descriptor, &message, CInt(MSG_NOSIGNAL)) }
  }

  private func result(_ call: () -> Int) -> WireResult {
    while true {
      let count = call()
      if count >= 0 { return .bytes(count) }
      switch errno {
      case EINTR: continue
      case EAGAIN: return .wouldBlock
      case let code: return .failed(code)
      }
    }
  }

  func limitRetransmission(to pause: TimeAmount) { socket.limitRetransmission(to: pause) }

  func limitUnsent(to bytes: Int) { socket.set(TCP_NOTSENT_LOWAT, level: CInt(IPPROTO_TCP), to: CInt(clamping: bytes)) }

  func closeOutput() {
    _ = shutdown(socket.descriptor, CInt(SHUT_WR))
  }

  func close(resets: Bool) {
    eventLoop.deregister(socket.descriptor)
    if resets { socket.resetOnClose() }
    socket.close()
  }
}
