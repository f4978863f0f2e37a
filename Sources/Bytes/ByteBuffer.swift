#if canImport(Glibc)
  import Glibc
#else
  import Darwin
#endif

/// Bytes with a place to read from and a place to write to.
///
/// It is a value: copies and slices share their memory until one of them writes, and then the writer copies. A buffer that is
/// the single owner of its memory is written in place. Indices are positions in this buffer (a slice begins at 0); the
/// readable bytes lie between ``readerIndex`` and ``writerIndex``.
///
/// `read…` and `get…` return nil where there are not enough readable bytes; `write…` and `set…` make room.
public struct ByteBuffer: @unchecked Sendable {
  /// The largest capacity; more is a fatal error.
  @inlinable static var maximumCapacity: Int { Int(UInt32.max) - 7 }

  // 24 bytes in all, so that a buffer fits into an existential without an allocation.
  /// Nil while there is no capacity.
  @usableFromInline var storage: ByteStorage?
  /// Where index 0 is in the storage.
  @usableFromInline var start: UInt32 = 0
  @usableFromInline var size: UInt32 = 0
  @usableFromInline var reader: UInt32 = 0
  @usableFromInline var writer: UInt32 = 0

  /// An empty buffer; allocates nothing.
  @inlinable public init() {}

  /// An empty buffer with room for `capacity` bytes.
  @inlinable
  public init(capacity: Int) {
    guard capacity > 0 else { return }
    let storage = ByteStorage.allocate(capacity: capacity)
    size = UInt32(truncatingIfNeeded: storage.byteCapacity)
    self.storage = storage
  }

  // MARK: Indices

  /// Where the next read begins.
  @inlinable public var readerIndex: Int { Int(reader) }
  /// Where the next write begins.
  @inlinable public var writerIndex: Int { Int(writer) }
  /// How many bytes can be read.
  @inlinable public var readableBytes: Int { Int(writer) - Int(reader) }
  /// How many bytes can be written before the buffer has to grow.
  @inlinable public var writableBytes: Int { Int(size) - Int(writer) }
  /// How many bytes the buffer holds without growing, read ones included.
  @inlinable public var capacity: Int { Int(size) }
  /// The memory that it keeps alive. For a slice, that is all of the buffer that it was cut from.
  public var storageCapacity: Int { storage?.byteCapacity ?? 0 }
  /// Whether it uses so much of that memory that a copy would save little.
  package var fillsStorage: Bool { readableBytes >= storageCapacity / 3 }

  /// Moves the place to read from; it must be at most ``writerIndex``.
  @inlinable
  public mutating func moveReaderIndex(to index: Int) {
    precondition(index >= 0 && index <= writerIndex, "The reader index would be behind the writer index")
    reader = UInt32(truncatingIfNeeded: index)
  }

  /// Skips readable bytes.
  @inlinable
  public mutating func moveReaderIndex(forwardBy count: Int) { moveReaderIndex(to: readerIndex + count) }

  /// Cuts readable bytes off at the end: `index` must be between ``readerIndex`` and ``writerIndex``.
  @inlinable
  public mutating func moveWriterIndex(to index: Int) {
    precondition(index >= readerIndex && index <= writerIndex, "The writer index would be outside of what was written")
    writer = UInt32(truncatingIfNeeded: index)
  }

  // MARK: Room

  /// Forgets all bytes and keeps the capacity.
  @inlinable
  public mutating func clear() {
    if isKnownUniquelyReferenced(&storage) {
      (reader, writer) = (0, 0)
    } else {
      self = ByteBuffer(capacity: capacity)
    }
  }

  /// Makes the room of the bytes that were read usable again. Answers whether there were any.
  @discardableResult
  public mutating func discardReadBytes() -> Bool {
    guard reader > 0 else { return false }
    if isKnownUniquelyReferenced(&storage), let bytes = storage?.bytes {
      bytes.copyMemory(from: bytes + (Int(start) + readerIndex), byteCount: readableBytes)
      size = UInt32(storage.unsafelyUnwrapped.byteCapacity)
      start = 0
    } else {
      // Others keep the memory anyway: what was read is cut off.
      start += reader
      size -= reader
    }
    writer -= reader
    reader = 0
    return true
  }

  /// Makes the capacity at least `capacity`.
  @inlinable
  public mutating func reserveCapacity(_ capacity: Int) {
    if capacity > self.capacity { makeRoom(until: capacity, exactly: true) }
  }

  /// Makes room for `minimumWritableBytes` behind the writer index.
  @inlinable
  public mutating func reserveCapacity(minimumWritableBytes: Int) {
    reserveCapacity(writerIndex + minimumWritableBytes)
  }

