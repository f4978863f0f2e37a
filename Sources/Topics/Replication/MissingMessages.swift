import Access
import Catalog
import Compaction
import EventLoops
import Subscriptions
import TopicLog

/// How many of the messages that a topic stores from one origin are missing in other regions.
package struct MissingMessages: Sendable {
  private static let searchLimit: (entries: Int, bytes: Int) = (200_000, 256 << 20)
  private static let searchStep: Int = 512

  package private(set) var counts: [String: UInt64]
  /// False if the search ended at its limit, so that the counts are lower bounds.
  package private(set) var isExact: Bool = false

  /// Counts the stored messages of `origin` that come after each region's watermark, reading the log backwards.
  /// - Parameter receivedByMs: a local time after which nothing arrived from `origin`. The search of a long log starts there.
  package init(of origin: OriginKey, in topic: Topic, after watermarks: [String: OriginPosition], receivedByMs: Int64?)
    async throws
  {
    counts = watermarks.mapValues { _ in 0 }
    let reader = HistoryReader(of: topic)
    var (end, entries, bytes): (Position, Int, Int) = (.latest, 0, 0)
    if let receivedByMs, await topic.eventLoop.perform({ topic.log.totalEntries }) > Self.searchStep {
      end = try await topic.log.findPosition { EntryTime.storedMs($0.payload) <= receivedByMs } ?? end
    }
    while let range = await reader.range(of: Self.searchStep, before: end) {
      try await reader.forEachPage(from: range.lowerBound, through: range.upperBound) { page in
        (entries, bytes) = (entries + page.entries.count, bytes + page.entries.byteCount)
        if try count(page, of: origin, watermarks) { isExact = true }
      }
      guard !isExact, entries < Self.searchLimit.entries, bytes < Self.searchLimit.bytes else { return }
      end = range.lowerBound
    }
    // The view can be read only forwards, so the limit applies once something is known to be missing.
    var next: Position = .earliest
    while !isExact, entries < Self.searchLimit.entries || counts.values.contains(0) {
      let page: HistoryReader.Page = try await reader.page(from: next, through: end.moved(by: -1))
      _ = try count(page, of: origin, watermarks)
      (next, entries, isExact) = (page.next ?? next, entries + page.entries.count, page.entries.isEmpty)
    }
  }

  /// Returns whether the page has an entry that all regions have. An origin misses its messages whatever their region lists.
  private mutating func count(_ page: HistoryReader.Page, of origin: OriginKey, _ watermarks: [String: OriginPosition])
    throws -> Bool
  {
    var isReached: Bool = false
    for entry in try page.parsed() where entry.origin == origin {
      let position = OriginPosition(ledgerID: entry.originPosition.ledgerID, entryID: entry.originPosition.entryID)
      isReached = isReached || watermarks.values.allSatisfy { position <= $0 }
      guard entry.state == .visible || entry.state == .undecided else { continue }
      for (region, last) in watermarks
      where position > last && (region == origin.region || entry.isAddressed(to: region)) {
        counts[region, default: 0] += UInt64(clamping: entry.messages)
      }
    }
    return isReached
  }
}
