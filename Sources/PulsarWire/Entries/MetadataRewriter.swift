import Bytes
import Checksums
import Protobuf

/// Changes the metadata of an entry on its way to another region.
///
/// Fields that this version does not know survive byte for byte. The payload is neither copied nor read: the new
/// checksum follows from the old one, so damage that the old one would have shown, the new one shows too.
public enum MetadataRewriter {
  /// An entry in two parts, to be written one behind the other.
  public struct Parts: Hashable, Sendable {
    /// `[0x0e01 crc32c]? [metadataSize][metadata]`; the checksum is there if the original had one.
    public var header: ByteBuffer
    /// The original's payload, a slice of it.
    public var payload: ByteBuffer

    /// Bytes of both parts.
    public var readableBytes: Int { header.readableBytes + payload.readableBytes }
  }

  /// The entry without the broker's part and the transaction id, with the given changes.
  ///
  /// - Parameters:
  ///   - replicatedFrom: new value of `replicated_from`; nil keeps what is there.
  ///   - schemaVersion: new value of `schema_version`; nil keeps what is there.
  ///   - appendingProperty: a property to add. Properties of the same key that the entry already has are removed,
  ///     since receivers take the first.
  public static func rewrite(
    entry: ByteBuffer, replicatedFrom: String? = nil, schemaVersion: ByteBuffer? = nil,
    appendingProperty: (String, String)? = nil
  ) throws(PulsarWireError) -> Parts {
    var header = ByteBuffer()
    return try rewrite(
      EntryHeader.parse(entry), replicatedFrom: replicatedFrom, schemaVersion: schemaVersion,
      appendingProperty: appendingProperty, reusing: &header)
  }

  /// The same for an entry whose header is parsed.
  /// - Parameter header: gets ``Parts/header``. Its memory is used again, so that many entries need no more than one.
  public static func rewrite(
    _ entry: EntryHeader, replicatedFrom: String? = nil, schemaVersion: ByteBuffer? = nil,
    appendingProperty: (String, String)? = nil, reusing header: inout ByteBuffer
  ) throws(PulsarWireError) -> Parts {
    let front = entry.checksum == nil ? 0 : 6
    header.clear()
    header.writeRepeatingByte(0, count: front + 4)
    try copyKept(
      of: entry.metadata, to: &header, dropReplicatedFrom: replicatedFrom != nil,
      dropSchemaVersion: schemaVersion != nil,
      dropPropertyKey: appendingProperty?.0)
    let property = appendingProperty.map { MessageProperty(key: $0.0, value: $0.1) }
    var size = 0
    if let property { size += ProtobufSize.delimited(34, property.encodedSize) }
    if let replicatedFrom { size += ProtobufSize.field(42, replicatedFrom) }
    if let schemaVersion { size += ProtobufSize.field(130, schemaVersion) }

    header.writeProtobuf(size: size) { writer in
      if let property {
        writer.field(34, UInt64(property.encodedSize))
        property.write(to: &writer)
      }
      if let replicatedFrom { writer.field(42, replicatedFrom) }
      if let schemaVersion { writer.field(130, schemaVersion) }
    }
    header.setInteger(UInt32(header.readableBytes - front - 4), at: front)
    if let checksum = entry.checksum {
      header.setInteger(PulsarProtocol.checksumMagic, at: 0)
      let length = entry.payloadRange.count
      let oldFront = entry.entry.subslice(entry.metadataRange.lowerBound - 4..<entry.metadataRange.upperBound)
      let payloadChecksum = CRC32C.suffix(of: checksum, prefix: CRC32C.checksum(oldFront), lengthOfSuffix: length)
      let newFront = CRC32C.checksum(header.subslice(front..<header.readableBytes))
      header.setInteger(CRC32C.combine(newFront, payloadChecksum, lengthOfB: length), at: header.readerIndex + 2)
    }
    return Parts(header: header, payload: entry.payload)
  }

  /// The property in which replicators send a message's source position to and from Pulsar clusters.
  package static let sourcePositionProperty: String = "__MSG_PROP_REPL_SOURCE_POSITION"

  /// Appends the metadata without the fields that replication rewrites. The result is the same in every region.
  package static func appendCanonical(_ metadata: ByteBuffer, to buffer: inout ByteBuffer) throws(PulsarWireError) {
    try copyKept(
      of: metadata, to: &buffer, dropReplicatedFrom: true, dropSchemaVersion: true,
      dropPropertyKey: sourcePositionProperty)
  }

  /// Appends the stretches of the metadata that stay as they are.
  private static func copyKept(
    of metadata: ByteBuffer, to header: inout ByteBuffer, dropReplicatedFrom: Bool, dropSchemaVersion: Bool,
    dropPropertyKey: String?
  ) throws(PulsarWireError) {
    try metadata.parse { reader throws(ProtobufError) in

      var start = 0
      var position = 0
      while let tag = try reader.tag() {
        let drop: Bool
        switch tag {
        case 34:
          let key = dropPropertyKey
          var pair = try reader.nested()
          drop = try key.map { key throws(ProtobufError) in try MessageProperty.hasKey(key, &pair) } ?? false
        case 42:
          try reader.skip(tag)
          drop = dropReplicatedFrom
        case 130:
          try reader.skip(tag)
          drop = dropSchemaVersion
        case 176, 184:
          try reader.skip(tag)
          drop = true
        default:
          try reader.skip(tag)
          drop = false
        }
        if drop {
          header.writeImmutableBuffer(metadata.subslice(start..<position))
          start = reader.position
        }
        position = reader.position
      }
      header.writeImmutableBuffer(metadata.subslice(start..<position))

    }
  }
}
