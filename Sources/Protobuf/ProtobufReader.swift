/// A cursor over one protobuf message in borrowed memory. It checks every length before it moves.
///
/// A field begins with its tag, the raw key (`number << 3 | wire type`), so that a `switch` over constants decodes a
/// message, and a known number with an unexpected wire type falls into `default`, where it is skipped as protobuf asks.
public struct ProtobufReader {
  /// How deep messages and groups may be inside each other.
  public static let maximumDepth = 100

  @usableFromInline let memory: UnsafeRawBufferPointer
  @usableFromInline var offset: Int
  /// Offset behind this message's last byte.
  public let end: Int
  @usableFromInline let depth: Int

  /// A reader of a whole message; the memory must outlive it.
  @inlinable
  public init(_ bytes: UnsafeRawBufferPointer) {
    self.init(bytes, position: 0, end: bytes.count, depth: 0)
  }

  @inlinable
  init(_ bytes: UnsafeRawBufferPointer, position: Int, end: Int, depth: Int) {
    self.memory = bytes
    self.offset = position
    self.end = end
    self.depth = depth
  }

  /// Offset of the next unread byte from the start of the outermost message.
  @inlinable
  public var position: Int { offset }

  /// Whether the message has been read to its end.
  @inlinable
  public var isAtEnd: Bool { offset == end }

  /// The next field's key, or nil at the end of the message.
  @inlinable
  @inline(__always)
  public mutating func tag() throws(ProtobufError) -> UInt32? {
    guard offset < end else { return nil }
    let raw = try varint()
    guard raw >= 8, raw <= UInt64(UInt32.max) else { throw .malformedTag }
    return UInt32(truncatingIfNeeded: raw)
  }

  /// The next variable-length integer.
  @inlinable
  @inline(__always)
  public mutating func varint() throws(ProtobufError) -> UInt64 {
    guard offset < end else { throw .truncated }
    let first = memory[offset]
    offset += 1
    if first < 0x80 { return UInt64(first) }
    return try longVarint(first)
  }

  @usableFromInline
  mutating func longVarint(_ first: UInt8) throws(ProtobufError) -> UInt64 {
    if memory.count &- offset >= 7 {
      // All bytes at once: the first one without its high bit is the last.
      let word = UInt64(littleEndian: memory.loadUnaligned(fromByteOffset: offset &- 1, as: UInt64.self))
      let stops = ~word & 0x8080_8080_8080_8080
      let next = offset &+ stops.trailingZeroBitCount &>> 3
      if stops != 0, next <= end {
        offset = next
        var bits = word & (stops ^ (stops &- 1))
        bits = bits & 0x007f_007f_007f_007f | (bits & 0x7f00_7f00_7f00_7f00) &>> 1
        bits = bits & 0x0000_3fff_0000_3fff | (bits & 0x3fff_0000_3fff_0000) &>> 2
        return bits & 0x0000_0000_0fff_ffff | (bits & 0x0fff_ffff_0000_0000) &>> 4
      }
    }
    var value = UInt64(first & 0x7f)
    var (shift, next) = (7 as UInt64, offset)
    let (bytes, limit) = (memory.baseAddress.unsafelyUnwrapped, min(end, offset &+ 9))
    while next < limit {
      let byte = bytes.load(fromByteOffset: next, as: UInt8.self)
      next &+= 1
      value |= UInt64(byte & 0x7f) &<< shift
      if byte < 0x80 {
        // The tenth byte has room for one bit.
        if shift == 63, byte > 1 { throw .malformedVarint }
        offset = next
        return value
      }
      shift &+= 7
    }
    throw shift > 63 ? .malformedVarint : .truncated
  }

  /// The offsets of a length-delimited value; moves behind it.
  @inlinable
  @inline(__always)
  public mutating func range() throws(ProtobufError) -> Range<Int> {
    let length = try varint()
    guard length <= UInt64(end - offset) else { throw .truncated }
    let start = offset
    offset += Int(truncatingIfNeeded: length)
    return start..<offset
  }

  /// A reader of the embedded message that comes next; moves behind it.
  @inlinable
  public mutating func nested() throws(ProtobufError) -> ProtobufReader {
    guard depth < Self.maximumDepth else { throw .tooDeep }
    let range = try range()
    return ProtobufReader(memory, position: range.lowerBound, end: range.upperBound, depth: depth + 1)
  }

  /// Moves behind the value of a field that this code does not know; `tag` is its key.
  public mutating func skip(_ tag: UInt32) throws(ProtobufError) {
    switch tag & 7 {
    case 0: _ = try varint()
    case 1: _ = try fixed(8)
    case 2: _ = try range()
    case 3: try skipGroup(tag, depth: depth + 1)
    case 5: _ = try fixed(4)
    default: throw .malformedTag
    }
  }

  private mutating func skipGroup(_ start: UInt32, depth: Int) throws(ProtobufError) {
    guard depth <= Self.maximumDepth else { throw .tooDeep }
    while let tag = try tag() {
      if tag & 7 == 4 {
        guard tag >> 3 == start >> 3 else { throw .malformedTag }
        return
      }
      if tag & 7 == 3 { try skipGroup(tag, depth: depth + 1) } else { try skip(tag) }
    }
    throw .truncated
  }

  /// Moves behind a value of fixed size; its offset.
  @inlinable
  mutating func fixed(_ count: Int) throws(ProtobufError) -> Int {
    guard count <= end - offset else { throw .truncated }
    defer { offset += count }
    return offset
  }
}
