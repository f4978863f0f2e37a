import Bytes
import Checksums
import EventLoops
import PulsarWire
import TestSupport
import Transport

/// A client made of frames: says what a test wants it to say, and shows what came back.
final class WireClient: Sendable {
  typealias Features = ProtoFeatureFlags

  private let connection: Connection
  private let inbox: Inbox

  static func connect(
    port: Int, tls: TLSContext? = nil, handshake: Bool = true, version: String = "test",
    _ features: (inout Features) -> Void = { _ in }
  ) async throws -> WireClient {
    let inbox = Inbox()
    let connection = try await Connection.connect(
      host: "127.0.0.1", port: port, on: MultiThreadedEventLoopGroup.singleton.next(), tls: tls
    ) { _ in FrameOwner(inbox: inbox) }.get()
    let client = WireClient(connection: connection, inbox: inbox)
    guard handshake else { return client }
    var connect = ProtoCommandConnect()
    connect.clientVersion = version
    connect.protocolVersion = 20
    connect.authMethodName = "none"
    features(&connect.featureFlags)
    try await client.send(ProtoBaseCommand(connect))
    _ = try await client.receive(.connected)
    return client
  }

  private init(connection: Connection, inbox: Inbox) {
    self.connection = connection
    self.inbox = inbox
  }

  func close() async throws {
    connection.close()
    try? await connection.closeFuture.get()
  }

  /// Waits until the broker has closed the connection.
  func closed() async throws {
    try await inbox.closed()
  }

  // MARK: Sending

  func send(_ command: ProtoBaseCommand) async throws {
    var buffer = ByteBuffer()
    try PulsarFrameEncoder.encode(command, into: &buffer)
    try await connection.send(buffer)
  }

  func send(bytes: [UInt8]) async throws {
    try await connection.send(ByteBuffer(bytes: bytes))
  }

  func send(_ command: SendCommand, _ entry: ByteBuffer) async throws {
    var buffer = ByteBuffer()
    PulsarFrameEncoder.encode(command, payloadLength: entry.readableBytes, into: &buffer)
    buffer.writeImmutableBuffer(entry)
    try await connection.send(buffer)
  }

  func flow(_ consumerID: UInt64, _ permits: UInt32) async throws {
    var buffer = ByteBuffer()
    PulsarFrameEncoder.encode(FlowCommand(consumerID: consumerID, messagePermits: permits), into: &buffer)
    try await connection.send(buffer)
  }

  func ack(_ command: AckCommand) async throws {
    var buffer = ByteBuffer()
    PulsarFrameEncoder.encode(command, into: &buffer)
    try await connection.send(buffer)
  }

  /// An entry as a client makes it: checksum, metadata, payload.
  static func entry(
    _ payload: String, producer: String = "p", sequence: UInt64 = 0, corrupt: Bool = false,
    _ more: (inout ProtoMessageMetadata) -> Void = { _ in }
  ) throws -> ByteBuffer {
    var metadata = ProtoMessageMetadata()
    metadata.producerName = producer
    metadata.sequenceID = sequence
    metadata.publishTime = 1
    more(&metadata)
    let bytes: [UInt8] = try metadata.serializedBytes()
    var body = ByteBuffer()
    body.writeInteger(UInt32(bytes.count))
    body.writeBytes(bytes)
    body.writeString(payload)
    var entry = ByteBuffer()
    entry.writeInteger(PulsarProtocol.checksumMagic)
    entry.writeInteger(CRC32C.checksum(body) ^ (corrupt ? 1 : 0))
    entry.writeBuffer(&body)
    return entry
  }

  // MARK: Receiving

  /// The next cold command, which must be of the given type.
  func receive(_ type: ProtoBaseCommand.TypeEnum) async throws -> ProtoBaseCommand {
    let frame = try await inbox.next()
    guard case .other(let command) = frame.command, command.type == type else {
      throw TestSupportError("Expected \(type), got \(frame.command)")
    }
    return command
  }

  /// The next cold command, of any type.
  func nextCommand() async throws -> ProtoBaseCommand {
    let frame = try await inbox.next()
    guard case .other(let command) = frame.command else {
      throw TestSupportError("Expected a cold command, got \(frame.command)")
    }
    return command
  }

  func nextFrame() async throws -> PulsarFrame { try await inbox.next() }

  func receipt() async throws -> SendReceiptCommand {
    let frame = try await inbox.next()
    guard case .sendReceipt(let receipt) = frame.command else {
      throw TestSupportError("Expected a receipt, got \(frame.command)")
    }
    return receipt
  }

