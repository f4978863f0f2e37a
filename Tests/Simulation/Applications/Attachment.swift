import Bytes
import Catalog
import EventLoops
import PulsarClient
import PulsarWire

/// A producer's or consumer's use of one connection. It turns the broker's commands into a stream, which ends when either is
/// closed. Confined to the connection's loop.
final class Attachment: ConnectionProducer, ConnectionConsumer, MigrationFollower, @unchecked Sendable {
  enum Input: Sendable {
    case receipt(SendReceiptCommand)
    case refusal(ProtoCommandSendError)
    case entry(MessageCommand, ByteBuffer)
    /// The application has something to do.
    case wake
  }

  let connection: PulsarConnection
  let region: RegionLife
  let id: UInt64
  let inputs: AsyncStream<Input>
  private(set) var isOpen: Bool = true
  /// The URL of the latest TOPIC_MIGRATED.
  private var migration: ServiceAddress?
  private let sink: AsyncStream<Input>.Continuation

  init(to topic: TopicName, of client: LibraryClient, after previous: Attachment?) async throws {
    migration = previous?.migration
    connection = try await client.lookUp(topic, at: migration)
    guard let region = client.witness.region(of: connection) else { throw Violation("a client has left the mesh") }
    (self.region, id) = (region, connection.makeID())
    (inputs, sink) = AsyncStream.makeStream()
    connection.register(self as any ConnectionProducer, id: id)
    connection.register(self as any ConnectionConsumer, id: id)
  }

  func wake() { sink.yield(.wake) }

  func send(_ command: SendCommand, _ metadata: MessageMetadata, payload: ByteBuffer) {
    var (bytes, frame): (ByteBuffer, ByteBuffer) = (ByteBuffer(), ByteBuffer())
    EntryEncoder.encode(metadata, payload: payload, into: &bytes)
    bytes.writeImmutableBuffer(payload)
    PulsarFrameEncoder.encode(command, payloadLength: bytes.readableBytes, into: &frame)
    frame.writeImmutableBuffer(bytes)
    connection.write(frame)
    connection.flush()
  }

  func lastMessageID() async throws -> MessageIDData {
    let request: ProtoCommandGetLastMessageId = .with { ($0.consumerID, $0.requestID) = (id, connection.makeID()) }
    return MessageIDData(
      try await connection.ask(.init(request), request.requestID).getLastMessageIDResponse.lastMessageID)
  }

  func closeConsumer() {
    let close: ProtoCommandCloseConsumer = .with { ($0.consumerID, $0.requestID) = (id, id) }
    if isOpen { connection.send(ProtoBaseCommand(close)) }
  }

  func received(receipt: SendReceiptCommand) { sink.yield(.receipt(receipt)) }
  func received(error: ProtoCommandSendError) { sink.yield(.refusal(error)) }
  func received(message: MessageCommand, entry: ByteBuffer) { sink.yield(.entry(message, entry)) }
  func migrated(to region: ServiceAddress) { migration = region }
  func closedByBroker(_ command: ProtoCommandCloseProducer) { end() }
  func closedByBroker(_ command: ProtoCommandCloseConsumer) { end() }
  func connectionClosed(_ error: PulsarClientError) { end() }
  func receivedAll() {}
  func activeChanged(_ isActive: Bool) {}
  func reachedEndOfTopic() {}

  private func end() {
    isOpen = false
    sink.finish()
  }
}
