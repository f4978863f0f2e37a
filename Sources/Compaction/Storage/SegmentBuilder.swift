import Bytes
import TopicLog

/// Writes the ledgers of a view, one after the other. One call at a time.
struct SegmentBuilder {
  private let ledgers: SideLedgers
  private var current: (writer: SideLedgers.Writer, segment: CompactedView.Segment)?
  /// The ledgers that are closed.
  private(set) var segments: [CompactedView.Segment]

  init(after segments: [CompactedView.Segment], in ledgers: SideLedgers) {
    self.segments = segments
    self.ledgers = ledgers
  }

  mutating func append(_ entries: LogEntries) async throws {
    guard let last: LogEntry = entries.last else { return }
    if current == nil {
      let writer: SideLedgers.Writer = try await ledgers.create()
      current = (writer, CompactedView.Segment(ledgerID: writer.id))
    }
    guard case (let writer, var segment)? = current else { return }
    let blocks: EntryRun = CompactedBlock.encode(entries)
    try await writer.append(blocks, at: segment.blocks)
    segment.blocks += Int64(blocks.count)
    segment.entries += Int64(entries.count)
    segment.size += Int64(blocks.byteCount)
    segment.last = last.position
    current = (writer, segment)
  }

  /// Closes the current ledger. The next append creates another one.
  mutating func seal() async throws {
    guard case (let writer, let segment)? = current.take() else { return }
    try await writer.close()
    segments.append(segment)
  }
}
