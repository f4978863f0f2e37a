import Checksums
import BookieWire
import Bytes

/// Appends entries to one entry log. Belongs to one thread.
///
/// What was appended since the last `commit` can be taken back, so that a flush that met a full disk leaves nothing behind.
final class EntryLogWriter {
  /// From this size on a write of its own is cheaper than a copy.
  private static let copyLimit = 64 * 1024
  /// The disk writes a piece of this size while the next one is copied.
  private static let piece = 2 << 20

  let logID: UInt32
  let path: String
  private let seed: UInt64
  private let file: any StorageFile
  private var written: Int
  private let buffer = AlignedBuffer(capacity: 1024 * 1024)
  private var buffered = 0
  /// Bytes of each ledger in this log.
  private(set) var usage: [Int64: Int64] = [:]
  /// The highest ledger of this log and of those before it, and how often this log has raised it.
  var newest: (ledgerID: Int64, count: Int) = (-1, 0)
  private var committed: (offset: Int, usage: [Int64: Int64])

  /// Begins the log in `file`, which is new, in `directory`.
  init(
    _ file: any StorageFile, directory: String, logID: UInt32, environment: StorageEnvironment
  ) throws(BookieError) {
    self.logID = logID
    self.file = file
    path = file.path
    seed = environment.random()
    written = 0
    committed = (EntryLogFormat.headerSize, [:])
    try append(EntryLogFormat.header(logID: logID, seed: seed))
    try sync()
    try environment.files.syncDirectory(directory)
  }

  /// Where the next record begins.
  var offset: UInt64 { UInt64(written + buffered) }

  /// Appends an entry of `ledgerID`.
  func append(_ entry: ByteBuffer, ledgerID: Int64) throws(BookieError) {
    try entry.withUnsafeReadableBytes { bytes throws(BookieError) in
      try begin(bytes.count, EntryLogFormat.checksum(bytes, seed: seed), ledgerID)
      try append(bytes)
    }
  }

  /// Appends an entry in pieces, whose plain CRC32C is known.
  func append(_ entry: EntryBytes, checksum: UInt32, ledgerID: Int64) throws(BookieError) {
    let before = EntryLogFormat.checksumBefore(entry.count, seed: seed)
    try begin(entry.count, CRC32C.combine(before, checksum, lengthOfB: entry.count), ledgerID)
    for piece in [entry.head, entry.body, entry.tail] {
      try piece.withUnsafeReadableBytes { bytes throws(BookieError) in try append(bytes) }
    }
  }

  private func begin(_ size: Int, _ crc: UInt32, _ ledgerID: Int64) throws(BookieError) {
    try withUnsafeBytes(of: (UInt32(size).bigEndian, crc.bigEndian)) { bytes throws(BookieError) in try append(bytes) }
    usage[ledgerID, default: 0] += Int64(LocationRun.recordOverhead + size)
    if ledgerID > newest.ledgerID { newest = (ledgerID, newest.count + 1) }
  }

  /// Counts nothing of this ledger any more: it was deleted.
  func forget(ledgerID: Int64) {
    usage[ledgerID] = nil
    committed.usage[ledgerID] = nil
  }

  /// Returns when every record is on the device.
  func sync() throws(BookieError) {
    try drain()
    try file.sync()
  }

  /// Returns when the disk has taken every record. Unlike `sync`, it leaves the file system's own journal and the disk's cache alone.
  func writeOut() throws(BookieError) {
    try drain()
    try file.writeOut(committed.offset..<written)
  }

  /// Takes what was synced since the last commit out of the page cache.
  func uncache() { file.uncache(committed.offset..<written) }

  /// What was appended until now is in the index, and stays.
  func commit() {
    committed = (written + buffered, usage)
  }

  /// Whether there is something that the index knows.
  var hasCommitted: Bool { committed.offset > EntryLogFormat.headerSize }

  /// Takes back what was appended since the last commit.
  func rollBack() throws(BookieError) {
    buffered = 0
    written = committed.offset
    usage = committed.usage
    try file.truncate(to: written)
  }

  /// Writes the trailer: nothing is appended afterwards, unless it is rolled back.
  func finish() throws(BookieError) {
    try append(EntryLogFormat.trailer(usage, at: offset))
    try sync()
  }

  private func append(_ bytes: [UInt8]) throws(BookieError) {
    var failure: BookieError?
    bytes.withUnsafeBytes { raw in
      do throws(BookieError) {
        try append(raw)
      } catch {
        failure = error
      }
    }
    if let failure { throw failure }
  }

  private func append(_ bytes: UnsafeRawBufferPointer) throws(BookieError) {
    let isLarge = bytes.count >= Self.copyLimit
    if isLarge || buffered + bytes.count > buffer.bytes.count { try drain() }
    guard !isLarge else { return try write(bytes) }
    UnsafeMutableRawBufferPointer(rebasing: buffer.bytes[buffered..<buffered + bytes.count]).copyMemory(from: bytes)
    buffered += bytes.count
  }

  private func drain() throws(BookieError) {
    guard buffered > 0 else { return }
    try write(UnsafeRawBufferPointer(rebasing: buffer.bytes[0..<buffered]))
    buffered = 0
  }

  private func write(_ bytes: UnsafeRawBufferPointer) throws(BookieError) {
    try file.write(bytes, at: written)
    let complete = written / Self.piece * Self.piece..<(written + bytes.count) / Self.piece * Self.piece
    if !complete.isEmpty { file.startWriting(complete) }
    written += bytes.count
  }
}
