import Bytes
import EventLoops
import PulsarWire
import Telemetry
import TestSupport
import Testing
import Transport

@testable import PulsarClient

@Suite(.oneCore) struct DamagedBatchTests {
  private final class Silent: ConnectionOwner {
    func opened(_ connection: Connection) {}
    func received(_ bytes: ByteBuffer, on connection: Connection) {}
    func closed(_ connection: Connection, reason: (any Error)?) {}
  }

  private func batch(_ texts: [String], claiming count: Int32) -> ByteBuffer {
    var builder = BatchBuilder()
    for text in texts { builder.append(metadata: SingleMessageMetadata(), payload: ByteBuffer(string: text)) }
    var metadata = MessageMetadata(producerName: "p", sequenceID: 0, publishTimeMs: 1)
    metadata.numMessagesInBatch = count
    let payload = builder.finish()
    var entry = ByteBuffer()
    EntryEncoder.encode(metadata, payload: payload, into: &entry)
    entry.writeImmutableBuffer(payload)
    return entry
  }

  @Test func noMessageOfItIsDeliveredAndItsNeighboursAre() throws {
    let world = World()
    let loop = world.makeLoop()
    let client = try PulsarClient(serviceURL: "pulsar://broker:1", group: loop)
    let (wire, brokerWire) = MemoryWire.pair(on: loop)
    Connection.open(over: brokerWire, on: loop) { _ in Silent() }
    let consumer = PartitionConsumerSource(
      client: client, topic: "t", subscription: "s", start: nil, configuration: ConsumerConfiguration()
    ).addPartition(nil)
    let connection = PulsarConnection(
      connection: Connection.open(over: wire, on: loop) { _ in Silent() }, address: client.serviceAddress,
      server: ProtoCommandConnected(), keepAliveInterval: .hours(1),
      logger: Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() }))
    consumer.state = .open(connection)
    consumer.epoch = consumer.queue.reopen(0).epoch

    let entries = [batch(["a", "b"], claiming: 2), batch(["x", "y"], claiming: 3), batch(["c"], claiming: 1)]
    for (id, entry) in entries.enumerated() {
      let command = MessageCommand(consumerID: consumer.id, messageID: .init(ledgerID: 1, entryID: Int64(id)))
      consumer.received(message: command, entry: entry)
    }
    #expect(consumer.corruptEntries == 1 && consumer.dropped == 3)
    consumer.receivedAll()
    let taken = [1, 5].map { consumer.queue.takeAvailable(atMost: $0).map { String(buffer: $0.payload) } }
    #expect(taken == [["a"], ["b", "c"]])
    connection.close()
    world.run()
  }
}
