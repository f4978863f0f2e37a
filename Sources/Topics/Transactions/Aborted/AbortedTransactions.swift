import PulsarWire
import Transactions

/// The aborted and void transactions whose messages are in a log, as ranges of IDs. The snapshot has the recent ones, and
/// the others are sealed in segments.
struct AbortedTransactions: Hashable, Sendable {
  /// One step in the upkeep of the segments. It is applied once `added` is stored.
  struct Change: Sendable {
    fileprivate(set) var added: AbortSegment?
    fileprivate(set) var removed: [AbortSegment.Name] = []
    fileprivate var sealed: [TransactionID: [Run]] = [:]
  }

  fileprivate struct Run: Hashable, Sendable {
    var first: UInt64
    var last: UInt64
    /// The last ledger with a message of any of them.
    var ledger: Int64
  }

  /// A topic refuses new transactions at so many ranges, about 100 MB.
  private static let maximumRanges: Int = 32_000_000
  /// About what a range takes in a snapshot.
  private static let runBytes: Int = 12

  /// For each coordinator and region. Each counts upwards, so new ranges go near the end.
  private var runs: [TransactionID: [Run]] = [:]
  /// What the unsealed ranges take in a snapshot.
  private(set) var bytes: Int = 0
  private var unsealedCount: Int = 0
  private(set) var sealed: SealedAborts = SealedAborts()
  /// The store has lost segments if it has none with at least this number.
  private(set) var newestSegment: UInt64 = 0

  /// A transaction that is in two places counts twice, until they are merged.
  var count: Int { unsealedCount &+ sealed.count }
  var unsealedRanges: Int { bytes / Self.runBytes }

  /// Why there is no room for more, if the limits are taken at so many percent.
  func refusal(atPercent percent: Int) -> String? {
    if sealed.rangeCount >= Self.maximumRanges / 100 * percent {
      return "The topic's log holds too many aborted transactions: consume its backlog, or shorten its retention"
    }
    guard bytes >= TransactionLimits.abortedBytesPerTopic / 100 * percent else { return nil }
    return "The topic cannot save its aborted transactions: check the metadata store"
  }

  func contains(_ id: TransactionID) -> Bool {
    if sealed.contains(id) { return true }
    guard bytes > 0, let all: [Run] = runs[id.issuer] else { return false }
    let index: Int = all.firstIndex(sortedWhere: { $0.last >= id.number })
    return index < all.count && all[index].first <= id.number
  }

  mutating func insert(_ id: TransactionID, throughLedger ledger: Int64) {
    var all: [Run] = runs.removeValue(forKey: id.issuer) ?? []
    let before: Int = all.count
    var index: Int = all.firstIndex(sortedWhere: { $0.last >= id.number })
    if index < all.count, all[index].first <= id.number {
      all[index].ledger = max(all[index].ledger, ledger)
    } else {
      var run: Run = Run(first: id.number, last: id.number, ledger: ledger)
      if index < all.count, all[index].first - 1 == id.number {
        let next: Run = all.remove(at: index)
        (run.last, run.ledger) = (next.last, max(run.ledger, next.ledger))
      }
      if index > 0, all[index - 1].last + 1 == id.number {
        index -= 1
        let previous: Run = all.remove(at: index)
        (run.first, run.ledger) = (previous.first, max(run.ledger, previous.ledger))
      }
      all.insert(run, at: index)
      unsealedCount += 1
    }
    bytes += (all.count - before) * Self.runBytes
    runs[id.issuer] = all
  }

  /// Takes an abort back, unless it is sealed.
  mutating func removeUnsealed(_ id: TransactionID) {
    guard var all: [Run] = runs[id.issuer] else { return }
    let index: Int = all.firstIndex(sortedWhere: { $0.last >= id.number })
    guard index < all.count, case let run:Run = all[index], run.first <= id.number else { return }
    var rest: [Run] = []
    if run.first < id.number { rest.append(Run(first: run.first, last: id.number - 1, ledger: run.ledger)) }
    if id.number < run.last { rest.append(Run(first: id.number + 1, last: run.last, ledger: run.ledger)) }
    all.replaceSubrange(index...index, with: rest)
    runs[id.issuer] = all.isEmpty ? nil : all
    bytes += (rest.count - 1) * Self.runBytes
    unsealedCount -= 1
  }

  /// Forgets the unsealed transactions that have no message after this ledger.
  mutating func trim(throughLedger ledger: Int64) { keep { run, _ in run.ledger > ledger } }

