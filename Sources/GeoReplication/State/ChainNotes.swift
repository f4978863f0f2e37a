import PulsarWire
import Queues
import Statistics
import TopicLog

/// What a stream leaves out between the entries that it sends. The receiver stores the notes with the next entry, and so knows
/// exactly which of the origin's entries it lacks.
struct ChainNotes: Sendable {
  /// Nothing is known about the entries up to here, because this cursor has not read them. Nil before its first read.
  private(set) var start: Position?
  /// The entries up to here were read from the compacted view.
  var compactedThrough: Position?
  /// In log order: for each region, the last entry for it that was skipped between two sent entries.
  private var skipped: Deque<(region: String, position: Position)> = []
  private var lastLocalMessages: UInt64?

  init(properties: [String: Int64]) {
    start = properties[.chainLedger, .chainEntry]
    compactedThrough = properties[.chainCompactedLedger, .chainCompactedEntry]
    let saved: [(String, Position)] = properties.parts(of: .missingEntry).compactMap { region in
      properties[.missingLedger, .missingEntry, for: region].map { (region, $0) }
    }
    for note in saved.sorted(by: { ($0.1, $0.0) < ($1.1, $1.0) }) { skipped.append(note) }
  }

  /// Saves the notes of the entries that the cursor has passed, unless the receiver has stored them.
  mutating func write(to properties: inout [String: Int64], cursor: Position, lastStored: Position?) {
    while let first = skipped.first, first.position <= lastStored ?? .earliest { skipped.removeFirst() }
    properties[.chainLedger, .chainEntry] = start
    if let compactedThrough { properties[.chainCompactedLedger, .chainCompactedEntry] = compactedThrough }
    for region in properties.parts(of: .missingEntry) { properties[.missingLedger, .missingEntry, for: region] = nil }
    for note in skipped {
      guard note.position <= cursor else { break }
      properties[.missingLedger, .missingEntry, for: note.region] = note.position
    }
  }

  /// Entries are read from `first` on. Any that an earlier stream has read come again.
  ///
  /// - Parameter entryBefore: finds the log's previous entry, so that the step to a new ledger is not taken for a hole.
  mutating func reading(from first: Position, entryBefore: (Position) -> Position? = { _ in nil }) {
    start = start ?? entryBefore(first) ?? Self.before(first)
    if let last = skipped.last, last.position >= first { skipped.removeAll { $0.position >= first } }
    lastLocalMessages = nil
  }

  /// - Parameter regions: those that the entry is for. It is not asked for most entries of other origins.
  mutating func skip(_ facts: ReplicatorState.EntryFacts, lastSent: Position, regions: () -> [String]) {
    guard facts.localMessages != lastLocalMessages else { return }
    lastLocalMessages = facts.localMessages
    for region in regions() {
      if let index = (firstIndex(after: lastSent)..<skipped.count).first(where: { skipped[$0].region == region }) {
        skipped.remove(at: index)
      }
      skipped.append((region, facts.position))
    }
  }

  /// The notes for the entry at `position`, which follows `previous` on the stream; nil if nothing is missing in between.
  ///
  /// - Parameters:
  ///   - isFirst: whether it is the first entry that was published to the topic in this region.
  ///   - mayBranch: whether a third region may have entries before the entry's ledger that this log has lost.
  func missing(
    between previous: Position, and position: Position, gaps: ReplicationGaps, isFirst: Bool = false,
    mayBranch: Bool = false
  ) -> [MissingEntries]? {
    let end = Self.before(position)
    guard previous != end else { return nil }
    // A receiver without a watermark may have deleted earlier entries with its topic.
    var unknown = previous == .earliest ? end : start.flatMap { $0 <= end ? $0 : nil } ?? .earliest
    for gap in gaps.records where Position(ledgerID: gap.fromLedgerId, entryID: gap.fromEntryId) < end {
      unknown = max(unknown, min(end, Position(ledgerID: gap.throughLedgerId, entryID: gap.throughEntryId)))
    }
    var notes = unknown > previous ? [Self.note(MissingEntries.everyRegion, unknown)] : []
    let removed: Position = min(end, compactedThrough ?? .earliest)
    if removed > previous { notes.append(Self.note(MissingEntries.compacted, removed)) }
    // Spans must cover the values that compaction has removed.
    if mayBranch, removed <= previous, previous > .earliest {
      notes.append(Self.note(MissingEntries.branch, Position(ledgerID: position.ledgerID, entryID: -1)))
    }
    let startsView: Bool = previous == .earliest && removed > previous && gaps.records.isEmpty
    if isFirst || startsView, unknown > previous { notes.append(Self.note(MissingEntries.topicStart, unknown)) }
    for index in firstIndex(after: max(previous, unknown))..<skipped.count {
      notes.append(Self.note(skipped[index].region, skipped[index].position))
    }
    guard !notes.isEmpty else { return nil }
    let fits = MissingEntries.encodedSize(of: notes) <= MissingEntries.maximumBytes
    return fits ? notes : [Self.note(MissingEntries.everyRegion, end)]
  }

  private func firstIndex(after position: Position) -> Int {
    var index = skipped.count
    while index > 0, skipped[index - 1].position > position { index -= 1 }
    return index
  }

  private static func before(_ position: Position) -> Position {
    Position(ledgerID: position.ledgerID, entryID: position.entryID - 1)
  }

  private static func note(_ region: String, _ position: Position) -> MissingEntries {
    MissingEntries(region: region, ledgerID: position.ledgerID, entryID: position.entryID)
  }
}
