import Bytes
import FoundationEssentials

/// Values: without a tag for packed lists.
extension MessageWriter {
  /// Writes a value.
  public mutating func int32(_ value: Int32) { varint(UInt64(bitPattern: Int64(value))) }
  /// Writes a value.
  public mutating func int64(_ value: Int64) { varint(UInt64(bitPattern: value)) }
  /// Writes a value.
  public mutating func uint32(_ value: UInt32) { varint(UInt64(value)) }
  /// Writes a value.
  public mutating func uint64(_ value: UInt64) { varint(value) }
  /// Writes a value.
  public mutating func bool(_ value: Bool) { varint(value ? 1 : 0) }
  /// Writes a value.
  public mutating func fixed64(_ value: UInt64) {
    reserve(8)
    memory.storeBytes(of: value.littleEndian, toByteOffset: start, as: UInt64.self)
  }
  /// Writes a value.
  public mutating func double(_ value: Double) { fixed64(value.bitPattern) }
  /// Writes a value.
  public mutating func enumeration(_ value: some RawRepresentable<Int>) { int64(Int64(value.rawValue)) }
}

/// Fields: nothing for one that is absent.
extension MessageWriter {
  /// Writes a field.
  public mutating func int32(_ tag: UInt32, _ value: Int32?) {
    guard let value else { return }
    int32(value)
    varint(UInt64(tag))
  }

  /// Writes a field.
  public mutating func int64(_ tag: UInt32, _ value: Int64?) {
    guard let value else { return }
    int64(value)
    varint(UInt64(tag))
  }

  /// Writes a field.
  public mutating func uint32(_ tag: UInt32, _ value: UInt32?) {
    guard let value else { return }
    uint32(value)
    varint(UInt64(tag))
  }

  /// Writes a field.
  public mutating func uint64(_ tag: UInt32, _ value: UInt64?) {
    guard let value else { return }
    uint64(value)
    varint(UInt64(tag))
  }

  /// Writes a field.
  public mutating func bool(_ tag: UInt32, _ value: Bool?) {
    guard let value else { return }
    bool(value)
    varint(UInt64(tag))
  }

  /// Writes a field.
  public mutating func fixed64(_ tag: UInt32, _ value: UInt64?) {
    guard let value else { return }
    fixed64(value)
    varint(UInt64(tag))
  }

  /// Writes a field.
  public mutating func double(_ tag: UInt32, _ value: Double?) {
    guard let value else { return }
    double(value)
    varint(UInt64(tag))
  }

  /// Writes a field.
  public mutating func enumeration<E: RawRepresentable<Int>>(_ tag: UInt32, _ value: E?) {
    guard let value else { return }
    enumeration(value)
    varint(UInt64(tag))
  }

  /// Map entries in the order in which they are written: the last key first.
  public static func isBehind<Value>(_ left: (key: String, value: Value), _ right: (key: String, value: Value)) -> Bool
  {
    right.key.utf8.lexicographicallyPrecedes(left.key.utf8)
  }

  /// Writes a field.
  public mutating func string(_ tag: UInt32, _ value: String?) {
    guard var value else { return }
    let end = count
    value.withUTF8 { copy(UnsafeRawBufferPointer($0)) }
    delimit(tag, end)
  }

  /// Writes a field.
  public mutating func bytes(_ tag: UInt32, _ value: Data?) {
    guard let value else { return }
    let end = count
    value.withUnsafeBytes { copy($0) }
    delimit(tag, end)
  }

  /// Writes a field.
  @inlinable
  public mutating func message<M: Message>(_ tag: UInt32, _ value: M) {
    let end = count
    value.encode(into: &self)
    delimit(tag, end)
  }

  /// Writes a field.
  @inlinable
  public mutating func message<M: Message>(_ tag: UInt32, _ value: Boxed<M>?) {
    if let value { message(tag, value.value) }
  }

  /// Writes the embedded messages of an envelope.
  public mutating func messages(_ fields: Embedded) { fields.encode(into: &self) }
}
