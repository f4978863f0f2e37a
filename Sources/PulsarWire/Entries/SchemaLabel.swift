import Bytes
import Checksums

/// The 8-byte schema version in an entry's metadata.
package struct SchemaLabel {
  package let version: Int64
  private let header: EntryHeader
  private let offset: Int

  /// Nil if the entry has no such version, or is malformed.
  package init?(of entry: ByteBuffer) {
    guard let header = try? EntryHeader.parse(entry),
      let range = try? MessageMetadataView(header.metadata).facts.schemaVersionPlace.range, range.count == 8
    else { return nil }
    (self.header, offset) = (header, header.metadataRange.lowerBound + range.lowerBound)
    version = header.metadata.subslice(range).readableBytesView.reduce(0) { $0 << 8 | Int64($1) }
  }

  /// A copy of the same size. Its checksum is wrong exactly if the original's is.
  package func entry(withVersion new: Int64) -> ByteBuffer {
    var copy: ByteBuffer = ByteBuffer(capacity: header.entry.readableBytes)
    copy.writeImmutableBuffer(header.entry)
    copy.setInteger(new, at: offset)
    guard let checksum = header.checksum else { return copy }
    let covered: Range<Int> = header.metadataRange.lowerBound - 4..<copy.readableBytes
    let change: UInt32 = CRC32C.checksum(header.entry.subslice(covered)) ^ CRC32C.checksum(copy.subslice(covered))
    copy.setInteger(checksum ^ change, at: covered.lowerBound - 4)
    return copy
  }
}
