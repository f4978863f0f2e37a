extension ByteBuffer {
  /// A buffer with these bytes.
  @inlinable
  public init<Bytes: Sequence>(bytes: Bytes) where Bytes.Element == UInt8 {
    self.init()
    reserveCapacity(bytes.underestimatedCount)
    writeBytes(bytes)
  }

  /// A buffer with the same byte `count` times.
  @inlinable
  public init(repeating byte: UInt8, count: Int) {
    self.init(capacity: count)
    writeRepeatingByte(byte, count: count)
  }

  // MARK: Bytes

  /// Appends bytes. Returns how many.
  @inlinable
  @discardableResult
  public mutating func writeBytes<Bytes: Sequence>(_ bytes: Bytes) -> Int where Bytes.Element == UInt8 {
    let count = bytes.withContiguousStorageIfAvailable { bytes in writeBytes(UnsafeRawBufferPointer(bytes)) }
    if let count { return count }
    let before = writerIndex
    reserveCapacity(minimumWritableBytes: bytes.underestimatedCount)
    for byte in bytes { writeInteger(byte) }
    return writerIndex - before
  }

  /// Appends bytes. Returns how many.
  @inlinable
  @discardableResult
  public mutating func writeBytes(_ bytes: UnsafeRawBufferPointer) -> Int {
    guard let source = bytes.baseAddress, bytes.count > 0 else { return 0 }
    (writable(until: writerIndex + bytes.count) + writerIndex).copyMemory(from: source, byteCount: bytes.count)
    writer += UInt32(truncatingIfNeeded: bytes.count)
    return bytes.count
  }

  /// Appends the same byte `count` times.
  @inlinable
  @discardableResult
  public mutating func writeRepeatingByte(_ byte: UInt8, count: Int) -> Int {
    precondition(count >= 0, "A negative count")
    guard count > 0 else { return 0 }
    (writable(until: writerIndex + count) + writerIndex).initializeMemory(as: UInt8.self, repeating: byte, count: count)
    writer += UInt32(truncatingIfNeeded: count)
    return count
  }

  /// `length` bytes from `index` on, or nil if they are not all readable.
  @inlinable
  public func getBytes(at index: Int, length: Int) -> [UInt8]? {
    withBytes(at: index, length: length) { Array($0) }
  }

  /// Reads `length` bytes, or nil if there are fewer.
  @inlinable
  public mutating func readBytes(length: Int) -> [UInt8]? {
    guard let bytes = getBytes(at: readerIndex, length: length) else { return nil }
    reader += UInt32(truncatingIfNeeded: length)
    return bytes
  }

  /// Calls `body` with `length` bytes from `index` on, or returns nil if they are not all readable.
  @inlinable
  func withBytes<Result>(at index: Int, length: Int, _ body: (UnsafeRawBufferPointer) -> Result) -> Result? {
    guard isReadable(index, length) else { return nil }
    return withUnsafeReadableBytes { bytes in
      body(UnsafeRawBufferPointer(rebasing: bytes[index - readerIndex..<index - readerIndex + length]))
    }
  }

  @inlinable
  func isReadable(_ index: Int, _ length: Int) -> Bool {
    length >= 0 && index >= readerIndex && index <= writerIndex && length <= writerIndex - index
  }

  // MARK: Buffers

  /// `length` bytes from `index` on as a buffer that shares the memory, or nil if they are not all readable.
  @inlinable
  public func getSlice(at index: Int, length: Int) -> ByteBuffer? {
    guard isReadable(index, length) else { return nil }
    // No bytes need no memory, and keep none.
    guard length > 0 else { return ByteBuffer() }
    var slice = self
    slice.start += UInt32(truncatingIfNeeded: index)
    slice.size = UInt32(truncatingIfNeeded: length)
    slice.reader = 0
    slice.writer = slice.size
    return slice
  }

  /// Reads `length` bytes as a buffer that shares the memory, or nil if there are fewer.
  @inlinable
  public mutating func readSlice(length: Int) -> ByteBuffer? {
    guard let slice = getSlice(at: readerIndex, length: length) else { return nil }
    reader += UInt32(truncatingIfNeeded: length)
    return slice
  }

  /// The slice at offsets that count from the reader index; empty if they are not all readable.
  @inlinable @inline(__always)
  public func subslice(_ range: Range<Int>) -> ByteBuffer {
    getSlice(at: readerIndex + range.lowerBound, length: range.count) ?? ByteBuffer()
  }

  /// The readable bytes as a buffer that begins at index 0 and shares the memory.
  @inlinable
  public func slice() -> ByteBuffer { getSlice(at: readerIndex, length: readableBytes) ?? ByteBuffer() }

  /// Appends the readable bytes of another buffer, which stays as it is. Returns how many.
  @inlinable
  @discardableResult
  public mutating func writeImmutableBuffer(_ buffer: ByteBuffer) -> Int {
    buffer.withUnsafeReadableBytes { writeBytes($0) }
  }

  /// Appends the readable bytes of another buffer and moves its reader index behind them. Returns how many.
  @inlinable
  @discardableResult
  public mutating func writeBuffer(_ buffer: inout ByteBuffer) -> Int {
    let count = writeImmutableBuffer(buffer)
    buffer.moveReaderIndex(forwardBy: count)
    return count
  }

  /// Replaces the bytes from `index` on, all of which were written before, by the readable bytes of another buffer.
  /// Returns how many.
  @inlinable
  @discardableResult
  public mutating func setBuffer(_ buffer: ByteBuffer, at index: Int) -> Int {
    let count = buffer.readableBytes
    precondition(index >= 0 && index <= writerIndex - count, "Nothing was written there")
    guard count > 0 else { return 0 }
    let target = writable(until: writerIndex) + index
    buffer.withUnsafeReadableBytes { UnsafeMutableRawBufferPointer(start: target, count: count).copyMemory(from: $0) }
    return count
  }
}

extension Array where Element == UInt8 {
  /// The readable bytes of a buffer.
  @inlinable
  public init(buffer: ByteBuffer) { self = buffer.withUnsafeReadableBytes { Array($0) } }
}
