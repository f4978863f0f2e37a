import Bytes
import Checksums
import Ledgers
import TopicLog

/// Turns a ledger's entries into the bytes of its object. The bytes do not depend on how the entries are batched, so
/// every owner of the ledger produces the same object.
struct ObjectEncoder {
  private let ledger: ArchivedLedger
  private let blockBytes: Int
  private(set) var index: ObjectIndex = ObjectIndex()
  private var open: (length: Int, entries: Int, checksum: UInt32) = (0, 0, 0)

  init(ledger: ArchivedLedger, blockBytes: Int) { (self.ledger, self.blockBytes) = (ledger, blockBytes) }

  var nextEntry: Int64 { index.entries + Int64(open.entries) }
  var needsEntries: Bool { nextEntry < ledger.entries }

  /// The object is no larger than this.
  var maximumSize: Int64 {
    let data: Int64 = ledger.size + ledger.entries * Int64(Block.entryHeaderBytes)
    let blocks: Int64 = data / Int64(blockBytes) + ledger.entries / Int64(Block.maximumEntries) + 1
    let fixed: Int = ObjectIndex.identityBytes + ledger.topic.utf8.count + ObjectIndex.trailerBytes
    return data + blocks * Int64(ObjectIndex.bytesPerBlock) + Int64(fixed)
  }

  /// Returns the next bytes of the object. The entries must start at ``nextEntry``.
  mutating func encode(_ entries: LedgerEntries) throws(FormatError) -> ByteBuffer {
    guard !entries.isEmpty else { throw FormatError(.invalid, "the bookies did not return entry \(nextEntry)") }
    var bytes: ByteBuffer = ByteBuffer(capacity: entries.byteCount + entries.count * Block.entryHeaderBytes)
    var checked: Int = 0
    for position in entries.indices {
      let entryID: Int64 = entries.label(at: position).entryID
      guard entryID == nextEntry else {
        throw FormatError(.invalid, "the bookies returned entry \(entryID) instead of \(nextEntry)")
      }
      open.length += bytes.writeInteger(UInt32(entries.size(at: position)))
      open.length += entries.withBytes(at: position) { bytes.writeBytes($0) }
      open.entries += 1
      let isFull: Bool = open.length >= blockBytes || open.entries == Block.maximumEntries
      guard isFull || position == entries.count - 1 else { continue }
      open.checksum = CRC32C.checksum(bytes.subslice(checked..<bytes.readableBytes), extending: open.checksum)
      checked = bytes.readableBytes
      if isFull { closeBlock() }
    }
    return bytes
  }

  /// Returns the last bytes of the object.
  mutating func finish() throws(FormatError) -> ByteBuffer {
    if open.entries > 0 { closeBlock() }
    guard index.entries == ledger.entries, index.payloadBytes == ledger.size else {
      throw FormatError(
        .invalid,
        "the bookies returned \(index.entries) entries of \(index.payloadBytes) bytes instead of \(ledger.entries) of \(ledger.size)"
      )
    }
    return index.encoded(for: ledger)
  }

  private mutating func closeBlock() {
    index.append(length: open.length, entries: open.entries, checksum: open.checksum)
    open = (0, 0, 0)
  }
}
