import Bytes
import TopicLog

/// One entry of a compacted ledger: topic entries in order, each as `[ledger i64][entry i64][size u32][bytes]`.
enum CompactedBlock {
  /// A block ends before the entry that would take it over this size.
  private static let targetSize: Int = 64 << 10
  private static let headerSize: Int = 20

  /// The blocks that hold `entries`, which must not be empty.
  @_optimize(speed)
  static func encode(_ entries: LogEntries) -> EntryRun {
    var bytes: ByteBuffer = ByteBuffer(capacity: entries.byteCount + entries.count * headerSize)
    var starts: [Int] = [0]
    for entry in entries {
      let used: Int = bytes.writerIndex - starts[starts.count - 1]
      if used > 0, used + headerSize + entry.payload.readableBytes > targetSize { starts.append(bytes.writerIndex) }
      bytes.writeInteger(entry.position.ledgerID)
      bytes.writeInteger(entry.position.entryID)
      bytes.writeInteger(UInt32(entry.payload.readableBytes))
      bytes.writeImmutableBuffer(entry.payload)
    }
    var run: EntryRun = EntryRun(bodies: bytes, entries: starts.count, headBytes: 0)
    for (start, end) in zip(starts, starts.dropFirst() + [bytes.writerIndex]) { run.append(body: start..<end) { _ in } }
    return run
  }

  /// Appends the block's entries, of which there is at least one.
  @_optimize(speed)
  static func decode(_ block: ByteBuffer, into entries: inout LogEntries) throws(CompactionError) {
    var block: ByteBuffer = block
    repeat {
      guard let ledger: Int64 = block.readInteger(), let entry: Int64 = block.readInteger(),
        let size: UInt32 = block.readInteger(), let payload: ByteBuffer = block.readSlice(length: Int(size))
      else { throw .damaged("a block is truncated") }
      entries.append(
        LogEntry(position: Position(ledgerID: ledger, entryID: entry), payload: payload, cumulativeLength: 0))
    } while block.readableBytes > 0
  }
}
