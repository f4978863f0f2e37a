import TestSupport
import Bytes
import EventLoops
import PulsarWire
import Telemetry
import Testing
import Transport

@testable import PulsarClient

/// A consumer on a connection whose broker is the test.
@Suite(.oneCore) struct FailedSeekTests {
  @Test func whatCameDuringARefusedSeekIsDeliveredAndItsPermitsComeBack() throws {
    let world = World()
    let loop = world.makeLoop()
    let (wire, brokerWire) = MemoryWire.pair(on: loop)
    let broker = Frames()
    Connection.open(over: brokerWire, on: loop) { _ in broker }
    let logger = Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() })
    let client = try PulsarClient(serviceURL: "pulsar://broker:1", group: loop)
    let connection = PulsarConnection(
      connection: Connection.open(over: wire, on: loop) { _ in Frames() }, address: client.serviceAddress,
      server: ProtoCommandConnected(),
      keepAliveInterval: .hours(1), logger: logger)
    var configuration = ConsumerConfiguration()
    configuration.receiverQueueSize = 2
    let consumer = PartitionConsumerSource(
      client: client, topic: "t", subscription: "s", start: nil, configuration: configuration
    ).addPartition(nil)
    connection.register(consumer, id: consumer.id)
    consumer.state = .open(connection)
    consumer.epoch = consumer.queue.reopen(0).epoch

    let seek = consumer.seek(.publishTime(1))
    for entryID in 0..<2 {
      var entry = ByteBuffer()
      let payload = ByteBuffer(string: "\(entryID)")
      EntryEncoder.encode(
        MessageMetadata(producerName: "p", sequenceID: UInt64(entryID), publishTimeMs: 1), payload: payload,
        into: &entry)
      entry.writeImmutableBuffer(payload)
      connection.received(
        PulsarFrame(
          command: .message(
            MessageCommand(consumerID: consumer.id, messageID: .init(ledgerID: 1, entryID: Int64(entryID)))),
          payload: entry))
    }
    connection.readComplete()
    #expect(consumer.queue.isEmpty)
    var refusal = ProtoCommandError()
    refusal.requestID = 1
    refusal.error = .notAllowedError
    refusal.message = "no"
    connection.received(PulsarFrame(command: .other(ProtoBaseCommand(refusal))))
    #expect(throws: PulsarClientError.broker(.notAllowedError, "no")) { try seek.wait() }

    world.run()
    broker.received = []
    let texts = consumer.queue.takeAvailable(atMost: 9).map { String(buffer: $0.payload) }
    #expect(texts == ["0", "1"])
    // The broker is told that it may send two more.
    world.run()
    let granted = broker.received.reduce(0) { sum, frame in
      if case .flow(let flow) = frame.command { sum + Int(flow.messagePermits) } else { sum }
    }
    #expect(granted == 2)
    connection.close()
    world.run()
  }
}

/// What comes out of a connection.
private final class Frames: ConnectionOwner {
  var received: [PulsarFrame] = []
  private var decoder = PulsarFrameDecoder()

  func opened(_ connection: Connection) {}

  func received(_ bytes: ByteBuffer, on connection: Connection) {
    decoder.feed(bytes)
    while let frame = try? decoder.next() { received.append(frame) }
  }

  func closed(_ connection: Connection, reason: (any Error)?) {}
}

extension PulsarConnection {
  fileprivate func received(_ frame: PulsarFrame) {
    var (bytes, decoder) = (ByteBuffer(), PulsarFrameDecoder())
    #expect(throws: Never.self) {
      try PulsarFrameEncoder.encode(
        command: frame.command, payloadLength: frame.payload?.readableBytes ?? 0, into: &bytes)
      bytes.writeImmutableBuffer(frame.payload ?? ByteBuffer())
      decoder.feed(bytes)
      while let frames = try decoder.nextFrames() { try received(frames) }
    }
  }
}
