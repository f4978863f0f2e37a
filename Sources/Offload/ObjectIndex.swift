import Bytes
import Checksums
import TopicLog

/// The end of a ledger's object: which ledger it is, and the place and checksum of each block.
/// docs/internals/storage.md describes the format.
struct ObjectIndex: Hashable, Sendable {
  static let version: UInt32 = 1
  /// "MRDNLDGR"
  static let magic: UInt64 = 0x4D52_444E_4C44_4752
  static let trailerBytes: Int = 20
  static let bytesPerBlock: Int = 12
  /// The ledger's id, the token and the length of the topic's name.
  static let identityBytes: Int = 20

  private(set) var blocks: [Block] = []

  var entries: Int64 { blocks.last?.entries.upperBound ?? 0 }
  /// The offset after the last block.
  var end: Int64 { blocks.last?.bytes.upperBound ?? 0 }
  var payloadBytes: Int64 { end - entries * Int64(Block.entryHeaderBytes) }

  mutating func append(length: Int, entries count: Int, checksum: UInt32) {
    blocks.append(
      Block(bytes: end..<end + Int64(length), entries: entries..<entries + Int64(count), checksum: checksum))
  }

  /// The number of the block that contains an entry.
  func block(containing entry: Int64) -> Int? {
    guard entry >= 0, entry < entries else { return nil }
    var candidates: Range<Int> = blocks.indices
    while candidates.count > 1 {
      let middle: Int = candidates.lowerBound + candidates.count / 2
      candidates =
        entry < blocks[middle].entries.lowerBound ? candidates.lowerBound..<middle : middle..<candidates.upperBound
    }
    return candidates.lowerBound
  }

  /// The index and the trailer.
  func encoded(for ledger: ArchivedLedger) -> ByteBuffer {
    var bytes: ByteBuffer = ByteBuffer()
    bytes.writeMultipleIntegers(ledger.ledgerID, ledger.token, UInt32(ledger.topic.utf8.count))
    bytes.writeString(ledger.topic)
    for block in blocks {
      bytes.writeMultipleIntegers(UInt32(block.bytes.count), UInt32(block.entries.count), block.checksum)
    }
    bytes.writeMultipleIntegers(UInt32(bytes.readableBytes), CRC32C.checksum(bytes), Self.version, Self.magic)
    return bytes
  }

  /// The length of the index and the trailer, from at least the last ``trailerBytes`` of an object.
  static func encodedLength(tail: ByteBuffer, of ledger: ArchivedLedger) throws(FormatError) -> Int {
    let length: Int = try trailer(of: tail).length
    // Each block has an entry, so a damaged length cannot cause a huge read.
    guard Int64((length - identityBytes - ledger.topic.utf8.count) / bytesPerBlock) <= ledger.entries else {
      throw FormatError(.damaged, "its index is too long at \(length) bytes")
    }
    return length + trailerBytes
  }

  /// What the index at the end of `tail` says about its ledger. Reading the object checks it.
  static func described(by tail: ByteBuffer) throws(FormatError) -> (topic: String, entries: Int64, size: Int64) {
    let (length, checksum): (Int, UInt32) = try trailer(of: tail)
    let start: Int = tail.writerIndex - trailerBytes - length
    guard start >= tail.readerIndex, var bytes = tail.getSlice(at: start, length: length),
      CRC32C.checksum(bytes) == checksum, bytes.readSlice(length: identityBytes - 4) != nil,
      let nameLength: UInt32 = bytes.readInteger(), let name = bytes.readBytes(length: Int(nameLength))
    else { throw FormatError(.damaged, "its index is invalid") }
    var index: ObjectIndex = ObjectIndex()
    while let size: UInt32 = bytes.readInteger(), let count: UInt32 = bytes.readInteger(),
      let sum: UInt32 = bytes.readInteger()
    {
      index.append(length: Int(size), entries: Int(count), checksum: sum)
    }
    return (String(decoding: name, as: UTF8.self), index.entries, index.payloadBytes)
  }

  private static func trailer(of tail: ByteBuffer) throws(FormatError) -> (length: Int, checksum: UInt32) {
    guard tail.readableBytes >= trailerBytes, tail.getInteger(at: tail.writerIndex - 8) == magic,
      let length: UInt32 = tail.getInteger(at: tail.writerIndex - 20),
      let checksum: UInt32 = tail.getInteger(at: tail.writerIndex - 16),
      let found: UInt32 = tail.getInteger(at: tail.writerIndex - 12)
    else { throw FormatError(.damaged, "it does not end with the trailer of an offloaded ledger") }
    guard found == version else {
      throw FormatError(
        .unsupported, "unknown format version \(found): expected \(version); it is damaged, or a later release wrote it"
      )
    }
    return (Int(length), checksum)
  }
}

extension ObjectIndex {
  /// Decodes the last bytes of an object, and checks that the object is the complete copy of `ledger`.
  init(tail: ByteBuffer, objectSize: Int64, of ledger: ArchivedLedger) throws(FormatError) {
    let (length, checksum): (Int, UInt32) = try Self.trailer(of: tail)
    let start: Int = tail.writerIndex - Self.trailerBytes - length
    guard start >= tail.readerIndex, var bytes = tail.getSlice(at: start, length: length),
      CRC32C.checksum(bytes) == checksum
    else { throw FormatError(.damaged, "the checksum of its index does not match") }
    guard let ledgerID: Int64 = bytes.readInteger(), let token: UInt64 = bytes.readInteger(),
      let nameLength: UInt32 = bytes.readInteger(), let name = bytes.readBytes(length: Int(nameLength)),
      ledgerID == ledger.ledgerID, token == ledger.token, name.elementsEqual(ledger.topic.utf8)
    else { throw FormatError(.damaged, "it is not the expected copy of ledger \(ledger.ledgerID)") }
    self.init()
    while bytes.readableBytes > 0 {
      guard let size: UInt32 = bytes.readInteger(), let count: UInt32 = bytes.readInteger(),
        let checksum: UInt32 = bytes.readInteger(), (1...Block.maximumEntries).contains(Int(count)),
        Int(count) * Block.entryHeaderBytes <= Int(size)
      else { throw FormatError(.damaged, "block \(blocks.count) is invalid in its index") }
      append(length: Int(size), entries: Int(count), checksum: checksum)
    }
    guard entries == ledger.entries, payloadBytes == ledger.size else {
      throw FormatError(
        .damaged, "it has \(entries) entries of \(payloadBytes) bytes instead of \(ledger.entries) of \(ledger.size)")
    }
    let expected: Int64 = end + Int64(length + Self.trailerBytes)
    guard objectSize == expected else {
      throw FormatError(.damaged, "it has \(objectSize) bytes instead of \(expected)")
    }
  }
}
