import Catalog
import EventLoops

/// Finds a path through a relay topology that avoids the links that have recently failed. A value without I/O.
struct RouteFinder {
  /// One direction of a link.
  struct Hop: Hashable {
    let from: String
    let to: String
  }

  /// How long other requests avoid a link after one has failed on it.
  static let memory: TimeAmount = .seconds(1)

  /// By namespace, because a region may refuse one namespace only.
  private var failures: [NamespaceName: [Hop: (reason: String, until: NIODeadline)]] = [:]

  mutating func failed(_ hop: Hop, in namespace: NamespaceName, reason: String, now: NIODeadline) {
    failures[namespace, default: [:]][hop] = (reason, now + Self.memory)
  }

  /// The links to avoid, with the reasons.
  mutating func recentFailures(in namespace: NamespaceName, now: NIODeadline) -> [Hop: String] {
    let recent: [Hop: String] = failures[namespace]?.compactMapValues { $0.until > now ? $0.reason : nil } ?? [:]
    if recent.isEmpty { failures[namespace] = nil }
    return recent
  }

  /// A shortest path, including both ends; nil if there is none.
  static func path(
    _ ends: Hop, in topology: RelayTopology, avoiding broken: some Sequence<Hop>, excluding regions: Set<String>
  ) -> [String]? {
    var usable: RelayTopology = topology
    for hop in broken { usable.links[hop.from]?.removeAll { $0 == hop.to } }
    return usable.path(from: ends.from, to: ends.to) { !regions.contains($0) }.map { [ends.from] + $0 + [ends.to] }
  }
}
