import Catalog
import PulsarWire

extension TransactionKey {
  /// Where the active region notes that it has told a client that it knows nothing of the ID, for the next active region
  /// to honor. No ID has the top bit. An outcome under the key itself would let a client spoil IDs that are yet to come.
  /// A denial is stored as aborted. A standby stores another outcome here if it has applied that without a verdict.
  var denial: TransactionKey {
    TransactionKey(TransactionID(coordinator: id.coordinator, number: id.number | 1 << 63), in: namespace)
  }
}

/// The outcomes of ended transactions, as runs of consecutive IDs.
struct OutcomeStore: Sendable {
  private struct Scope: Hashable {
    var tag: UInt64
    var namespace: NamespaceName?

    init(_ key: TransactionKey) { (tag, namespace) = (TransactionNumbers.tag(of: key.id.number), key.namespace) }
  }

  private struct Run: Hashable {
    var first: UInt64
    var last: UInt64
    var outcome: TransactionOutcome
    var atMs: Int64
    var owners: OutcomeOwners
  }

  /// Each kind has its own limit. Any client can cause denials, and any peer void outcomes, so neither may displace the rest.
  private enum Kind: Int, CaseIterable {
    case denial, void, decided

    init(_ run: Run) { self = run.first >> 63 == 1 ? .denial : run.outcome == .void ? .void : .decided }
  }

  private struct Tally {
    private var byKind: [Int] = Kind.allCases.map { _ in 0 }
    private(set) var voidByNamespace: [NamespaceName: Int] = [:]

    subscript(kind: Kind) -> Int { byKind[kind.rawValue] }

    mutating func count(_ run: Run, in scope: Scope, by change: Int) {
      let kind: Kind = Kind(run)
      byKind[kind.rawValue] += change
      guard kind == .void, let namespace = scope.namespace else { return }
      let count: Int = voidByNamespace[namespace, default: 0] + change
      voidByNamespace[namespace] = count == 0 ? nil : count
    }
  }

  private var runs: [Scope: [Run]] = [:]
  /// By tag, the highest ID whose outcome was dropped.
  private var forgotten: [UInt64: UInt64] = [:]
  private let maximumRuns: Int
  private var tally: Tally = Tally()
  /// Whom the next outcomes of whole transactions count against. Those of one namespace count against the namespace.
  var owners: OutcomeOwners = .unknown

  init(maximumRuns: Int) { self.maximumRuns = maximumRuns }

  var runCount: Int { tally[.denial] + tally[.void] + tally[.decided] }

  /// Whether a peer's question may add a void outcome. It must displace none, because a forgotten transaction follows its
  /// commit marker, and one namespace must leave room for the others.
  func hasRoomForVoid(in namespace: NamespaceName) -> Bool {
    tally[.void] < maximumRuns - maximumRuns / 4 && tally.voidByNamespace[namespace, default: 0] < maximumRuns / 4
  }

  subscript(key: TransactionKey) -> TransactionOutcome? {
    guard let list = runs[Scope(key)] else { return nil }
    let index: Int = Self.firstIndex(in: list, reaching: key.id.number)
    return index < list.count && list[index].first <= key.id.number ? list[index].outcome : nil
  }

  /// What holds in the key's namespace: its own outcome, or else that of the whole transaction.
  func applying(to key: TransactionKey) -> TransactionOutcome? { self[key] ?? self[TransactionKey(key.id)] }

  /// The namespaces that have an outcome of their own, sorted.
  func namespaces(of id: TransactionID) -> [NamespaceName] {
    let tag: UInt64 = TransactionNumbers.tag(of: id.number)
    return runs.keys.compactMap { $0.tag == tag ? $0.namespace : nil }.filter {
      self[TransactionKey(id, in: $0)] != nil
    }
    .sorted()
  }

  func mayHaveForgotten(_ id: TransactionID) -> Bool {
    func isForgotten(_ number: UInt64) -> Bool {
      forgotten[TransactionNumbers.tag(of: number)].map { number <= $0 } ?? false
    }
    return isForgotten(id.number) || isForgotten(TransactionNumbers.withAnyTag(id.number))
  }

