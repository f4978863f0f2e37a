import PulsarWire
import Transactions

/// The aborted and void transactions whose messages are in a log, as ranges of IDs.
struct AbortedTransactions: Hashable, Sendable {
  private struct Run: Hashable, Sendable {
    var first: UInt64
    var last: UInt64
    /// The last ledger with a message of any of them.
    var ledger: Int64
  }

  /// About what a range takes in a snapshot.
  private static let runBytes: Int = 12

  /// For each coordinator and region. Each counts upwards, so new ranges go near the end.
  private var runs: [TransactionID: [Run]] = [:]
  private(set) var bytes: Int = 0
  private(set) var count: Int = 0

  private static func issuer(of id: TransactionID) -> TransactionID {
    TransactionID(coordinator: id.coordinator, number: id.number >> 47)
  }

  func contains(_ id: TransactionID) -> Bool {
    guard count > 0, let all: [Run] = runs[Self.issuer(of: id)] else { return false }
    let index: Int = all.firstIndex(sortedWhere: { $0.last >= id.number })
    return index < all.count && all[index].first <= id.number
  }

  mutating func insert(_ id: TransactionID, throughLedger ledger: Int64) {
    var all: [Run] = runs.removeValue(forKey: Self.issuer(of: id)) ?? []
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
      count += 1
    }
    bytes += (all.count - before) * Self.runBytes
    runs[Self.issuer(of: id)] = all
  }

  /// Forgets the transactions that have no message after this ledger.
  mutating func trim(throughLedger ledger: Int64) {
    let before: [TransactionID: [Run]] = runs
    self = AbortedTransactions()
    for (issuer, all) in before { for run in all where run.ledger > ledger { append(run, of: issuer) } }
  }

  private mutating func append(_ run: Run, of issuer: TransactionID) {
    runs[issuer, default: []].append(run)
    bytes += Self.runBytes
    count &+= Int(run.last - run.first) + 1
  }

  // MARK: Snapshot

  init() {}

  func write(to writer: inout VarintWriter) {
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
