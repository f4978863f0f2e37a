import Protobuf

/// MESSAGE: the broker delivers one entry (`CommandMessage`). The entry itself is the frame's payload.
public struct MessageCommand: Hashable, Sendable {
  /// The consumer, as numbered by the client on this connection.
  public var consumerID: UInt64
  /// Position of the entry.
  public var messageID: MessageIDData
  /// How often the entry was delivered before.
  public var redeliveryCount: UInt32
  /// For a batch that was acknowledged in part: bits of the messages that are still wanted; empty for all.
  public var ackSet: [Int64] {
    get { bits ?? [] }
    set { bits = newValue.isEmpty ? nil : newValue }
  }
  private var bits: [Int64]?
  /// Epoch of the consumer, where the client uses epochs.
  public var consumerEpoch: UInt64?

  /// Creates the command.
  public init(
    consumerID: UInt64, messageID: MessageIDData, redeliveryCount: UInt32 = 0, ackSet: [Int64]? = nil,
    consumerEpoch: UInt64? = nil
  ) {
    self.consumerID = consumerID
    self.messageID = messageID
    self.redeliveryCount = redeliveryCount
    if let ackSet { self.ackSet = ackSet }
    self.consumerEpoch = consumerEpoch
  }

  /// The value of the generated type.
  public init(_ proto: ProtoCommandMessage) {
    self.init(
      consumerID: proto.consumerID, messageID: MessageIDData(proto.messageID),
      redeliveryCount: proto.redeliveryCount, ackSet: proto.ackSet,
      consumerEpoch: proto.hasConsumerEpoch ? proto.consumerEpoch : nil)
  }
}

extension MessageCommand {
  /// Reads the fields into a command that has none yet.
  mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) {
    var (hasConsumer, hasID) = (false, false)
    while let tag = try reader.tag() {
      switch tag {
      case 8:
        consumerID = try reader.varint()
        hasConsumer = true
      case 18:
        var nested = try reader.nested()
        messageID = try MessageIDData.decode(&nested, merging: hasID ? messageID : nil)
        hasID = true
      case 24: redeliveryCount = try reader.uint32()
      case 32, 34: try reader.words(tag, into: &bits)
      case 40: consumerEpoch = try reader.varint()
      default: try reader.skip(tag)
      }
    }
    guard hasConsumer else { throw .missingField("CommandMessage.consumer_id") }
    guard hasID else { throw .missingField("CommandMessage.message_id") }
  }

  var encodedSize: Int {
    var size = ProtobufSize.field(8, consumerID) + ProtobufSize.delimited(18, messageID.encodedSize)
    if redeliveryCount != 0 { size += ProtobufSize.field(24, redeliveryCount) }
    if let bits { for word in bits { size += ProtobufSize.field(32, word) } }
    if let consumerEpoch { size += ProtobufSize.field(40, consumerEpoch) }
    return size
  }

  func write(to writer: inout ProtobufWriter) {
    writer.field(8, consumerID)
    writer.field(18, UInt64(messageID.encodedSize))
    messageID.write(to: &writer)
    if redeliveryCount != 0 { writer.field(24, redeliveryCount) }
    if let bits { for word in bits { writer.field(32, word) } }
    if let consumerEpoch { writer.field(40, consumerEpoch) }
  }
}
