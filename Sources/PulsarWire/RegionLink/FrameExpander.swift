import Bytes
import Compression

/// Turns the ``CompressedFrame``s of one connection back into ordinary frames. After an error, close the connection.
package final class FrameExpander {
  private var stream: ZstdStreamDecompressor?
  private var decoder: PulsarFrameDecoder
  private var bytesSinceYield: Int = 0

  package init(maxMessageSize: Int) { decoder = PulsarFrameDecoder(maxMessageSize: maxMessageSize) }

  /// Expands one frame. Call ``nextFrames()`` until it returns nil before passing another.
  package func feed(_ frame: CompressedFrame) throws {
    if frame.kind != .next {
      try requireFrameBoundary()
      stream = frame.kind == .end ? nil : try ZstdStreamDecompressor(maximumWindowLog: CompressedFrame.windowLog)
    }
    guard frame.kind != .end else { return }
    guard let stream else { throw PulsarWireError.malformedFrame("it continues a zstd stream that has not begun") }
    decoder.feed(try stream.decompress(frame.data, size: frame.expandedSize))
    // A new context costs about as much as filling its window.
    bytesSinceYield += frame.expandedSize + (frame.kind == .begin ? 1 << Int(CompressedFrame.windowLog) : 0)
  }

  package func nextFrames() throws(PulsarWireError) -> PulsarFrames? { try decoder.nextFrames() }

  /// Throws if an expanded frame is incomplete. An ordinary frame that arrives then would overtake it.
  package func requireFrameBoundary() throws(PulsarWireError) {
    if decoder.hasPartialFrame { throw .malformedFrame("it interrupts a frame of the zstd stream") }
  }

  /// Returns true once for each turn's worth of work.
  package func shouldYield() -> Bool {
    guard bytesSinceYield >= CompressedFrame.maximumExpandedSize else { return false }
    bytesSinceYield = 0
    return true
  }
}
