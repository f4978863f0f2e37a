import Bytes

/// The part of a response body that a client keeps. Memory use then depends on the request, not on the server.
package struct HTTPBodyWindow: Hashable, Sendable {
  private let kept: Range<Int>
  private let limit: Int
  /// The bytes that have arrived, including those that were dropped.
  private(set) var length: Int = 0

  /// - Parameter limit: the length above which the rest of the body is not read.
  package init(keeping kept: Range<Int>, readingUpTo limit: Int) { (self.kept, self.limit) = (kept, limit) }

  var capacity: Int { kept.count }
  var isExceeded: Bool { length > limit }

  /// Returns what is kept of the next bytes of the body.
  mutating func select(_ data: ByteBuffer) -> ByteBuffer {
    let start: Int = length
    length += data.readableBytes
    let part: Range<Int> = kept.clamped(to: start..<length)
    return data.getSlice(at: data.readerIndex + part.lowerBound - start, length: part.count) ?? ByteBuffer()
  }
}
