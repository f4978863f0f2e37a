import Access
import Bytes
import EventLoops
import PulsarClient
import PulsarWire
import Transport

/// A stream of link version 1 into the plain topic, from a machine that is not a broker.
struct BareStream {
  private let connection: PulsarConnection

  /// Connects with the certificate of the machine's region.
  init(from machine: Machine, as origin: OriginKey, epoch: UInt64, to target: RegionLife) async throws {
    var options = ConnectionOptions()
    options.tls = try TLSContext(Certificates.of(machine.region), role: .client)
    options.featureFlags.meridian.region = origin.region
    options.featureFlags.meridian.incarnation = origin.incarnation
    options.featureFlags.meridian.linkVersion = 1
    let address = ServiceAddress(host: (target.owner() ?? target.brokers[0]).name, port: 6651, isTLS: true)
    connection = try await PulsarConnection.connect(
      to: address, options: options, on: machine.process.next(), logger: target.stage.logger(machine.name)
    ).get()
    var open = ProtoCommandProducer()
    open.topic = MeshShape.Kind.plain.topic
    open.producerID = 1
    open.requestID = connection.makeID()
    open.meridianStream.region = origin.region
    open.meridianStream.incarnation = origin.incarnation
    open.meridianStream.epoch = epoch
    _ = try await connection.request(ProtoBaseCommand(open), id: open.requestID, timeout: .seconds(3)).get()
  }

  func send(_ number: Int, of region: String, only: [String] = [], _ stamp: OriginStamp) {
    var metadata = MessageMetadata(producerName: "bare-\(number)", sequenceID: 0, publishTimeMs: WallClock.nowMs())
    metadata.replicatedFrom = region
    metadata.replicateTo = only
    let payload = ByteBuffer(string: History.payload(number))
    var entry = ByteBuffer()
    EntryEncoder.encode(metadata, payload: payload, into: &entry)
    entry.writeImmutableBuffer(payload)
    var send = SendCommand(producerID: 1, sequenceID: 0)
    send.origin = stamp
    var frame = ByteBuffer()
    PulsarFrameEncoder.encode(send, payloadLength: entry.readableBytes, into: &frame)
    frame.writeImmutableBuffer(entry)
    connection.write(frame)
    connection.flush()
  }
}
