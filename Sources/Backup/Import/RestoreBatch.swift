import Bytes
import Catalog
import Checksums
import Protobuf
import PulsarWire
import Topics

/// The body of an append: `[size u32][broker timestamp i64][producer's bytes]` for each entry.
struct RestoreBatch: Sendable {
  /// A batch is sent when it has this size.
  static let fullBytes: Int = 2 << 20
  private static let headBytes: Int = 12

  private(set) var bytes: ByteBuffer = ByteBuffer()
  private(set) var entries: Int64 = 0

  /// Adds a stored entry, without what ties it to a region or a transaction.
  mutating func add(_ stored: ByteBuffer) throws {
    try stored.withUnsafeReadableBytes { (entry: UnsafeRawBufferPointer) throws -> Void in
      let layout: EntryLayout = try EntryLayout(entry)
      let facts: MessageFacts = try layout.facts(of: entry)
      let start: Int = bytes.writerIndex
      bytes.writeInteger(UInt32(0))
      bytes.writeInteger(EntrySummary(entry)?.storedAtMs ?? Int64(clamping: facts.publishTimeMs))
      if facts.isReplicated || facts.hasTransaction {
        try writeAsPlain(entry, layout)
      } else {
        bytes.writeBytes(UnsafeRawBufferPointer(rebasing: entry[layout.producerBytesOffset...]))
      }
      bytes.setInteger(UInt32(bytes.writerIndex - start - Self.headBytes), at: start)
    }
    entries += 1
  }

  private mutating func writeAsPlain(_ entry: UnsafeRawBufferPointer, _ layout: EntryLayout) throws {
    // The new checksum must not vouch for damaged bytes.
    try layout.verifyChecksum(of: entry)
    bytes.writeInteger(PulsarProtocol.checksumMagic)
    bytes.writeInteger(UInt32(0))
    let covered: Int = bytes.writerIndex
    bytes.writeInteger(UInt32(0))
    let metadata: UnsafeRawBufferPointer = .init(rebasing: entry[layout.metadata])
    var (reader, start): (ProtobufReader, Int) = (ProtobufReader(metadata), 0)
    while let tag: UInt32 = try reader.tag() {
      try reader.skip(tag)
      // `replicated_from`, and the halves of the transaction ID.
      if tag != 42, tag != 176, tag != 184 {
        bytes.writeBytes(UnsafeRawBufferPointer(rebasing: metadata[start..<reader.position]))
      }
      start = reader.position
    }
    bytes.setInteger(UInt32(bytes.writerIndex - covered - 4), at: covered)
    bytes.writeBytes(UnsafeRawBufferPointer(rebasing: entry[layout.metadata.upperBound...]))
    let checksum: UInt32 = bytes.withUnsafeReadableBytes { CRC32C.checksum(.init(rebasing: $0[covered...])) }
    bytes.setInteger(checksum, at: covered - 4)
  }

  /// Finds and checks the entries of a request.
  static func entries(in body: ByteBuffer, maxMessageSize: Int) throws(BrokerError) -> [TopicRestore.Entry] {
    var (rest, entries): (ByteBuffer, [TopicRestore.Entry]) = (body.slice(), [])
    while rest.readableBytes > 0 {
      guard let size = rest.readInteger(as: UInt32.self), let storedAtMs = rest.readInteger(as: Int64.self),
        Int(size) <= rest.readableBytes, (0..<(1 << 53)).contains(storedAtMs)
      else { throw .badRequest("Invalid entry \(entries.count) of the request: expected a size, a time and a message") }
      guard Int(size) - PulsarProtocol.frameOverhead <= maxMessageSize else {
        throw .badRequest("A message has \(size) bytes, but maxMessageSize is \(maxMessageSize): raise that setting")
      }
      let range: Range<Int> = rest.readerIndex..<rest.readerIndex + Int(size)
      do {
        entries.append(try body.withUnsafeReadableBytes { try entry(at: range, in: $0, storedAtMs: storedAtMs) })
      } catch {
        throw .badRequest("Invalid entry \(entries.count) of the request: \(error)")
      }
      rest.moveReaderIndex(forwardBy: range.count)
    }
    return entries
  }

  private static func entry(at range: Range<Int>, in body: UnsafeRawBufferPointer, storedAtMs: Int64) throws
    -> TopicRestore.Entry
  {
    let bytes: UnsafeRawBufferPointer = .init(rebasing: body[range])
    let layout: EntryLayout = try EntryLayout(bytes)
    try layout.verifyChecksum(of: bytes)
    let facts: MessageFacts = try layout.facts(of: bytes)
    guard layout.producerBytesOffset == 0, facts.markerType == nil, !facts.isReplicated, !facts.hasTransaction else {
      throw BrokerError.badRequest("expected a message without broker metadata, origin or transaction")
    }
    var entry: TopicRestore.Entry = .init(
      body: range, storedAtMs: storedAtMs, messages: facts.messageCount(inBytes: range.count))
    (entry.checksum, entry.mayBeCompacted) = (layout.checksumOfProducerBytes(in: bytes), facts.listsCompactedBatch)
    return entry
  }
}

/// A summary of the first entries of a log, with their order and times. It does not depend on how they were batched.
package struct RestoreDigest: Codable, Hashable, Sendable {
  private(set) var entries: Int64 = 0
  private var bytes: Int64 = 0
  private var checksum: UInt32 = 0

  init() {}

  mutating func add(_ batch: RestoreBatch) {
    entries &+= batch.entries
    bytes &+= Int64(batch.bytes.readableBytes)
    checksum = batch.bytes.withUnsafeReadableBytes { CRC32C.checksum($0, extending: checksum) }
  }
}
