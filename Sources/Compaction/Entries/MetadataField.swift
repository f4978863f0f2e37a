import Bytes
import Protobuf

/// The numeric fields of `MessageMetadata` that compaction changes, by tag. All other fields are copied byte for byte.
enum MetadataField: UInt32 {
  case compression = 64
  case uncompressedSize = 72
  case compactedBatchIndexes = 248

  /// Every value of the field in well-formed metadata.
  func values(in metadata: ByteBuffer) -> [UInt64] {
    metadata.withUnsafeReadableBytes { bytes in
      var reader: ProtobufReader = ProtobufReader(bytes)
      var values: [UInt64] = []
      while let tag: UInt32 = try? reader.tag() {
        if tag == rawValue, let value: UInt64 = try? reader.varint() {
          values.append(value)
        } else if (try? reader.skip(tag)) == nil {
          break
        }
      }
      return values
    }
  }

  func append(_ value: Int, to metadata: inout ByteBuffer) {
    for var number in [UInt64(rawValue), UInt64(value)] {
      while number >= 0x80 {
        metadata.writeInteger(UInt8(truncatingIfNeeded: number) | 0x80)
        number >>= 7
      }
      metadata.writeInteger(UInt8(number))
    }
  }

  /// The metadata without any of these fields.
  static func removeAll(from metadata: ByteBuffer) throws -> ByteBuffer {
    try metadata.withUnsafeReadableBytes { bytes in
      var rest: ByteBuffer = ByteBuffer(capacity: bytes.count + 32)
      var reader: ProtobufReader = ProtobufReader(bytes)
      var start: Int = 0
      while let tag: UInt32 = try reader.tag() {
        try reader.skip(tag)
        if MetadataField(rawValue: tag) == nil {
          rest.writeBytes(UnsafeRawBufferPointer(rebasing: bytes[start..<reader.position]))
        }
        start = reader.position
      }
      return rest
    }
  }
}
