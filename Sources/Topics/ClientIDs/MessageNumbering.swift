import Catalog
import Compaction
import TopicLog

/// The IDs under which clients see a topic's entries. It does not change during a failover epoch.
///
/// In a series, the entries that the active region has inherited keep the IDs that their origins gave them. Every other
/// entry is shown at its local position.
package struct MessageNumbering: Sendable {
  /// Entries whose positions and IDs are both consecutive.
  package struct Run: Hashable, Sendable {
    package var first: Position
    package var id: Position
    package var count: Int64

    package var last: Position { first.moved(by: count - 1) }
    package var lastID: Position { id.moved(by: count - 1) }
  }

  /// The IDs of the entries that are stored in this epoch.
  package let local: ClientMessageIDs
  package let isShared: Bool
  /// The last entry that the log had when it entered the epoch.
  private let inherited: Position
  /// The IDs of the entries that precede the series, unless those are shared too.
  private let history: ClientMessageIDs?
  /// Both their positions and their IDs rise.
  private var runs: [Run] = []

  package init(_ local: ClientMessageIDs = ClientMessageIDs()) {
    (self.local, isShared, inherited, history) = (local, false, .earliest, nil)
  }

  /// Nil if the IDs would not rise, because two regions have published at one level.
  init?(_ index: RunIndex, through inherited: Position, epoch: Int, series: MessageIDSeries) {
    (local, isShared, self.inherited) = (Self.level(epoch), true, inherited)
    history = series.hasLocalHistory ? Self.level(series.historyEpoch(in: epoch)) : nil
    var reached: Int = series.firstEpoch
    for row in index.rows where row.first <= inherited {
      let level: Int = series.hasLocalHistory ? row.epoch : max(row.epoch, series.firstEpoch)
      // This skips local history, and late messages. Those are hidden, or the series would have ended.
      guard level >= reached else { continue }
      reached = level
      let id: Position = Self.level(level).shown(row.origin)
      guard level <= epoch, runs.last?.lastID ?? .earliest < id else { return nil }
      runs.append(Run(first: row.first, id: id, count: min(row.last, inherited).entryID - row.first.entryID + 1))
    }
    guard runs.last?.lastID ?? .earliest <= local.shown(inherited) else { return nil }
  }

  private static func level(_ epoch: Int) -> ClientMessageIDs {
    ClientMessageIDs(epoch: Int64(epoch % NamespaceHome.epochsPerCycle))
  }

  // MARK: From positions to IDs

  /// A position without an ID of its own, such as a hidden or trimmed one, stays in order with all messages.
  @inline(__always)
  package func shown(_ position: Position) -> Position {
    isShared && position <= inherited ? shown(inherited: position) : local.shown(position)
  }

  private func shown(inherited position: Position) -> Position {
    guard position.ledgerID >= 0 else { return position }
    let next: Int = firstRun { $0.first > position }
    guard next > 0 else { return history?.shown(position) ?? runs.first?.id.moved(by: -1) ?? local.shown(position) }
    let run: Run = runs[next - 1]
    return run.id.moved(by: min(position, run.last).entryID - run.first.entryID)
  }

  /// The runs of one stored ledger, from its first entry through `last`.
  func runs(inLedgerThrough last: Position) -> [Run] {
    let start: Position = Position(ledgerID: last.ledgerID, entryID: 0)
    var spans: [(first: Position, last: Position)] = []
    if history != nil { spans.append((start, runs.first?.first.moved(by: -1) ?? inherited)) }
    spans += runs[firstRun { $0.first >= start }...].prefix { $0.first <= last }.map { ($0.first, $0.last) }
    spans.append((max(start, inherited.successor), last))
    return spans.filter { $0.first <= min($0.last, last) }.map {
      Run(first: $0.first, id: shown($0.first), count: min($0.last, last).entryID - $0.first.entryID + 1)
    }
  }

  // MARK: From IDs to positions

  /// The position that an acknowledgement means. An ID that is no longer shown can only mean a local position.
  @inline(__always)
  package func acknowledged(_ id: Position) -> Position {
    guard isShared, id <= local.shown(inherited) else { return local.acknowledged(id) }
    return position(of: id) ?? local.acknowledged(id)
  }

  /// The position that is shown under exactly this ID. The log need not have it, nor its range of ledgers.
  package func position(of id: Position) -> Position? {
    let next: Int = firstRun { $0.lastID >= id }
    if next < runs.count, runs[next].id <= id { return runs[next].first.moved(by: id.entryID - runs[next].id.entryID) }
    let stored: Position = ClientMessageIDs.stored(id)
    return shown(stored) == id ? stored : nil
  }

  /// Where the IDs at or above `id` begin, if inherited entries show where its ledger belongs. Other IDs need a translation.
  package func start(at id: Position) -> (position: Position, isExact: Bool)? {
    guard isShared, id <= local.shown(inherited) else { return nil }
    let first: Int = firstRun { $0.id.ledgerID >= id.ledgerID }
    guard first < runs.count, runs[first].id.ledgerID == id.ledgerID else {
      guard first > 0, Self.isSameIssue(runs[first - 1].id, id) else { return historyStart(at: id) }
      // Nothing of this ledger has arrived, but the messages that its region published before it in the epoch have.
      return (first < runs.count ? runs[first].first : inherited.successor, false)
    }
    // A ledger can span two epochs. A reader with raised IDs then knows its earlier entries at this level too.
    if max(0, id.entryID) < runs[first].id.entryID, first > 0 || history != nil { return nil }
    let next: Int = firstRun { $0.lastID >= id }
    guard next < runs.count else { return (inherited.successor, false) }
    let run: Run = runs[next]
    return id < run.id ? (run.first, false) : (run.first.moved(by: id.entryID - run.id.entryID), true)
  }

  /// Whether one region has issued both IDs at one level.
  private static func isSameIssue(_ one: Position, _ other: Position) -> Bool {
    ClientMessageIDs.range(of: one) == ClientMessageIDs.range(of: other)
      && one.ledgerID - ClientMessageIDs.stored(one).ledgerID == other.ledgerID
        - ClientMessageIDs.stored(other).ledgerID
  }

  private func historyStart(at id: Position) -> (position: Position, isExact: Bool)? {
    let stored: Position = ClientMessageIDs.stored(id)
    guard id.ledgerID >= 0, history?.shown(stored) == id,
      ClientMessageIDs.range(of: id) == ClientMessageIDs.range(of: inherited)
    else { return nil }
    let end: Position = runs.first?.first ?? inherited.successor
    return (min(stored, end), stored < end)
  }

  /// `isReached` must be false for a prefix of the runs, and true for the rest.
  @inline(__always)
  private func firstRun(where isReached: (Run) -> Bool) -> Int {
    var rest: Range<Int> = runs.indices
    while !rest.isEmpty {
      let middle: Int = rest.lowerBound + rest.count / 2
      rest = isReached(runs[middle]) ? rest.lowerBound..<middle : middle + 1..<rest.upperBound
    }
    return rest.lowerBound
  }
}

extension Position {
  func moved(by entries: Int64) -> Position { Position(ledgerID: ledgerID, entryID: entryID &+ entries) }
}
