import Bytes
import Ledgers
import TopicLog

/// Reads one compacted view. Reading in order needs no search. Confined to the log's loop; one call at a time.
final class ViewScanner: @unchecked Sendable {
  private static let readBytes: Int = 512 << 10

  let view: CompactedView
  private let ledgers: SideLedgers
  private var open: (segment: Int, reader: SideLedgers.Reader)?
  /// Where a read from `expected` continues: with `buffered`, then with this block.
  private var next: (segment: Int, block: Int64) = (0, 0)
  private var buffered: LogEntries = []
  private var expected: Position = .earliest

  init(_ view: CompactedView, in ledgers: SideLedgers) {
    self.view = view
    self.ledgers = ledgers
  }

  deinit { open?.reader.close() }

  /// Entries at or after `from`: at least one, unless the view has none.
  func read(from: Position, maxEntries: Int, maxBytes: Int) async throws -> LogEntries {
    if from != expected {
      let segment: Int = view.segments.firstIndex { $0.last >= from } ?? view.segments.count
      let block: Int64 = segment < view.segments.count ? try await search(segment) { $0.position < from } : 0
      (next, buffered, expected) = ((segment, block), [], from)
    }
    while buffered.isEmpty, next.segment < view.segments.count {
      let blocks: Int64 = view.segments[next.segment].blocks
      let (entries, count): (LogEntries, Int64) = try await read(next.block..<blocks, of: next.segment)
      next = next.block + count < blocks ? (next.segment, next.block + count) : (next.segment + 1, 0)
      var end: Int = entries.count
      if let last: LogEntry = entries.last, last.position > view.horizon {
        end = entries.firstIndex { $0.position > view.horizon } ?? entries.count
        next = (view.segments.count, 0)
      }
      let start: Int = entries.firstIndex { $0.position >= from } ?? end
      buffered = entries.part(min(start, end)..<end)
    }
    var (count, bytes): (Int, Int) = (0, 0)
    while count < min(buffered.count, maxEntries), count == 0 || bytes + buffered.size(at: count) <= maxBytes {
      bytes += buffered.size(at: count)
      count += 1
    }
    let entries: LogEntries = buffered.part(0..<count)
    buffered = buffered.part(count..<buffered.count)
    expected = entries.last?.position.successor ?? from
    return entries
  }

  /// The first entry for which `isBefore` is false. It must be true for a prefix of the view.
  func firstPosition(after isBefore: (LogEntry) -> Bool) async throws -> Position? {
    for segment in view.segments.indices {
      let block: Int64 = try await search(segment, isBefore)
      let entries: LogEntries = try await read(block..<block + 1, of: segment).entries
      if let found: LogEntry = entries.first(where: { !isBefore($0) }) {
        return found.position <= view.horizon ? found.position : nil
      }
    }
    return nil
  }

  /// The first block with an entry for which `isBefore` is false; otherwise the last block.
  private func search(_ segment: Int, _ isBefore: (LogEntry) -> Bool) async throws -> Int64 {
    var (low, high): (Int64, Int64) = (0, view.segments[segment].blocks - 1)
    while low < high {
      let middle: Int64 = low + (high - low) / 2
      let last: LogEntry? = try await read(middle..<middle + 1, of: segment).entries.last
      if last.map(isBefore) ?? true { low = middle + 1 } else { high = middle }
    }
    return low
  }

  /// Reads at least the first of `blocks`.
  private func read(_ blocks: Range<Int64>, of segment: Int) async throws -> (entries: LogEntries, blocks: Int64) {
    let read: LedgerEntries = try await reader(of: segment).read(
      from: blocks.lowerBound, through: blocks.upperBound - 1, maxBytes: Self.readBytes)
    var entries: LogEntries = []
    for block in read { try CompactedBlock.decode(block.payload, into: &entries) }
    return (entries, Int64(read.count))
  }

  private func reader(of segment: Int) async throws -> SideLedgers.Reader {
    if let open, open.segment == segment { return open.reader }
    open.take()?.reader.close()
    let listed: CompactedView.Segment = view.segments[segment]
    let reader: SideLedgers.Reader = try await ledgers.open(listed.ledgerID)
    guard reader.entries == listed.blocks else {
      reader.close()
      throw CompactionError.damaged(
        "ledger \(listed.ledgerID) has \(reader.entries) entries, expected \(listed.blocks)")
    }
    open = (segment, reader)
    return reader
  }
}
