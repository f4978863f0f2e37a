import Bytes
import Protobuf

/// Takes frames. The commands that come with every message are shown to it where they were decoded, without a copy.
public protocol PulsarFrameHandler: AnyObject {
  /// A SEND; `entry` is where its payload is in `bytes`.
  func handle(_ send: SendCommand, entry: Range<Int>, in bytes: ByteBuffer)
  /// A MESSAGE; `entry` is where its payload is in `bytes`.
  func handle(_ message: MessageCommand, entry: Range<Int>, in bytes: ByteBuffer)
  /// A SEND_RECEIPT.
  func handle(_ receipt: SendReceiptCommand)
  /// Any frame that the handler has no method of its own for.
  func handle(_ frame: PulsarFrame)
}

extension PulsarFrameHandler {
  /// Takes it as any other frame.
  public func handle(_ send: SendCommand, entry: Range<Int>, in bytes: ByteBuffer) {
    handle(PulsarFrame(.send(send), entry, bytes))
  }
  /// Takes it as any other frame.
  public func handle(_ message: MessageCommand, entry: Range<Int>, in bytes: ByteBuffer) {
    handle(PulsarFrame(.message(message), entry, bytes))
  }
  /// Takes it as any other frame.
  public func handle(_ receipt: SendReceiptCommand) { handle(PulsarFrame(command: .sendReceipt(receipt))) }
}

/// Whole frames in one buffer, whose sizes ``PulsarFrameDecoder`` has checked.
public struct PulsarFrames {
  package let bytes: ByteBuffer

  /// Decodes one after the other. Those before a faulty one are handled.
  public func hand(to handler: any PulsarFrameHandler) throws(PulsarWireError) {
    try bytes.withUnsafeReadableBytes { raw throws(PulsarWireError) in
      var start = 0
      while let total: UInt32 = raw.integer(at: start), let size: UInt32 = raw.integer(at: start + 4) {
        let command = start + 8..<start + 8 + Int(size)
        start += 4 + Int(total)
        let rest = command.upperBound..<start
        do throws(ProtobufError) {
          if try handHot(UnsafeRawBufferPointer(rebasing: raw[command]), rest, to: handler) { continue }
        } catch { throw PulsarWireError(error) }
        switch try PulsarCommand.decodeCold(bytes.subslice(command)) {
        case .send(let send): handler.handle(send, entry: rest, in: bytes)
        case .message(let message): handler.handle(message, entry: rest, in: bytes)
        case .sendReceipt(let receipt): handler.handle(receipt)
        case let other: handler.handle(PulsarFrame(other, rest, bytes))
        }
      }
    }
  }

  private func handHot(_ command: UnsafeRawBufferPointer, _ rest: Range<Int>, to handler: any PulsarFrameHandler)
    throws(ProtobufError) -> Bool
  {
    var reader = ProtobufReader(command)
    switch try Self.enter(&reader) {
    case 6:
      var send = SendCommand(producerID: 0, sequenceID: 0)
      try send.read(&reader)
      handler.handle(send, entry: rest, in: bytes)
    case 7:
      var receipt = SendReceiptCommand(producerID: 0, sequenceID: 0)
      try receipt.read(&reader)
      handler.handle(receipt)
    case 9:
      var message = MessageCommand(consumerID: 0, messageID: MessageIDData(ledgerID: 0, entryID: 0))
      try message.read(&reader)
      handler.handle(message, entry: rest, in: bytes)
    case 10: handler.handle(PulsarFrame(.ack(try AckCommand.decode(&reader)), rest, bytes))
    case 11: handler.handle(PulsarFrame(.flow(try FlowCommand.decode(&reader)), rest, bytes))
    case 18 where reader.isAtEnd: handler.handle(PulsarFrame(.ping(), rest, bytes))
    case 19 where reader.isAtEnd: handler.handle(PulsarFrame(.pong(), rest, bytes))
    default: return false
    }
    return true
  }

  /// The usual encoding of a hot command is its type and then its field, and nothing else. Anything different, legal as
  /// it may be, is left to the protobuf library.
  /// - Returns: the type; `reader` is then that of the field.
  private static func enter(_ reader: inout ProtobufReader) throws(ProtobufError) -> UInt64? {
    guard try reader.tag() == 8 else { return nil }
    let type = try reader.varint()
    guard type >= 6, type <= 19, try reader.tag() == UInt32(truncatingIfNeeded: type << 3 | 2) else { return nil }
    let body = try reader.nested()
    guard reader.isAtEnd else { return nil }
    reader = body
    return type
  }

  /// The last frame as a value.
  func last() throws(PulsarWireError) -> PulsarFrame? {
    final class Keeper: PulsarFrameHandler {
      var last: PulsarFrame?
      func handle(_ frame: PulsarFrame) { last = frame }
    }
    let keeper = Keeper()
    try hand(to: keeper)
    return keeper.last
  }
}

extension PulsarFrame {
  fileprivate init(_ command: PulsarCommand, _ payload: Range<Int>, _ bytes: ByteBuffer) {
    self.init(command: command, payload: payload.isEmpty ? nil : bytes.subslice(payload))
  }
}
