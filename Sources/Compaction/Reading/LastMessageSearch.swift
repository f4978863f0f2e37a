import Bytes
import EventLoops
import PulsarWire
import TopicLog

/// Finds the last message that a `readCompacted` consumer receives. A reader would wait for a later one forever.
package enum LastMessageSearch {
  /// Nil if there is none.
  package static func run(in compaction: TopicCompaction, through limit: Position? = nil) async throws -> CompactedView
    .LastMessage?
  {
    let log: TopicLog = compaction.log
    return try await withTaskExecutorPreference(log.eventLoop) {
      var (end, count): (Position?, Int) = (min(log.lastVisible, limit ?? .latest), 1)
      if log.hidesEntries, log.lastVisible > compaction.view.horizon {
        end = try await VisibleMessages(of: log).lastPosition(through: limit)
      }
      // The view is asked first, because the log's last entry may be in tiered storage.
      while let last: Position = end, last > compaction.view.horizon, log.contains(last) {
        var first: Position = last
        for _ in 1..<count {
          guard let before: Position = log.position(before: first), before > compaction.view.horizon else { break }
          first = before
        }
        if let found: CompactedView.LastMessage = try await search(first...last, compaction) { return found }
        (end, count) = (log.position(before: first), min(count * 256, 1 << 16))
      }
      return compaction.view.lastMessage
    }
  }

  private static func search(_ range: ClosedRange<Position>, _ compaction: TopicCompaction) async throws
    -> CompactedView.LastMessage?
  {
    let reader: CompactedReader = CompactedReader(compaction)
    var (next, found): (Position?, CompactedView.LastMessage?) = (range.lowerBound, nil)
    while let from: Position = next, from <= range.upperBound {
      let entries: LogEntries = try await withCheckedThrowingContinuation { continuation in
        reader.read(from: from, maxEntries: from == range.upperBound ? 1 : 1000, maxBytes: 2 << 20) {
          continuation.resume(with: $0.mapError { $0 as any Error })
        }
      }
      found = entries.reversed().lazy.filter { $0.position <= range.upperBound }.compactMap(lastMessage).first ?? found
      next = entries.last?.position.successor
    }
    // A compaction may have finished meanwhile.
    return found.flatMap { $0.position > compaction.view.horizon ? $0 : nil }
  }

  private static func lastMessage(of entry: LogEntry) -> CompactedView.LastMessage? {
    var last: CompactedView.LastMessage = CompactedView.LastMessage(position: entry.position)
    guard let header: EntryHeader = try? EntryHeader.parse(entry.payload),
      let facts: MessageFacts = try? MessageMetadataView(header.metadata).facts
    else { return last }
    guard facts.markerType == nil else { return nil }
    guard let count: Int32 = facts.numMessagesInBatch, count > 0 else { return last }
    let kept: UInt64 = MetadataField.compactedBatchIndexes.values(in: header.metadata).max() ?? .max
    (last.batchIndex, last.batchSize) = (min(count - 1, Int32(clamping: kept)), count)
    return last
  }
}
