import Bytes
import Protobuf

/// SEND_RECEIPT: an entry is stored (`CommandSendReceipt`).
public struct SendReceiptCommand: Hashable, Sendable {
  /// The producer, as numbered by the client on this connection.
  public var producerID: UInt64
  /// The SEND's sequence id; towards a Pulsar replicator the source's ledger id.
  public var sequenceID: UInt64
  /// Where the entry is stored; (-1, -1) for a duplicate.
  public var messageID: MessageIDData?
  /// The entry's last sequence id; towards a Pulsar replicator the source's entry id.
  public var highestSequenceID: UInt64
  /// Between Meridian regions: everything of the stream up to and including this position is stored.
  public var watermark: OriginStamp? {
    get { boxedWatermark?.value }
    set { boxedWatermark = newValue.map(Boxed.init) }
  }
  /// It is rare, and would make every command larger.
  @usableFromInline var boxedWatermark: Boxed<OriginStamp>?
  /// With a watermark: the highest election term that the receiver has promised for the namespace, or 0.
  public var promised: Int64 = 0
  /// With a watermark: the receiver's failover epoch plus one if it vouches for transactional entries, or 0.
  public var vouch: UInt32 = 0

  /// Creates the command.
  @inlinable @inline(__always)
  public init(
    producerID: UInt64, sequenceID: UInt64, messageID: MessageIDData? = nil, highestSequenceID: UInt64 = 0,
    watermark: OriginStamp? = nil
  ) {
    self.producerID = producerID
    self.sequenceID = sequenceID
    self.messageID = messageID
    self.highestSequenceID = highestSequenceID
    if let watermark { self.watermark = watermark }

  }

  /// The value of the generated type.
  public init(_ proto: ProtoCommandSendReceipt) {
    self.init(
      producerID: proto.producerID, sequenceID: proto.sequenceID,
      messageID: proto.hasMessageID ? MessageIDData(proto.messageID) : nil,
      highestSequenceID: proto.highestSequenceID,
      watermark: proto.hasMeridianWatermark ? OriginStamp(proto.meridianWatermark) : nil)
    promised = proto.meridianPromised
    vouch = proto.meridianVouch
  }
}

extension SendReceiptCommand {
  /// Reads the fields into a command that has none yet.
  mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) {
    var hasProducer = false
    var hasSequence = false
    while let tag = try reader.tag() {
      switch tag {
      case 8:
        producerID = try reader.varint()
        hasProducer = true
      case 16:
        sequenceID = try reader.varint()
        hasSequence = true
      case 26:
        var nested = try reader.nested()
        messageID = try MessageIDData.decode(&nested, merging: messageID)
      case 32: highestSequenceID = try reader.varint()
      case 8002:
        var nested = try reader.nested()
        watermark = try OriginStamp.decode(&nested, merging: watermark)
      case 8008: promised = Int64(bitPattern: try reader.varint())
      case 8016: vouch = try reader.uint32()
      default: try reader.skip(tag)
      }
    }
    guard hasProducer else { throw .missingField("CommandSendReceipt.producer_id") }
    guard hasSequence else { throw .missingField("CommandSendReceipt.sequence_id") }

  }

  var encodedSize: Int {
    var size = ProtobufSize.field(8, producerID) + ProtobufSize.field(16, sequenceID)
    if let messageID { size += ProtobufSize.delimited(26, messageID.encodedSize) }
    if highestSequenceID != 0 { size += ProtobufSize.field(32, highestSequenceID) }
    if let watermark = boxedWatermark?.value { size += ProtobufSize.delimited(8002, watermark.encodedSize) }
    if promised != 0 { size += ProtobufSize.field(8008, UInt64(bitPattern: promised)) }
    if vouch != 0 { size += ProtobufSize.field(8016, UInt64(vouch)) }
    return size
  }

  func write(to writer: inout ProtobufWriter) {
    writer.field(8, producerID)
    writer.field(16, sequenceID)
    if let messageID {
      writer.field(26, UInt64(messageID.encodedSize))
      messageID.write(to: &writer)
    }
    if highestSequenceID != 0 { writer.field(32, highestSequenceID) }
    if let watermark = boxedWatermark?.value {
      writer.field(8002, UInt64(watermark.encodedSize))
      watermark.write(to: &writer)
    }
    if promised != 0 { writer.field(8008, UInt64(bitPattern: promised)) }
    if vouch != 0 { writer.field(8016, UInt64(vouch)) }
  }
}
