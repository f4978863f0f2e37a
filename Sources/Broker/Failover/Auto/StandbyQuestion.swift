import Catalog
import Ownership

/// What the elector's broker asks every broker about its own topics. The names are on the wire: keep them.
package enum StandbyQuestion: Codable, Sendable {
  /// Which standbys stall receipts or have lost messages, and which of these candidates are too far behind.
  case survey(candidates: [Standby])
  /// Returns when the broker's receipts wait for these standbys.
  case hold(standbys: [Standby])
  /// Returns when these standbys have all that the broker's topics store now.
  case catchUp(standbys: [Standby])

  /// How long a broker may take to answer.
  package static let longestWait: Duration = .seconds(60)
}

/// The answer of one or more brokers to a ``StandbyQuestion``.
struct StandbyFindings: Codable, Sendable {
  var stalled: Set<Standby> = []
  var incomplete: Set<Standby> = []
  /// Far behind the other standby in some topic; nil for none.
  var lagging: Set<Standby>?
  /// Receipts have waited for them for a moment; nil for none.
  var awaited: Set<Standby>?
  /// One reason for each standby that must not become eligible now.
  private(set) var obstacles: [Standby: String] = [:]
  /// The parts of each namespace that a catch-up has covered.
  var ranges: [NamespaceName: [HashRange]] = [:]

  mutating func object(to standby: Standby, _ reason: String) {
    obstacles[standby] = min(obstacles[standby] ?? reason, reason)
  }

  mutating func add(_ other: StandbyFindings) {
    stalled.formUnion(other.stalled)
    incomplete.formUnion(other.incomplete)
    if let more = other.lagging { lagging = more.union(lagging ?? []) }
    if let more = other.awaited { awaited = more.union(awaited ?? []) }
    for (standby, reason) in other.obstacles { object(to: standby, reason) }
    ranges.merge(other.ranges, uniquingKeysWith: +)
  }
}
