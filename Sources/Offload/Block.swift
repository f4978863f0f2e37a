import Bytes
import Checksums
import Ledgers

/// Consecutive entries in an object, each preceded by its length. A block is checked and cached as a whole.
struct Block: Hashable, Sendable {
  static let entryHeaderBytes: Int = 4
  /// Bounds the memory of a decoded block of tiny entries.
  static let maximumEntries: Int = 16_384

  /// Its place in the object.
  let bytes: Range<Int64>
  let entries: Range<Int64>
  let checksum: UInt32

  /// The memory that it uses when it is decoded.
  var cost: Int { bytes.count + entries.count * 48 }

  func check(_ content: ByteBuffer) throws(FormatError) {
    guard content.readableBytes == bytes.count else { throw damage("is cut short") }
    guard CRC32C.checksum(content) == checksum else { throw damage("does not match its checksum") }
  }

  /// Checks the content and returns its entries, which share its memory.
  func decode(_ content: ByteBuffer, ledgerID: Int64) throws(FormatError) -> LedgerEntries {
    try check(content)
    let content: ByteBuffer = content.slice()
    var decoded: LedgerEntries = LedgerEntries()
    decoded.reserveCapacity(entries.count)
    var cumulativeLength: Int64 = bytes.lowerBound - entries.lowerBound * Int64(Self.entryHeaderBytes)
    var offset: Int = 0
    for entryID in entries {
      let start: Int = offset + Self.entryHeaderBytes
      guard let length: UInt32 = content.getInteger(at: offset), start + Int(length) <= content.readableBytes else {
        throw damage("has an invalid entry")
      }
      offset = start + Int(length)
      cumulativeLength += Int64(length)
      decoded.append((ledgerID, entryID, cumulativeLength), start..<offset, of: content)
    }
    guard offset == content.readableBytes else { throw damage("has bytes after its last entry") }
    return decoded
  }

  private func damage(_ what: String) -> FormatError {
    FormatError(
      .damaged,
      "the block at offset \(bytes.lowerBound), with entries \(entries.lowerBound) to \(entries.upperBound - 1), \(what)"
    )
  }
}
