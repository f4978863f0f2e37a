import Bytes
import Protobuf

/// What a proxy must know about a frame in order to pass it on. Reading it allocates nothing.
package struct FrameHead: Equatable, Sendable {
  /// A producer or consumer of one connection.
  package enum Handle: Hashable, Sendable {
    case producer(UInt64)
    case consumer(UInt64)
  }

  /// Of the whole frame, in bytes.
  package let size: Int
  /// Nil for a command that this release does not know.
  package let type: ProtoBaseCommand.TypeEnum?
  /// The open producer or consumer that the command is for. Responses, which have a request ID, have none.
  package let handle: Handle?

  /// Reads the first frame of ``PulsarFrames/bytes``, or of the part of them after a frame.
  package init(of frames: ByteBuffer) throws(PulsarWireError) {
    guard let total: UInt32 = frames.getInteger(at: frames.readerIndex),
      let length: UInt32 = frames.getInteger(at: frames.readerIndex + 4), 8 + Int(length) <= frames.readableBytes
    else { throw .malformedFrame("the frame ends within its command") }
    size = 4 + Int(total)
    (type, handle) = try frames.subslice(8..<8 + Int(length)).parse(Self.read)
  }

  /// Reads a SEND frame whose head is valid.
  package static func sequence(ofSend frame: ByteBuffer) throws(PulsarWireError) -> (id: UInt64, isChunk: Bool) {
    let length: UInt32 = frame.getInteger(at: frame.readerIndex + 4) ?? 0
    return try frame.subslice(8..<8 + Int(length)).parse(Self.readSequence)
  }

  private static func readSequence(_ reader: inout ProtobufReader) throws(ProtobufError) -> (id: UInt64, isChunk: Bool)
  {
    guard try seek(UInt32(ProtoBaseCommand.TypeEnum.send.rawValue) << 3 | 2, in: &reader) else { return (0, false) }
    let send: ProtobufReader = try reader.nested()
    let id: UInt64 = try varint(2, in: send) ?? 0
    let chunkFlag: UInt64 = try varint(7, in: send) ?? 0
    return (id, chunkFlag != 0)
  }

  private static func read(_ reader: inout ProtobufReader) throws(ProtobufError)
    -> (ProtoBaseCommand.TypeEnum?, Handle?)
  {
    guard let number = try varint(1, in: reader),
      let type = ProtoBaseCommand.TypeEnum(rawValue: Int(truncatingIfNeeded: number))
    else { return (nil, nil) }
    func id(_ field: UInt32) throws(ProtobufError) -> UInt64? {
      guard try seek(UInt32(type.rawValue) << 3 | 2, in: &reader) else { return nil }
      return try varint(field, in: reader.nested())
    }
    switch type {
    case .send, .sendReceipt, .sendError, .closeProducer: return (type, try id(1).map(Handle.producer))
    case .message, .ack, .flow, .unsubscribe, .closeConsumer, .redeliverUnacknowledgedMessages, .reachedEndOfTopic,
      .seek, .getLastMessageID, .activeConsumerChange:
      return (type, try id(1).map(Handle.consumer))
    case .consumerStats: return (type, try id(4).map(Handle.consumer))
    default: return (type, nil)
    }
  }

  private static func varint(_ field: UInt32, in message: ProtobufReader) throws(ProtobufError) -> UInt64? {
    var reader: ProtobufReader = message
    guard try seek(field << 3, in: &reader) else { return nil }
    return try reader.varint()
  }

  private static func seek(_ wanted: UInt32, in reader: inout ProtobufReader) throws(ProtobufError) -> Bool {
    while let tag = try reader.tag() {
      if tag == wanted { return true }
      try reader.skip(tag)
    }
    return false
  }
}
