/// Where bytes of a buffer are, without a reference to their memory: whoever has this must keep `owner` alive.
@usableFromInline
struct BorrowedBytes {
  /// Nil if there are no bytes.
  @usableFromInline var owner: Unmanaged<ByteStorage>?
  @usableFromInline var start: UInt32
  @usableFromInline var count: UInt32

  /// `range` counts from the buffer's first readable byte.
  @inlinable @inline(__always)
  init(_ range: Range<Int>, of buffer: ByteBuffer) {
    precondition(range.lowerBound >= 0 && range.upperBound <= buffer.readableBytes, "The buffer has fewer bytes")
    owner = range.isEmpty ? nil : .passUnretained(buffer.storage.unsafelyUnwrapped)
    start = buffer.start + buffer.reader + UInt32(truncatingIfNeeded: range.lowerBound)
    count = UInt32(truncatingIfNeeded: range.count)
  }

  @inlinable @inline(__always)
  func dropFirst(_ skipped: Int) -> BorrowedBytes {
    precondition(skipped >= 0 && skipped <= count, "There are fewer bytes")
    var rest = self
    rest.start += UInt32(truncatingIfNeeded: skipped)
    rest.count -= UInt32(truncatingIfNeeded: skipped)
    return rest
  }

  @inlinable @inline(__always)
  var memory: UnsafeRawBufferPointer {
    guard let owner else { return ByteBuffer.nothing }
    let first = owner._withUnsafeGuaranteedRef { $0.bytes } + Int(start)
    return UnsafeRawBufferPointer(start: first, count: Int(count))
  }

  /// A buffer that shares the memory, and keeps it.
  @inlinable var buffer: ByteBuffer {
    var buffer = ByteBuffer()
    guard let owner else { return buffer }
    buffer.storage = owner.takeUnretainedValue()
    (buffer.start, buffer.size, buffer.writer) = (start, count, count)
    return buffer
  }
}
