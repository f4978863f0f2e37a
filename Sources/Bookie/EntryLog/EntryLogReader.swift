import Bytes

/// Reads records of one entry log. Any thread; every method blocks.
final class EntryLogReader: Sendable {
  private let file: any StorageFile
  private let seed: UInt64

  init(path: String, logID: UInt32, files: any StorageFiles) throws(BookieError) {
    file = try files.open(path, .read)
    let header = try Self.bytes(of: file, at: 0, count: EntryLogFormat.headerSize)
    guard let seed = header.withUnsafeReadableBytes({ EntryLogFormat.parseHeader($0, logID: logID) }) else {
      throw .damaged(path: path, "the file header contains a different entry log id")
    }
    self.seed = seed
  }

  /// Whether the system may read on behind what is read.
  func readsOn(_ isAllowed: Bool) { file.readsOn(isAllowed) }

  /// Has the system begin to read a run that will be wanted soon.
  func prefetch(_ run: LocationRun) { file.prefetch(Int(run.offset)..<Int(run.offset) + run.byteCount) }

  /// Takes records that are synced out of the page cache.
  func uncache(_ range: Range<Int>) { file.uncache(range) }

  /// The entries of `items`, whose records lie one behind the other from `offset` on. All of them are verified.
  func entries(_ items: ArraySlice<LocationRun.Item>, ledgerID: Int64, at offset: UInt64)
    throws(BookieError) -> BufferList<ByteBuffer>
  {
    let total = items.reduce(0) { $0 + $1.size + LocationRun.recordOverhead }
    let records = try Self.bytes(of: file, at: Int(offset), count: total)
    var entries = BufferList<ByteBuffer>()
    entries.reserveCapacity(items.count)
    try records.withUnsafeReadableBytes { bytes throws(BookieError) in
      var end = 0
      for item in items {
        let start = end + LocationRun.recordOverhead
        end = start + item.size
        let (size, crc) = bytes.loadUnaligned(
          fromByteOffset: start - LocationRun.recordOverhead, as: (UInt32, UInt32).self)
        let entry = UnsafeRawBufferPointer(rebasing: bytes[start..<end])
        guard Int(size.bigEndian) == item.size, item.size >= 16,
          EntryLogFormat.checksum(entry, seed: seed) == crc.bigEndian,
          entry.loadUnaligned(as: (Int64, Int64).self) == (ledgerID.bigEndian, item.entryID.bigEndian)
        else {
          throw .damaged(path: file.path, "checksum mismatch in entry \(ledgerID):\(item.entryID)")
        }
        entries.append((), start..<end, of: records)
      }
    }
    return entries
  }

  private static func bytes(of file: any StorageFile, at offset: Int, count: Int) throws(BookieError) -> ByteBuffer {
    var buffer = ByteBufferAllocator().buffer(capacity: count)
    var failure: BookieError?
    buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { target in
      do throws(BookieError) {
        return try file.read(into: UnsafeMutableRawBufferPointer(rebasing: target[0..<count]), at: offset)
      } catch {
        failure = error
        return 0
      }
    }
    if let failure { throw failure }
    guard buffer.readableBytes == count else {
      throw .damaged(path: file.path, "unexpected end of file: expected at least \(offset + count) bytes")
    }
    return buffer
  }
}
