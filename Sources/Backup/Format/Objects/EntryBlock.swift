import Bytes
import LogModel

/// The content of a run's block: each entry's ledger ID, entry ID, size and stored bytes.
enum EntryBlock {
  private static let overhead: Int = 20

  @_optimize(speed)
  static func encode(_ entries: LogEntries) -> ByteBuffer {
    var block = ByteBuffer(capacity: entries.byteCount + entries.count * overhead)
    for index in entries.indices {
      let position: Position = entries.label(at: index).position
      block.writeMultipleIntegers(position.ledgerID, position.entryID, UInt32(entries.size(at: index)))
      entries.withBytes(at: index) { _ = block.writeBytes($0) }
    }
    return block
  }

  /// The entries share the block's memory, and have no cumulative length.
  @_optimize(speed)
  static func decode(_ content: ByteBuffer, of run: SavedRun) throws -> LogEntries {
    let block: ByteBuffer = content.slice()
    var entries = LogEntries()
    var (offset, last): (Int, Position) = (0, run.after)
    while offset < block.readableBytes {
      guard let ledgerID: Int64 = block.getInteger(at: offset), let entryID: Int64 = block.getInteger(at: offset + 8),
        let size: UInt32 = block.getInteger(at: offset + 16), Int(size) <= block.readableBytes - offset - overhead
      else { throw FormatViolation("the entry after \(last) of \(run.topic.name) is truncated") }
      let position = Position(ledgerID: ledgerID, entryID: entryID)
      guard last < position, position <= run.through else {
        throw FormatViolation("entry \(position) of \(run.topic.name) is out of order")
      }
      let end: Int = offset + overhead + Int(size)
      entries.append((position, 0), offset + overhead..<end, of: block)
      (offset, last) = (end, position)
    }
    guard run.after <= run.through, entries.count == run.entries, entries.byteCount == run.bytes else {
      throw FormatViolation("the entries after \(run.after) of \(run.topic.name) do not match the index")
    }
    return entries
  }
}
