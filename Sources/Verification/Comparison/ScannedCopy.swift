import LogModel

/// The digests of one region's log, collected from its pages.
struct ScannedCopy: Sendable {
  private(set) var buckets: [DigestBucket: [OriginDigest]] = [:]
  /// The lowest position of each origin that the region retains.
  private(set) var starts: [MessageOrigin: Position] = [:]
  /// The highest position of each origin that was read.
  private(set) var ends: [MessageOrigin: Position] = [:]
  private(set) var hidden: HiddenMessages = HiddenMessages()
  private(set) var misplaced: [MessageOrigin: OriginDigest] = [:]
  /// The region has received each origin's entries up to here from a compacted view.
  private(set) var compactedThrough: [MessageOrigin: Position] = [:]
  private(set) var newerMessages: Int = 0
  private(set) var lateMessages: Int = 0
  private(set) var pulsarMessages: [String: Int] = [:]
  private(set) var retention: RetentionState

  init(retention: RetentionState) { self.retention = retention }

  mutating func add(_ page: DigestPage) {
    // Otherwise the entries that were trimmed unread would look like a hole.
    if page.wasOvertaken { (buckets, starts) = ([:], [:]) }
    for digest in page.digests {
      buckets[digest.bucket, default: []].merge(digest)
      starts[digest.origin] = min(starts[digest.origin] ?? .latest, digest.first.position)
      ends[digest.origin] = max(ends[digest.origin] ?? .earliest, digest.last.position)
    }
    for run in page.hidden ?? [] { hidden.add(run) }
    misplaced.merge(page.misplaced.map { ($0.origin, $0) }) { first, _ in first }
    for window in page.windows { compactedThrough[window.origin] = window.compactedThrough }
    newerMessages += page.newerMessages
    lateMessages += page.lateMessages ?? 0
    pulsarMessages.merge(page.pulsarMessages, uniquingKeysWith: +)
    retention = page.retention
  }
}
