import Statistics

/// How current the copies of one namespace's subscriptions are in one other region.
///
/// The counts cover every subscription, once for each partition. Only the worst copies are listed, so the size is bounded.
package struct SubscriptionLag: Codable, Sendable, Equatable {
  /// One subscription of one partition.
  package struct Copy: Codable, Sendable, Equatable {
    var topic: String
    var subscription: String
    var staleSeconds: Double?
    var backlogEntries: Int64?
    var wouldSkip: Bool
    var problem: String?

    func isWorse(than other: Copy) -> Bool {
      urgency == other.urgency ? (topic, subscription) < (other.topic, other.subscription) : urgency > other.urgency
    }

    private var urgency: (Int, Double) { (wouldSkip ? 2 : problem == nil ? 0 : 1, staleSeconds ?? .infinity) }
  }

  /// The copies that a region lists in a direct answer, and in a report that it sends over a link.
  static let listed: (direct: Int, relayed: Int) = (200, 20)

  package let namespace: String
  package let to: String
  private(set) var copies: Int = 0
  /// The largest staleness; nil if that of any copy is unknown.
  private(set) var staleSeconds: Double? = 0
  private(set) var unknown: Int = 0
  private(set) var withProblem: Int = 0
  private(set) var wouldSkip: Int = 0
  /// Durable subscriptions that are not replicated.
  package var unreplicated: Int = 0
  private(set) var worst: [Copy] = []
  /// The largest staleness among the copies for which it is known.
  private(set) var staleSecondsAtLeast: Double = 0

  package init(namespace: String, to: String) { (self.namespace, self.to) = (namespace, to) }

  var urgency: (Int, Int, Double) { (min(1, wouldSkip), min(1, withProblem), staleSeconds ?? .infinity) }

  /// Counts the subscriptions of unloaded topics, whose copies are up to date.
  package mutating func add(current: Int, unreplicated: Int) {
    copies += current
    self.unreplicated += unreplicated
  }

  /// - Parameter unknown: how many of the copies are stale by an unknown time.
  package mutating func add(copies: Int, unknown: Int, unreplicated: Int) {
    add(current: copies, unreplicated: unreplicated)
    self.unknown += unknown
    if unknown > 0 { note(staleSeconds: 0) }
  }

  package mutating func add(_ stats: SubscriptionCopyStats, of topic: String) {
    copies += 1
    if stats.staleSeconds == nil { unknown += 1 }
    if stats.problem != nil { withProblem += 1 }
    if stats.wouldSkip { wouldSkip += 1 }
    note(staleSeconds: stats.staleSeconds ?? 0)
    list(
      Copy(
        topic: topic, subscription: stats.subscription, staleSeconds: stats.staleSeconds,
        backlogEntries: stats.backlogEntries, wouldSkip: stats.wouldSkip, problem: stats.problem))
  }

  /// One element for each namespace and destination in `parts`, the worst first.
  package static func uniting(_ parts: [SubscriptionLag]) -> [SubscriptionLag] {
    let sums = Dictionary(grouping: parts) { [$0.namespace, $0.to] }.values.map { group in
      group.dropFirst().reduce(into: group[0]) { $0.add($1) }
    }
    let sorted = sums.sorted { (a: SubscriptionLag, b: SubscriptionLag) -> Bool in
      a.urgency == b.urgency ? (a.namespace, a.to) < (b.namespace, b.to) : a.urgency > b.urgency
    }
    return shortened(sorted, toList: listed.direct)
  }

  /// Lists at most `limit` copies in all. The elements take turns, so that a large namespace does not hide the others.
  static func shortened(_ all: [SubscriptionLag], toList limit: Int) -> [SubscriptionLag] {
    guard all.reduce(0, { $0 + $1.worst.count }) > limit else { return all }
    var (result, left) = (all, limit)
    for index in result.indices { result[index].worst = [] }
    for rank in 0..<limit where left > 0 {
      for index in all.indices where left > 0 && rank < all[index].worst.count {
        result[index].worst.append(all[index].worst[rank])
        left -= 1
      }
    }
    return result
  }

  private mutating func add(_ other: SubscriptionLag) {
    copies &+= other.copies
    unknown &+= other.unknown
    withProblem &+= other.withProblem
    wouldSkip &+= other.wouldSkip
    unreplicated &+= other.unreplicated
    note(staleSeconds: other.staleSecondsAtLeast)
    for copy in other.worst { list(copy) }
  }

  private mutating func note(staleSeconds seconds: Double) {
    staleSecondsAtLeast = max(staleSecondsAtLeast, seconds)
    staleSeconds = unknown == 0 ? staleSecondsAtLeast : nil
  }

  private mutating func list(_ copy: Copy) {
    if worst.count >= Self.listed.direct {
      guard copy.isWorse(than: worst[worst.count - 1]) else { return }
      worst.removeLast()
    }
    var (low, high) = (0, worst.count)
    while low < high {
      let middle = (low + high) / 2
      if copy.isWorse(than: worst[middle]) { high = middle } else { low = middle + 1 }
    }
    worst.insert(copy, at: low)
  }
}