  /// The sequences of the next receipts, on a connection that gets messages as well, in any mixture.
  func receiptsAmongMessages(_ count: Int) async throws -> [UInt64] {
    var sequences: [UInt64] = []
    while sequences.count < count {
      let frame = try await inbox.next()
      switch frame.command {
      case .sendReceipt(let receipt): sequences.append(receipt.sequenceID)
      case .message: continue
      default: throw TestSupportError("Expected a receipt or a message, got \(frame.command)")
      }
    }
    return sequences
  }

  func message() async throws -> (command: MessageCommand, entry: ByteBuffer) {
    let frame = try await inbox.next()
    guard case .message(let message) = frame.command, let payload = frame.payload else {
      throw TestSupportError("Expected a message, got \(frame.command)")
    }
    return (message, payload)
  }

  /// The payload of the next message as text.
  func text() async throws -> String {
    String(buffer: try EntryHeader.parse(try await message().entry).payload)
  }

  // MARK: Requests

  @discardableResult
  func producer(
    _ topic: String, id: UInt64 = 1, name: String? = nil, _ more: (inout ProtoCommandProducer) -> Void = { _ in }
  ) async throws -> ProtoCommandProducerSuccess {
    try await sendProducer(topic, id: id, name: name, more)
    return try await receive(.producerSuccess).producerSuccess
  }

  func sendProducer(
    _ topic: String, id: UInt64 = 1, name: String? = nil, _ more: (inout ProtoCommandProducer) -> Void = { _ in }
  ) async throws {
    var command = ProtoCommandProducer()
    command.topic = topic
    command.producerID = id
    command.requestID = 100 + id
    if let name { command.producerName = name }
    more(&command)
    try await send(ProtoBaseCommand(command))
  }

  func sendSubscribe(
    _ topic: String, _ subscription: String, id: UInt64 = 1, _ more: (inout ProtoCommandSubscribe) -> Void = { _ in }
  ) async throws {
    var command = ProtoCommandSubscribe()
    command.topic = topic
    command.subscription = subscription
    command.subType = .exclusive
    command.consumerID = id
    command.requestID = 200 + id
    command.initialPosition = .earliest
    more(&command)
    try await send(ProtoBaseCommand(command))
  }

  func subscribe(
    _ topic: String, _ subscription: String, id: UInt64 = 1, permits: UInt32 = 1000,
    _ more: (inout ProtoCommandSubscribe) -> Void = { _ in }
  ) async throws {
    try await sendSubscribe(topic, subscription, id: id, more)
    _ = try await receive(.success)
    try await flow(id, permits)
  }
}

/// The frames that arrived and were not looked at yet.
private final class Inbox: Sendable {
  private struct State {
    var frames: [PulsarFrame] = []
    var isClosed = false
  }

  private let state = NIOLockedValueBox(State())

  func put(_ frame: PulsarFrame) { state.withLockedValue { $0.frames.append(frame) } }
  func close() { state.withLockedValue { $0.isClosed = true } }

  func next() async throws -> PulsarFrame {
    let deadline = NIODeadline.now() + .seconds(60)
    while NIODeadline.now() < deadline {
      let (frame, isClosed) = state.withLockedValue { state -> (PulsarFrame?, Bool) in
        (state.frames.isEmpty ? nil : state.frames.removeFirst(), state.isClosed)
      }
      if let frame {
        // Pings come whenever they like.
        if case .ping = frame.command { continue }
        return frame
      }
      if isClosed { throw TestSupportError("The broker closed the connection.") }
      try await pause(for: .milliseconds(1))
    }
    throw TestSupportError("Nothing came within a minute.")
  }

  func closed() async throws {
    let deadline = NIODeadline.now() + .seconds(60)
    while NIODeadline.now() < deadline {
      if state.withLockedValue({ $0.isClosed }) { return }
      try await pause(for: .milliseconds(1))
    }
    throw TestSupportError("The broker did not close the connection.")
  }
}

private final class FrameOwner: ConnectionOwner {
  private let inbox: Inbox
  private var decoder = PulsarFrameDecoder()

  init(inbox: Inbox) { self.inbox = inbox }

  func opened(_ connection: Connection) {}

  func received(_ bytes: ByteBuffer, on connection: Connection) {
    decoder.feed(bytes)
    do {
      while let frame = try decoder.next() { inbox.put(frame) }
    } catch {
      connection.close(error)
    }
  }

  func closed(_ connection: Connection, reason: (any Error)?) { inbox.close() }
}

extension CRC32C {
  static func checksum(_ buffer: ByteBuffer) -> UInt32 {
    buffer.withUnsafeReadableBytes { checksum($0) }
  }
}