  mutating func insert(_ key: TransactionKey, following: UInt64 = 0, _ outcome: TransactionOutcome, atMs: Int64) {
    let run: Run = Run(
      first: key.id.number, last: key.id.number + following, outcome: outcome, atMs: atMs,
      owners: key.namespace.map { OutcomeOwners($0.description) } ?? owners)
    let scope: Scope = Scope(key)
    Self.insert(run, into: &runs[scope, default: []], of: scope, tally: &tally)
    // Splitting a run adds one of another kind.
    for kind in Kind.allCases where tally[kind] > maximumRuns { shrink(kind) }
  }

  mutating func forget(through number: UInt64) {
    let tag: UInt64 = TransactionNumbers.tag(of: number)
    forgotten[tag] = max(forgotten[tag] ?? 0, number)
  }

  mutating func expire(beforeMs: Int64) { drop { _, run in run.atMs < beforeMs } }

  func checkpoint(coordinator: UInt64) -> [CoordinatorRecord] {
    var all: [(key: TransactionKey, run: Run)] = []
    for (scope, list) in runs {
      for run in list {
        all.append(
          (TransactionKey(TransactionID(coordinator: coordinator, number: run.first), in: scope.namespace), run))
      }
    }
    all.sort { $0.key < $1.key }
    var records: [CoordinatorRecord] = forgotten.values.sorted().map { .forgot($0) }
    var stated: OutcomeOwners?
    for (key, run) in all {
      if key.namespace == nil, run.owners != stated {
        stated = run.owners
        records.append(.owners(run.owners))
      }
      records.append(.ended(key, following: run.last - run.first, run.outcome, atMs: run.atMs))
    }
    return records + [.owners(owners)]
  }

  /// Drops a quarter: the oldest runs of the owners that have the most. A run stays while any of its owners has few newer ones.
  private mutating func shrink(_ kind: Kind) {
    let newestFirst: [Run] = runs.values.joined().filter { Kind($0) == kind }.sorted {
      ($0.atMs, $0.first, $0.owners.rawValue) > ($1.atMs, $1.first, $1.owners.rawValue)
    }
    var counts: [Int] = Array(repeating: 0, count: Int.bitWidth)
    let ranks: [Int] = newestFirst.map { $0.owners.count(in: &counts) }
    let order: [Int] = ranks.indices.sorted { (ranks[$0], $0) > (ranks[$1], $1) }
    let dropped: Set<Run> = Set(order.prefix(order.count / 4 + 1).map { newestFirst[$0] })
    drop { _, run in dropped.contains(run) }
  }

  private mutating func drop(where isDropped: (Scope, Run) -> Bool) {
    for (scope, list) in runs {
      guard let last = list.last(where: { isDropped(scope, $0) }) else { continue }
      // Clients choose the numbers of denials, which could pass for the tag that stands for all.
      if Kind(last) != .denial { forget(through: last.last) }
      let kept: [Run] = list.filter { !isDropped(scope, $0) }
      for run in list where isDropped(scope, run) { tally.count(run, in: scope, by: -1) }
      runs[scope] = kept.isEmpty ? nil : kept
    }
  }

  private static func insert(_ run: Run, into list: inout [Run], of scope: Scope, tally: inout Tally) {
    let start: Int = firstIndex(in: list, reaching: run.first == 0 ? 0 : run.first - 1)
    var end: Int = start
    var merged: Run = run
    var (before, after): (Run?, Run?) = (nil, nil)
    while end < list.count, run.last == .max || list[end].first <= run.last + 1 {
      let old: Run = list[end]
      end += 1
      tally.count(old, in: scope, by: -1)
      if old.outcome == run.outcome {
        (merged.first, merged.last) = (min(merged.first, old.first), max(merged.last, old.last))
        merged.atMs = max(merged.atMs, old.atMs)
        merged.owners.formUnion(old.owners)
        continue
      }
      if old.first < run.first {
        before = Run(first: old.first, last: run.first - 1, outcome: old.outcome, atMs: old.atMs, owners: old.owners)
      }
      if old.last > run.last {
        after = Run(first: run.last + 1, last: old.last, outcome: old.outcome, atMs: old.atMs, owners: old.owners)
      }
    }
    let replacement: [Run] = [before, merged, after].compactMap { $0 }
    list.replaceSubrange(start..<end, with: replacement)
    for new in replacement { tally.count(new, in: scope, by: 1) }
  }

  private static func firstIndex(in list: [Run], reaching number: UInt64) -> Int {
    var (low, high): (Int, Int) = (0, list.count)
    while low < high {
      let middle: Int = (low + high) / 2
      if list[middle].last < number { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