  /// Makes this buffer the only owner of memory that reaches to `end`, and returns where index 0 is.
  @inlinable
  mutating func writable(until end: Int) -> UnsafeMutableRawPointer {
    if end > Int(size) || !isKnownUniquelyReferenced(&storage) { makeRoom(until: end, exactly: false) }
    return storage.unsafelyUnwrapped.bytes + Int(start)
  }

  /// Copies to memory of its own that reaches to `end`, or takes over what lies behind a slice that nobody else uses.
  @usableFromInline
  @inline(never)
  mutating func makeRoom(until end: Int, exactly: Bool) {
    if isKnownUniquelyReferenced(&storage), let storage, Int(start) + end <= storage.byteCapacity {
      size = UInt32(storage.byteCapacity) - start
      return
    }
    let wanted = exactly || end <= capacity ? max(end, capacity) : max(end, min(2 * capacity, Self.maximumCapacity), 64)
    let copy = ByteStorage.allocate(capacity: max(wanted, 8))
    if let storage {
      withExtendedLifetime(storage) { copy.bytes.copyMemory(from: storage.bytes + Int(start), byteCount: writerIndex) }
    }
    storage = copy
    start = 0
    size = UInt32(copy.byteCapacity)
  }

  // MARK: Memory

  /// Calls `body` with the readable bytes. The pointer is valid during the call only, and never nil.
  @inlinable
  public func withUnsafeReadableBytes<Result, Failure: Error>(
    _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    guard let storage else { return try body(Self.nothing) }
    defer { withExtendedLifetime(storage) {} }
    return try body(
      UnsafeRawBufferPointer(start: storage.bytes + (Int(start) + readerIndex), count: readableBytes))
  }

  /// Calls `body` with all bytes of the buffer, readable or not.
  @inlinable
  public func withVeryUnsafeBytes<Result, Failure: Error>(
    _ body: (UnsafeRawBufferPointer) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    guard let storage else { return try body(Self.nothing) }
    defer { withExtendedLifetime(storage) {} }
    return try body(UnsafeRawBufferPointer(start: storage.bytes + Int(start), count: capacity))
  }

  /// Calls `body` with the readable bytes, to be changed in place.
  @inlinable
  public mutating func withUnsafeMutableReadableBytes<Result, Failure: Error>(
    _ body: (UnsafeMutableRawBufferPointer) throws(Failure) -> Result
  ) throws(Failure) -> Result {
    guard readableBytes > 0 else { return try body(UnsafeMutableRawBufferPointer(mutating: Self.nothing)) }
    let bytes = writable(until: writerIndex)
    return try body(UnsafeMutableRawBufferPointer(start: bytes + readerIndex, count: readableBytes))
  }

  /// Calls `body` with the memory behind the readable bytes, at least `minimumWritableBytes`; it answers how many it wrote.
  @inlinable
  @discardableResult
  public mutating func writeWithUnsafeMutableBytes<Failure: Error>(
    minimumWritableBytes: Int, _ body: (UnsafeMutableRawBufferPointer) throws(Failure) -> Int
  ) throws(Failure) -> Int {
    let bytes = writable(until: max(writerIndex + minimumWritableBytes, 1))
    let count = try body(UnsafeMutableRawBufferPointer(start: bytes + writerIndex, count: writableBytes))
    precondition(count >= 0 && count <= writableBytes, "More bytes were written than there was room for")
    writer += UInt32(truncatingIfNeeded: count)
    return count
  }

  /// No bytes at a place that is not nil, which C functions like better.
  @inlinable static var nothing: UnsafeRawBufferPointer {
    UnsafeRawBufferPointer(start: UnsafeRawPointer(bitPattern: 16), count: 0)
  }
}

extension ByteBuffer: Hashable {
  /// Whether the readable bytes are the same.
  public static func == (left: ByteBuffer, right: ByteBuffer) -> Bool {
    guard left.readableBytes == right.readableBytes else { return false }
    return left.withUnsafeReadableBytes { left in
      right.withUnsafeReadableBytes { right in
        left.baseAddress == right.baseAddress || memcmp(left.baseAddress!, right.baseAddress!, left.count) == 0
      }
    }
  }

  /// Hashes the readable bytes.
  public func hash(into hasher: inout Hasher) {
    withUnsafeReadableBytes { hasher.combine(bytes: $0) }
  }
}

extension ByteBuffer: CustomStringConvertible {
  /// The first readable bytes in hexadecimal, and how many there are.
  public var description: String {
    let digits = readableBytesView.prefix(64).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    return "[\(digits)\(readableBytes > 64 ? "…" : "")](\(readableBytes) bytes)"
  }
}
