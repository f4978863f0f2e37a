import Catalog

/// One broker's fair part of the limits toward one destination, given the demand of all brokers.
///
/// The link's limit is divided among namespaces by weight, and each namespace's part among brokers, caught-up topics first.
/// Brokers that see the same demand compute parts that add up to 1.
struct BandwidthPlan: Sendable {
  typealias Demands = [NamespaceName: BandwidthDemand]

  /// This part of each limit is divided equally, so that an idle broker can start sending at once.
  private static let reserve: Double = 0.05
  /// Lets traffic grow between two measurements.
  private static let headroom: Double = 1.25

  /// The fraction of the link's limit.
  private(set) var link: Double = 0
  /// The fraction of each namespace's limit.
  private(set) var namespaces: [NamespaceName: Double] = [:]
  /// The fraction of each active namespace's weight. A namespace gains nothing by spreading over brokers.
  private(set) var weights: [NamespaceName: Double] = [:]

  init(limits: BandwidthRates, own: Demands, others: [Demands]) {
    let brokers: [Demands] = [own] + others
    let count: Double = Double(brokers.count)
    func demands(_ name: NamespaceName) -> [BandwidthDemand] { brokers.map { $0[name] ?? BandwidthDemand() } }
    func fraction(_ part: Double, total: Double, of limit: Double) -> Double {
      (1 - Self.reserve) * (part + max(0, limit - total) / count) / limit + Self.reserve / count
    }
    for (name, limit) in limits.namespaces {
      let parts: [Double] = Self.divide(limit, among: demands(name))
      namespaces[name] = fraction(parts[0], total: parts.reduce(0, +), of: limit)
    }
    guard let limit = limits.link else { return }
    let names: [NamespaceName] = Set(brokers.flatMap(\.keys)).sorted()
    let wishes: [Double] = names.map { min(demands($0).map(Self.wish).reduce(0, +), limits.namespaces[$0] ?? limit) }
    let totals: [Double] = Self.fill(limit, wishes: wishes, weights: names.map(limits.weight))
    var sum: Double = 0
    for (name, total) in zip(names, totals) where total > 0 {
      let part: Double = Self.divide(total, among: demands(name))[0]
      sum += part
      if own[name]?.wantsMore == true { weights[name] = max(part / total, Self.reserve) }
    }
    link = fraction(sum, total: totals.reduce(0, +), of: limit)
  }

  private static func wish(_ demand: BandwidthDemand) -> Double {
    demand.wantsMore ? .infinity : demand.sent * headroom
  }

  private static func divide(_ amount: Double, among demands: [BandwidthDemand]) -> [Double] {
    let equal: [Double] = demands.map { _ in 1 }
    let live: [Double] = fill(amount, wishes: demands.map { $0.live * headroom }, weights: equal)
    let rest: [Double] = fill(
      amount - live.reduce(0, +), wishes: zip(demands, live).map { wish($0) - $1 }, weights: equal)
    return zip(live, rest).map { $0 + $1 }
  }

  /// Weighted max-min fairness: nobody gets more than it wishes, and the others share what it leaves.
  private static func fill(_ amount: Double, wishes: [Double], weights: [Double]) -> [Double] {
    var parts: [Double] = wishes
    var (left, weight): (Double, Double) = (amount, weights.reduce(0, +))
    for index in wishes.indices.sorted(by: { wishes[$0] / weights[$0] < wishes[$1] / weights[$1] }) {
      parts[index] = max(0, min(wishes[index], left * weights[index] / weight))
      left -= parts[index]
      weight -= weights[index]
    }
    return parts
  }
}