  private mutating func keep(where isKept: (Run, _ issuer: TransactionID) -> Bool) {
    (bytes, unsealedCount) = (0, 0)
    for (issuer, all) in exchange(&runs, with: [:]) {
      for run in all where isKept(run, issuer) { append(run, of: issuer) }
    }
  }

  private mutating func append(_ run: Run, of issuer: TransactionID) {
    runs[issuer, default: []].append(run)
    bytes += Self.runBytes
    unsealedCount &+= Int(run.last - run.first) + 1
  }

  // MARK: Segments

  /// Takes the stored segments.
  mutating func restore(_ stored: SealedAborts) {
    (sealed, newestSegment) = (stored, max(newestSegment, stored.newest))
  }

  /// What the segments need next; nil if nothing.
  /// - Parameter name: for a new segment. Its number must be above ``newestSegment``.
  func nextChange(named name: AbortSegment.Name, threshold: Int, trimmedLedger: Int64) -> Change? {
    let expired: [AbortSegment.Name] = sealed.expired(throughLedger: trimmedLedger).map(\.name)
    guard expired.isEmpty else {
      // The newest number must not fall, or the next load would take the segment for lost.
      let isNewest: Bool = expired.last == sealed.segments.last?.name
      return Change(added: isNewest ? AbortSegment(name, [], lastLedger: -1) : nil, removed: expired)
    }
    let pair: [AbortSegment] = sealed.mergeable
    guard let ledger: Int64 = pair.map(\.lastLedger).max() else {
      return unsealedRanges >= threshold ? sealing(named: name) : nil
    }
    return Change(added: AbortSegment(name, pair.flatMap(\.ranges), lastLedger: ledger), removed: pair.map(\.name))
  }

  /// Seals as many ranges as a segment takes; nil if there are none.
  func sealing(named name: AbortSegment.Name) -> Change? {
    guard bytes > 0 else { return nil }
    var (change, ranges, ledger): (Change, [AbortRange], Int64) = (Change(), [], -1)
    for (issuer, all) in runs.sorted(by: { $0.key < $1.key }) {
      let taken: [Run] = Array(all.prefix(AbortSegment.maximumRanges - ranges.count))
      change.sealed[issuer] = taken
      for run in taken {
        ranges.append(
          AbortRange(first: TransactionID(coordinator: issuer.coordinator, number: run.first), last: run.last))
        ledger = max(ledger, run.ledger)
      }
    }
    change.added = AbortSegment(name, ranges, lastLedger: ledger)
    return change
  }

  mutating func apply(_ change: Change) {
    let removed: Set<AbortSegment.Name> = Set(change.removed)
    restore(SealedAborts(sealed.segments.filter { !removed.contains($0.name) } + (change.added.map { [$0] } ?? [])))
    // A range that has changed during the write stays.
    keep { run, issuer in
      guard let taken: [Run] = change.sealed[issuer] else { return true }
      let index: Int = taken.firstIndex(sortedWhere: { $0.first >= run.first })
      return index == taken.count || taken[index] != run
    }
  }

  // MARK: Snapshot

  init() {}

  func write(to writer: inout VarintWriter) {
    writer.unsigned(newestSegment)
    writer.count(runs.count)
    for (issuer, all) in runs.sorted(by: { $0.key < $1.key }) {
      writer.id(issuer)
      writer.count(all.count)
      var previous: UInt64 = issuer.number << 47
      for run in all {
        writer.unsigned(run.first - previous)
        writer.unsigned(run.last - run.first)
        writer.signed(run.ledger)
        previous = run.last
      }
    }
  }

  init(from reader: inout VarintReader) throws(VarintReader.Damaged) {
    newestSegment = UInt64(try reader.count())
    for _ in 0..<(try reader.count()) {
      let issuer: TransactionID = try reader.id()
      try reader.require(runs[issuer] == nil)
      var previous: UInt64 = issuer.number << 47
      for index in 0..<(try reader.count()) {
        let (distance, length): (UInt64, UInt64) = (UInt64(try reader.count()), UInt64(try reader.count()))
        let run: Run = Run(
          first: previous &+ distance, last: previous &+ distance &+ length, ledger: try reader.signed())
        try reader.require((index == 0 || distance > 0) && run.first >= previous && run.last >= run.first)
        try reader.require(run.last >> 47 == issuer.number)
        append(run, of: issuer)
        previous = run.last
      }
    }
  }
}

extension Array {
  /// The first index at which `isReached` holds, or the count. It must hold for every later element too.
  func firstIndex(sortedWhere isReached: (Element) -> Bool) -> Int {
    var (low, high): (Int, Int) = (0, count)
    while low < high {
      let middle: Int = (low + high) / 2
      if isReached(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
