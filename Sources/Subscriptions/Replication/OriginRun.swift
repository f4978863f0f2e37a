import Access
import PulsarWire
import TopicLog

/// Entries that are consecutive both in the local log and in the log of their origin.
struct OriginRun: Hashable, Sendable {
  /// The first entry in the local log.
  var first: Position
  var count: Int64 = 1
  var origin: OriginKey
  /// The first entry in the origin's log.
  var originFirst: Position
  /// This region has no entry of the origin between this position and the run.
  var previous: Position
  /// The origin has no entry for this region between this position and the run. After a gap it is later than `previous`.
  var spanStart: Position
  /// The regions of `replicate_to`; nil for all.
  var audience: [String]?

  var last: Position { first.advanced(by: count - 1) }
  var originLast: Position { originFirst.advanced(by: count - 1) }

  /// Whether the entries were published to this very log, and not returned to their region by a refill.
  func isNative(to local: OriginKey) -> Bool { origin == local && originFirst == first }

  /// One entry. Without a usable stamp it counts as a local one.
  init(at position: Position, stamp: OriginStamp?, local: OriginKey, audience: [String]? = nil) {
    (first, origin, originFirst, self.audience) = (position, local, position, audience)
    (previous, spanStart) = (position.preceding, position.preceding)
    guard let stamp, stamp.ledgerID >= 0, stamp.entryID >= 0 else { return }
    origin = OriginKey(region: stamp.region, incarnation: stamp.incarnation)
    originFirst = Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID)
    (previous, spanStart) = (originFirst.preceding, originFirst.preceding)
    guard stamp.hasChain else { return }
    previous = Position(ledgerID: stamp.previousLedgerID, entryID: max(-1, stamp.previousEntryID))
    spanStart = previous
    guard let missing = stamp.missing else { return }
    for note in missing where note.region == MissingEntries.everyRegion || note.region == MissingEntries.branch {
      let last = Position(ledgerID: note.ledgerID, entryID: max(-1, note.entryID))
      spanStart = min(max(spanStart, last), originFirst.preceding)
    }
  }

  /// Reads a stored entry, and the numbers of local and replicated messages up to it.
  static func read(_ entry: LogEntry, local: OriginKey) -> (
    run: OriginRun, localMessages: Int64?, foreignMessages: Int64?
  ) {
    guard let header = try? EntryHeader.parse(entry.payload), let metadata = try? MessageMetadataView(header.metadata),
      let broker = header.brokerEntryMetadata
    else { return (OriginRun(at: entry.position, stamp: nil, local: local, audience: []), nil, nil) }
    // A replicated entry without a stamp has no name in other regions, so no report may match it.
    let audience = broker.origin == nil && metadata.isReplicated ? [] : metadata.replicateTo
    let foreign = broker.index.map { $0 &+ 1 &- (broker.localMessages ?? 0) }
    return (
      OriginRun(at: entry.position, stamp: broker.origin, local: local, audience: audience), broker.localMessages,
      foreign
    )
  }

  /// Whether a region was meant to have these entries. Only then can its spans include them.
  func isFor(_ region: String) -> Bool { origin.region == region || audience?.contains(region) != false }

  func originPosition(of position: Position) -> Position { originFirst.advanced(by: position.entryID - first.entryID) }

  /// The local positions of the run's entries that lie in a span of the origin's log; nil if there is none.
  func positions(in span: PositionSpan) -> ClosedRange<Position>? {
    guard span.after < originLast, span.last >= originFirst else { return nil }
    let low = span.after < originFirst ? 0 : span.after.entryID - originFirst.entryID + 1
    let high = span.last >= originLast ? count - 1 : span.last.entryID - originFirst.entryID
    return low <= high ? first.advanced(by: low)...first.advanced(by: high) : nil
  }

  /// The part of the run after `after`, through `through`, in local positions.
  func clipped(after: Position, through: Position = .latest) -> OriginRun? {
    guard after < last, through >= first, after < through else { return nil }
    var part = self
    if after >= first {
      (part.first, part.originFirst) = (after.advanced(by: 1), originPosition(of: after).advanced(by: 1))
      (part.previous, part.spanStart) = (part.originFirst.preceding, part.originFirst.preceding)
    }
    part.count = min(last, through).entryID - part.first.entryID + 1
    return part
  }

  /// Calls `body` for the run's entries that a region's set includes: with nil for whole entries, or the remaining bits of a batch.
  func match(_ set: MessageSet, of reporter: String, _ body: (ClosedRange<Position>, [Int64]?) -> Void) {
    guard isFor(reporter) else { return }
    for span in set.entries[origin]?.overlapping(originFirst, originLast) ?? [] {
      if let positions = positions(in: span) { body(positions, nil) }
    }
    guard let batches = set.batches[origin] else { return }
    for offset in 0..<count {
      let position = first.advanced(by: offset)
      if let remaining = batches[originFirst.advanced(by: offset)] { body(position...position, remaining) }
    }
  }
}

/// The runs of up to ``size`` consecutive entries of one ledger.
struct OriginBlock: Sendable {
  static let size: Int64 = 1024

  /// The first position of the block that contains `position`.
  static func start(of position: Position) -> Position {
    Position(ledgerID: position.ledgerID, entryID: position.entryID & ~(size - 1))
  }

  let start: Position
  /// The last entry that is known. A block grows as it is read.
  private(set) var last: Position
  /// Empty after ``dropRuns()``.
  private(set) var runs: [OriginRun] = []
  /// The lowest and highest position of each origin.
  private(set) var extents: [OriginKey: ClosedRange<Position>] = [:]
  /// The number of messages from other regions up to `last`.
  private(set) var foreignMessages: Int64?
  /// The number of messages of this region up to `last`.
  private(set) var localMessages: Int64?
  /// The runs, and the region names in them, as a measure of memory.
  private(set) var weight: Int = 0

  init(start: Position) { (self.start, last) = (start, start.preceding) }

  /// Adds those of the entries that continue the block.
  mutating func append(_ entries: LogEntries, local: OriginKey) {
    let unchanged = max(0, runs.count - 1)
    for entry in entries where entry.position == last.advanced(by: 1) && Self.start(of: entry.position) == start {
      let (run, own, foreign) = OriginRun.read(entry, local: local)
      (last, localMessages, foreignMessages) = (entry.position, own, foreign)
      if let end = runs.last, end.originLast == run.originFirst.preceding, end.origin == run.origin,
        end.audience == run.audience
      {
        runs[runs.count - 1].count += 1
      } else {
        runs.append(run)
        weight += 1 + (run.audience?.reduce(0) { $0 + 1 + $1.utf8.count / 64 } ?? 0)
      }
    }
    for run in runs[unchanged...] {
      let known = extents[run.origin] ?? run.originFirst...run.originFirst
      extents[run.origin] = min(known.lowerBound, run.originFirst)...max(known.upperBound, run.originLast)
    }
  }

  /// Keeps only the extents, which are enough to skip the block in a search.
  mutating func dropRuns() { (runs, weight) = ([], 0) }
}
