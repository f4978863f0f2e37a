import Bytes

/// A piece of a link connection's zstd stream: `[totalSize][commandSize = 0][kind][codec = 0][expandedSize][data]`.
///
/// The codec byte is where other frames have their command type, so a proxy does not count the frame as a command.
package struct CompressedFrame {
  package enum Kind: UInt8 {
    /// Begins a zstd stream, and replaces the previous one.
    case begin = 0
    case next = 1
    /// Has no data. The receiver frees its context.
    case end = 2
  }

  package static let maximumExpandedSize: Int = 1 << 20
  static let windowLog: Int32 = 19
  private static let headerSize: Int = 14

  package let kind: Kind
  package let expandedSize: Int
  let data: ByteBuffer

  /// Returns nil for ordinary frames. ``PulsarFrameDecoder`` returns each compressed frame separately.
  package init?(_ frames: PulsarFrames) throws(PulsarWireError) {
    guard frames.bytes.getInteger(at: frames.bytes.readerIndex + 4, as: UInt32.self) == 0 else { return nil }
    var bytes: ByteBuffer = frames.bytes
    bytes.moveReaderIndex(forwardBy: 8)
    guard let kind = bytes.readInteger(as: UInt8.self).flatMap(Kind.init), bytes.readInteger(as: UInt8.self) == 0,
      let size = bytes.readInteger(as: UInt32.self), kind == .end ? size == 0 && bytes.readableBytes == 0 : size > 0
    else { throw .malformedFrame("it has neither a command nor a valid compression header") }
    guard size <= Self.maximumExpandedSize else {
      throw .malformedFrame("it expands to \(size) bytes, but the limit is \(Self.maximumExpandedSize)")
    }
    (self.kind, expandedSize, data) = (kind, Int(size), bytes)
  }

  static func encode(_ kind: Kind, expandedSize: Int, data: ByteBuffer, into output: inout ByteBuffer) {
    output.reserveCapacity(minimumWritableBytes: headerSize + data.readableBytes)
    output.writeMultipleIntegers(UInt32(headerSize - 4 + data.readableBytes), UInt32(0))
    output.writeMultipleIntegers(kind.rawValue, UInt8(0), UInt32(expandedSize))
    output.writeImmutableBuffer(data)
  }
}
