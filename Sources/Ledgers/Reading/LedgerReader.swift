import EventLoops
import Queues

/// Decides how one range of a ledger is read: which replica is asked when, and what the reader gets. A value without I/O.
///
/// Each entry is asked of one bookie of its write set; the next is asked when that one fails, has no such entry or damaged
/// bytes, or is slow (a speculative read: the first good answer wins). Where every bookie has every entry, one bookie is
/// asked for many entries at once. Of a striped ledger with small entries, those with the same write set are asked for at once: a
/// lane. The result is the contiguous run from the first entry, at least one entry long.
///
/// Small entries of a striped ledger are read in batches: with an ensemble of E bookies, each is asked for every E-th
/// entry. A bookie without batched reads is asked for one entry at a time.
struct LedgerReader {
  enum Action: Equatable {
    /// Ask `bookie` for `count` entries from `from` on (one, unless in batches), ``stride`` apart.
    case read(from: EntryID, count: Int, maxBytes: Int, bookie: String)
    /// The bookie lacks its copy of the entry, or has it damaged, and another bookie has it.
    case repair(EntryID, bookie: String)
    /// The reading has ended.
    case finish(Result<LedgerEntries, LedgerError>)
  }

  /// A bookie's answer.
  enum Answer: Equatable {
    /// Entries whose digests are right: in order from the one asked for, at least one.
    case entries(LedgerEntries)
    /// It has no such entry.
    case absent
    /// It has the entry, or cannot be sure that it has not, and cannot return it as it was written.
    case damaged
    /// No answer, or none about the entry.
    case failed
  }

  struct Parameters: Sendable {
    var maximumInFlight = 64
    var speculativeDelay = TimeAmount.milliseconds(500)
    var allowBatches = true
    /// Whether the bookies may be asked for lanes.
    var allowLanes = false
    /// Which bookie is asked first where all have every entry; nil: each entry is asked of its own first place, so that the
    /// bookies share the reading, and batches cannot be used.
    var stickySlot: Int? = 0
    /// What an entry is expected to weigh until entries were seen.
    var expectedEntrySize = 1_024
  }

  private struct Unit {
    var from: EntryID
    var count: Int
    var order: [String]
    var asked = 0
    var answered = Set<String>()
    var absent = 0
    /// Bookies whose copy is missing or damaged.
    var suspects: [String] = []
    var speculateAt = NIODeadline.distantFuture
    var received: LedgerEntries?
    var isExhausted: Bool { answered.count == order.count }
  }

  let ledgerID: LedgerID
  let through: EntryID
  private let maxBytes: Int
  private let metadata: LedgerMetadata
  private let striping: LedgerStriping
  private let parameters: Parameters
  private let ranks: [String: Int]
  private var usesBatches: Bool
  /// The distance between the entries of a batch, which is the number of lanes.
  let stride: Int

  private var units = Deque<Unit>()
  private var nextToAsk: EntryID
  private var prefix: LedgerEntries = []
  private var prefixBytes = 0
  private var inFlight = 0
  private var seenBytes = 0
  private var seenEntries = 0
  private(set) var isFinished = false

  /// Reads `from...through`; both must exist as far as the caller knows. `ranks` orders bookies: those of higher
  /// ranks are asked after those of lower ones; without a rank it is 0.
  init(
    ledgerID: LedgerID, metadata: LedgerMetadata, from: EntryID, through: EntryID, maxBytes: Int,
    parameters: Parameters = Parameters(), ranks: [String: Int] = [:]
  ) {
    self.ledgerID = ledgerID
    self.metadata = metadata
    self.through = through
    self.maxBytes = maxBytes
    self.parameters = parameters
    self.ranks = ranks
    self.nextToAsk = from
    self.striping = LedgerStriping(
      ensembleSize: metadata.ensembleSize, writeQuorum: metadata.writeQuorumSize, ackQuorum: metadata.ackQuorumSize)
    let isStriped = metadata.ensembleSize > metadata.writeQuorumSize
    let wanted = min(through - from + 1, EntryID(maxBytes / max(1, parameters.expectedEntrySize)))
    let usesLanes =
      isStriped && parameters.allowLanes && wanted >= 4 * metadata.ensembleSize
      && parameters.expectedEntrySize < 16 << 10
    self.usesBatches =
      parameters.allowBatches && (isStriped ? usesLanes : parameters.stickySlot != nil && through > from)
    self.stride = usesBatches && isStriped ? metadata.ensembleSize : 1
  }

  /// When `tick` should be called next, if at all.
  var nextDeadline: NIODeadline? {
    isFinished ? nil : units.lazy.filter { $0.received == nil }.map(\.speculateAt).min()
  }

  // MARK: Events

  mutating func start(now: NIODeadline, _ actions: inout [Action]) {
    askMore(now: now, &actions)
  }

  mutating func answered(
    from: EntryID, bookie: String, _ answer: Answer, now: NIODeadline, _ actions: inout [Action]
  ) {
    guard !isFinished, let first = units.first, from >= first.from else { return }
    let index = Int(from - first.from)
    guard index < units.count, units[index].from == from, units[index].received == nil,
      units[index].answered.insert(bookie).inserted
    else { return }
    switch answer {
    case .entries(let entries) where !entries.isEmpty:
      // It may be the late answer to a longer request.
      units[index].received = entries.part(0..<min(entries.count, units[index].count))
      inFlight -= 1
      for suspect in units[index].suspects { actions.append(.repair(from, bookie: suspect)) }
      seenEntries += entries.count
      seenBytes += entries.byteCount
      takePrefix(&actions)
      if !isFinished { askMore(now: now, &actions) }
    case .entries, .failed, .absent, .damaged:
      if answer == .absent { units[index].absent += 1 }
      if answer == .damaged || (answer == .absent && isSettled(from)) {
        units[index].suspects.append(bookie)
      }
      if units[index].asked < units[index].order.count {
        ask(index, now: now, &actions)
      } else if units[index].isExhausted {
        inFlight -= 1
        takePrefix(&actions)
        if !isFinished, units.isEmpty { askMore(now: now, &actions) }
      }
    }
  }

