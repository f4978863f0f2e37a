import Catalog
import Statistics

/// The topics of one namespace in which a region cannot forward an origin's messages to a neighbor.
package struct BlockedRelay: Codable, Sendable, Equatable {
  /// The most that a region reports.
  private static let maximumCount: Int = 20

  package var namespace: String
  package var origin: String
  /// The region that holds the messages.
  package var relay: String
  package var to: String
  /// The number of topic partitions.
  package var topics: Int = 1
  /// One of them, and why it is blocked.
  package var topic: String
  package var reason: String
  /// As in ``MessageLoss``. Only a ``MeshView`` sets it.
  package var isOriginRunning: Bool?

  /// Nil unless the relay is blocked.
  package init?(_ stats: RelayStats, of topic: TopicName, in region: String) {
    guard stats.state == .blocked, NamespaceName.isValidPart(stats.origin) else { return nil }
    (namespace, origin, relay, to) = (topic.namespace.description, stats.origin, region, stats.to)
    (self.topic, reason) = (topic.description, String(stats.reason.prefix(300)))
  }

  /// One element for each namespace, origin and destination.
  package static func uniting(_ parts: [BlockedRelay]) -> [BlockedRelay] {
    let sums: [BlockedRelay] = Dictionary(grouping: parts) { [$0.namespace, $0.origin, $0.to] }.values.map { group in
      var sum: BlockedRelay = group.min { $0.topic < $1.topic } ?? group[0]
      sum.topics = group.reduce(0) { $0 &+ $1.topics }
      return sum
    }
    return Array(sums.sorted { ($0.topic, $0.origin, $0.to) < ($1.topic, $1.origin, $1.to) }.prefix(maximumCount))
  }

  var problem: String {
    "\(relay) cannot relay messages of \(origin) to \(to) in \(topic)\(topics > 1 ? " and \(topics - 1) more" : ""): \(reason)"
  }

  var remedy: String {
    let isLost: Bool = isOriginRunning != true
    let refill: String = MessageLoss.refillCommand(namespace, region: to, lost: isLost ? origin : nil)
    return isLost ? "If \(origin) will not return, run: \(refill)" : "To copy the messages, run: \(refill)"
  }
}

extension MeshView {
  /// The blocked relays of lost origins. A running origin reports its own backlog, and may have another path.
  var blockedRelays: [BlockedRelay] {
    var all: [BlockedRelay] = currentStatuses.flatMap { $0.blockedRelays ?? [] }
    guard !all.isEmpty else { return [] }
    let running: Set<String> = Set(currentStatuses.map(\.region))
    for index in all.indices where running.contains(all[index].origin) { all[index].isOriginRunning = true }
    let lost: Set<String> = Set(losses.map(\.origin))
    // The acceptance for an earlier incarnation says nothing about the last one.
    let latest: [OriginID] = members.compactMap { $0.status?.origin }
    let accepted: [AcceptedLoss] = acceptedLosses.inForce(among: currentStatuses).filter { loss in
      !latest.contains { $0.region == loss.origin.region && $0 != loss.origin }
    }
    let settled: Set<String> = running.union(accepted.map(\.origin.region))
    // No relay returns messages to their origin. That is a loss, which has its own finding.
    return all.filter { $0.origin != $0.to && (lost.contains($0.origin) || !settled.contains($0.origin)) }
  }
}
