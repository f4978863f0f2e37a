import Bytes
import EventLoops
import Glibc
import Transport

/// One end of a TCP connection: in order, and what is lost is sent again after ever longer pauses.
final class SimulatedWire: Wire {
  private enum Packet {
    case bytes(ByteBuffer)
    case end
    case reset
  }

  let localAddress: SocketAddress? = nil
  let remoteAddress: SocketAddress? = nil
  let loop: any EventLoop
  var other: SimulatedWire?
  let machine: Machine
  /// Sees everything that this end writes, when it writes it.
  var onWrite: ((ByteBuffer) -> Void)?
  private var connection: Connection?
  private var unsent: [Packet] = []
  private var lastArrival = NIODeadline.distantPast
  private var longestPause = TimeAmount.seconds(120)
  private var received = ByteBuffer()
  private var isEnded = false
  private var isBroken = false
  private var isClosed = false

  init(_ machine: Machine, _ loop: any EventLoop) {
    self.machine = machine
    self.loop = loop
    machine.wires.append(self)
  }

  private var stage: Stage { machine.internet.stage }

  func attach(_ connection: Connection) {
    self.connection = connection
    stage.after(.zero, on: loop) { self.tell() }
  }

  func read(into room: UnsafeMutableRawBufferPointer) -> WireResult {
    guard received.readableBytes > 0, let piece = received.readSlice(length: min(room.count, received.readableBytes))
    else {
      return isBroken ? .failed(ECONNRESET) : isEnded ? .bytes(0) : .wouldBlock
    }
    piece.withUnsafeReadableBytes { room.copyMemory(from: $0) }
    return .bytes(piece.readableBytes)
  }

  func write(_ pieces: UnsafeBufferPointer<iovec>) -> WireResult {
    guard !isBroken else { return .failed(EPIPE) }
    var bytes = ByteBuffer()
    for piece in pieces { bytes.writeBytes(UnsafeRawBufferPointer(start: piece.iov_base, count: piece.iov_len)) }
    if let other { machine.internet.onWrite?(machine.region, other.machine.region, bytes.readableBytes) }
    onWrite?(bytes)
    send(.bytes(bytes))
    return .bytes(bytes.readableBytes)
  }

  func limitRetransmission(to pause: TimeAmount) {
    if machine.internet.limitsRetransmission { longestPause = pause }
  }

  func closeOutput() { send(.end) }

  func close(resets: Bool) {
    isClosed = true
    connection = nil
    machine.wires.removeAll { $0 === self }
    send(resets ? .reset : .end)
  }

  /// Something in between resets the connection: what is under way is lost.
  func sever() {
    for end in [self, other].compactMap({ $0 }) { stage.after(.zero, on: end.loop) { end.receive(.reset) } }
  }

  private func send(_ packet: Packet) {
    unsent.append(packet)
    if unsent.count == 1 { transmit(pause: .milliseconds(200)) }
  }

  private func transmit(pause: TimeAmount) {
    guard let other, !isBroken else { return }
    guard !other.machine.isOff, let delay = machine.internet.delay(from: machine, to: other.machine) else {
      return stage.after(pause) { self.transmit(pause: min(pause + pause, self.longestPause)) }
    }
    // The next life of a machine knows nothing of this connection.
    guard !other.machine.isDead else { return stage.after(delay + delay, on: loop) { self.receive(.reset) } }
    lastArrival = max(lastArrival + .nanoseconds(1), stage.now + delay)
    stage.after(lastArrival - stage.now, on: other.loop) { [unsent] in for packet in unsent { other.receive(packet) } }
    unsent = []
  }

  private func receive(_ packet: Packet) {
    guard !isBroken, !isClosed else { return }
    switch packet {
    case .bytes(let bytes):
      machine.tap?(bytes)
      if received.readableBytes == 0 { received = bytes } else { received.writeImmutableBuffer(bytes) }
    case .end: isEnded = true
    case .reset: isBroken = true
    }
    tell()
  }

  private func tell() { connection?.descriptorReady(isBroken ? .error : isEnded ? .readEnded : .readable) }
}
