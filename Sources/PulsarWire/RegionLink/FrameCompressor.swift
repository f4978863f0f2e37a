import Bytes
import Compression

/// Turns the ordinary frames of one connection into ``CompressedFrame``s. Holds no memory until it is used.
package struct FrameCompressor {
  private let pieceSize: Int
  private var stream: ZstdStreamCompressor?
  /// Has room for the worst case. Frames are copied out of it, so that a queued frame holds only its own size.
  private var scratch: ByteBuffer = ByteBuffer()

  /// - Parameter maxMessageSize: the receiver's, which also limits the size of compressed frames.
  package init(maxMessageSize: Int) {
    pieceSize = min(max(maxMessageSize, 4096), CompressedFrame.maximumExpandedSize)
  }

  /// Compresses `head` followed by `tail`, which together are whole frames. The result must be sent.
  ///
  /// After an error, the caller can send the frames uncompressed, and the next call begins a new stream.
  package mutating func compress(_ head: ByteBuffer, _ tail: ByteBuffer = ByteBuffer(), level: Int) throws -> ByteBuffer
  {
    let open: ZstdStreamCompressor? = stream.take().flatMap { $0.level == level ? $0 : nil }
    let zstd: ZstdStreamCompressor =
      try open ?? ZstdStreamCompressor(level: level, windowLog: CompressedFrame.windowLog)
    var kind: CompressedFrame.Kind = open == nil ? .begin : .next
    var (head, tail, output): (ByteBuffer, ByteBuffer, ByteBuffer) = (head, tail, ByteBuffer())
    while case let size = min(head.readableBytes + tail.readableBytes, pieceSize), size > 0 {
      let fromHead: Int = min(head.readableBytes, size)
      scratch.clear()
      if fromHead > 0, let part = head.readSlice(length: fromHead) {
        try zstd.compress(part, flush: fromHead == size, into: &scratch)
      }
      if fromHead < size, let part = tail.readSlice(length: size - fromHead) {
        try zstd.compress(part, flush: true, into: &scratch)
      }
      CompressedFrame.encode(kind, expandedSize: size, data: scratch, into: &output)
      kind = .next
    }
    if kind == .next { stream = zstd }
    return output
  }

  /// Frees the context, and returns the frame that makes the receiver free its own.
  package mutating func end() -> ByteBuffer {
    (stream, scratch) = (nil, ByteBuffer())
    var frame: ByteBuffer = ByteBuffer()
    CompressedFrame.encode(.end, expandedSize: 0, data: ByteBuffer(), into: &frame)
    return frame
  }
}