  mutating func tick(now: NIODeadline, _ actions: inout [Action]) {
    guard !isFinished else { return }
    for index in units.indices where units[index].received == nil && units[index].speculateAt <= now {
      ask(index, now: now, &actions)
    }
  }

  // MARK: Rules

  /// Whether every bookie that should have the entry must have it by now. In the segment that is being written one may only be
  /// late, and a repair would put the entry behind a gap that no recovery sees.
  private func isSettled(_ entry: EntryID) -> Bool {
    metadata.state == .closed || entry < metadata.lastSegment.firstEntry
  }

  private mutating func askMore(now: NIODeadline, _ actions: inout [Action]) {
    while nextToAsk <= through, inFlight < (usesBatches ? 1 : parameters.maximumInFlight) {
      let average = seenEntries == 0 ? parameters.expectedEntrySize : seenBytes / seenEntries
      let committed = max(seenBytes, prefixBytes) + inFlight * average
      if committed + average > maxBytes {
        guard inFlight == 0 else { return }
        // What is left of the budget would hardly hold another entry.
        if !prefix.isEmpty { return finish(.success(prefix), &actions) }
      }
      var count = usesBatches ? Int(min(through - nextToAsk + 1, 10_000)) : 1
      if stride > 1 {
        // A lane has other bookies in the next segment.
        let end = metadata.segments.first { $0.firstEntry > nextToAsk }?.firstEntry ?? .max
        count = min(count, Int(end - nextToAsk), max(1, (maxBytes - prefixBytes) / max(1, average)))
      }
      for lane in 0..<min(stride, count) {
        let from = nextToAsk + EntryID(lane)
        units.append(Unit(from: from, count: (count - lane + stride - 1) / stride, order: order(for: from)))
        inFlight += 1
        ask(units.count - 1, now: now, &actions)
      }
      nextToAsk += EntryID(count)
    }
  }

  private mutating func ask(_ index: Int, now: NIODeadline, _ actions: inout [Action]) {
    let attempt = units[index].asked
    guard attempt < units[index].order.count else {
      units[index].speculateAt = .distantFuture
      return
    }
    units[index].asked += 1
    units[index].speculateAt =
      units[index].asked < units[index].order.count ? now + parameters.speculativeDelay : .distantFuture
    actions.append(
      .read(
        from: units[index].from, count: units[index].count, maxBytes: max(1, (maxBytes - prefixBytes) / stride),
        bookie: units[index].order[attempt]))
  }

  private func order(for entry: EntryID) -> [String] {
    let ensemble = metadata.ensemble(of: entry)
    var places = striping.writeSet(of: entry)
    if let first = parameters.stickySlot, striping.ensembleSize == striping.writeQuorum {
      places = (0..<striping.ensembleSize).map { ($0 + first) % striping.ensembleSize }
    }
    let bookies = places.map { ensemble[$0] }
    guard !ranks.isEmpty else { return bookies }
    return (0...3).flatMap { rank in bookies.filter { ranks[$0, default: 0] == rank } }
  }

  /// Makes one unit of all lanes: their entries in order, up to the first that none has brought.
  private mutating func joinLanes() {
    let lanes = units.map { $0.received ?? [] }
    let count = lanes.indices.map { lanes[$0].count * lanes.count + $0 }.min() ?? 0
    guard count > 0 else { return }
    units[0].received = LedgerEntries((0..<count).lazy.map { lanes[$0 % lanes.count][$0 / lanes.count] })
    units = [units[0]]
    nextToAsk = units[0].from + EntryID(count)
    // A bookie of an earlier version brings one entry of its lane: asking one by one is quicker then.
    if count < 2 * stride { usesBatches = false }
  }

  private mutating func takePrefix(_ actions: inout [Action]) {
    if usesBatches, stride > 1 {
      guard inFlight == 0 else { return }
      joinLanes()
    }
    while let unit = units.first {
      if let entries = unit.received {
        units.removeFirst()
        let (count, bytes) = entries.fitting(
          through: through, bytes: maxBytes - prefixBytes, atLeastOne: prefix.isEmpty)
        prefix.append(contentsOf: entries.part(0..<count))
        prefixBytes += bytes
        if count < entries.count { return finish(.success(prefix), &actions) }
        // A bookie may stop early: the rest is asked for anew.
        if usesBatches { nextToAsk = unit.from + EntryID(entries.count) }
        if prefixBytes >= maxBytes { return finish(.success(prefix), &actions) }
      } else if unit.isExhausted {
        if !prefix.isEmpty { return finish(.success(prefix), &actions) }
        let error: LedgerError =
          unit.absent == unit.order.count
          ? .noSuchEntry(ledgerID, unit.from)
          : .dataUnavailable(
            "entry \(unit.from) of ledger \(ledgerID) cannot be read from any of "
              + unit.order.joined(separator: ", ") + ".")
        return finish(.failure(error), &actions)
      } else {
        return
      }
    }
    if nextToAsk > through { finish(.success(prefix), &actions) }
  }

  private mutating func finish(_ result: Result<LedgerEntries, LedgerError>, _ actions: inout [Action]) {
    isFinished = true
    units.removeAll()
    actions.append(.finish(result))
  }
}
