import Bytes

/// What generated messages need in addition: embedded messages, enumerations, fields from the future.
extension ProtobufReader {
  /// Decodes an embedded message. A second occurrence of the field merges into the first, as protobuf asks.
  @inlinable
  public mutating func message<M: Message>(_ field: inout Boxed<M>?) throws(ProtobufError) {
    var nested = try nested()
    var box = field.take() ?? Boxed(M())
    try box.value.decode(from: &nested)
    field = box
  }

  /// Decodes an embedded message into the one that is there.
  @inlinable
  public mutating func message<M: Message>(_ field: inout M) throws(ProtobufError) {
    var nested = try nested()
    try field.decode(from: &nested)
  }

  /// Appends an embedded message.
  @inlinable
  public mutating func message<M: Message>(_ field: inout [M]) throws(ProtobufError) {
    var nested = try nested()
    var message = M()
    try message.decode(from: &nested)
    field.append(message)
  }

  /// Decodes an embedded message of an envelope.
  public mutating func message<M: Message>(_ type: M.Type, _ tag: UInt32, _ fields: inout Embedded)
    throws(ProtobufError)
  {
    var nested = try nested()
    var message: M = fields[tag]
    try message.decode(from: &nested)
    fields[tag] = message
  }

  /// Decodes an enumeration. A number that it has no case for is an unknown field.
  @inlinable
  public mutating func enumeration<E: RawRepresentable<Int>>(
    _ tag: UInt32, _ unknown: inout UnknownFields
  ) throws(ProtobufError) -> E? {
    let raw = try varint()
    if let value = E(rawValue: Int(Int32(truncatingIfNeeded: raw))) { return value }
    unknown.append(tag & ~7, raw)
    return nil
  }

  /// Moves behind a field that the message does not know, and keeps it.
  public mutating func keep(_ tag: UInt32, _ unknown: inout UnknownFields) throws(ProtobufError) {
    let start = offset
    try skip(tag)
    unknown.append(varint: UInt64(tag))
    unknown.data.append(contentsOf: memory[start..<offset])
  }
}
