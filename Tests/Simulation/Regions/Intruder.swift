import Bytes
import EventLoops
import PulsarClient
import PulsarWire
import Transport

/// Has a valid certificate of its own, and brings an entry in the name of a region.
enum Intruder {
  static let name = "intruder"

  static func visit(_ target: RegionLife, as victim: RegionLife) {
    let stage = target.stage
    let machine = Machine(name, in: name, target.internet)
    // Either the stream lies, or only the entry.
    let claimed = stage.dice.percent(50) ? victim.name : name
    let logger = stage.logger(name)
    machine.run {
      await logger.attempt("get in") {
        var options = ConnectionOptions()
        options.tls = try TLSContext(Certificates.of(name), role: .client)
        options.featureFlags.meridian.region = claimed
        options.featureFlags.meridian.incarnation = 7
        options.featureFlags.meridian.linkVersion = 1
        let address = ServiceAddress(host: (target.owner() ?? target.brokers[0]).name, port: 6651, isTLS: true)
        let connection = try await PulsarConnection.connect(
          to: address, options: options, on: machine.process.next(), logger: logger
        ).get()
        var open = ProtoCommandProducer()
        open.topic = MeshShape.Kind.plain.topic
        open.producerID = 1
        open.requestID = connection.makeID()
        open.meridianStream.region = claimed
        open.meridianStream.incarnation = 7
        open.meridianStream.epoch = 1
        _ = try await connection.request(ProtoBaseCommand(open), id: open.requestID, timeout: .seconds(3)).get()
        connection.write(forgery(of: victim.name))
        connection.flush()
        stage.tally.note("forged entries")
      }
    }
  }

  private static func forgery(of region: String) -> ByteBuffer {
    var metadata = MessageMetadata(producerName: name, sequenceID: 0, publishTimeMs: WallClock.nowMs())
    metadata.replicatedFrom = region
    let payload = ByteBuffer(string: History.payload(History.forged))
    var entry = ByteBuffer()
    EntryEncoder.encode(metadata, payload: payload, into: &entry)
    entry.writeImmutableBuffer(payload)
    var send = SendCommand(producerID: 1, sequenceID: 0)
    send.origin = OriginStamp(region: "", incarnation: 0, ledgerID: 1, entryID: 0)
    var frame = ByteBuffer()
    PulsarFrameEncoder.encode(send, payloadLength: entry.readableBytes, into: &frame)
    frame.writeImmutableBuffer(entry)
    return frame
  }
}
