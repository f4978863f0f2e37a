/// All pauses of a region. They are independent: a message is sent only if none of them covers it.
package struct ReplicationPauses: Codable, Hashable, Sendable {
  package typealias Scope = ReplicationPause.Scope

  /// They are stored as one record.
  package static let maximumCount: Int = 256
  /// Their path in the admin API.
  package static let route: String = "/meridian/v1/replication/pauses"

  package let region: String
  /// The oldest first.
  package private(set) var pauses: [ReplicationPause] = []

  package init(of region: String) { self.region = region }

  package subscript(scope: Scope) -> ReplicationPause? { pauses.first { $0.scope == scope } }

  /// Pausing a scope again keeps its time, and replaces its reason if there is a new one.
  package mutating func add(_ pause: ReplicationPause) throws(PolicyError) {
    if let index = pauses.firstIndex(where: { $0.scope == pause.scope }) {
      pauses[index].reason = pause.reason ?? pauses[index].reason
      return
    }
    // A link can always be paused. There are only as many as there are regions.
    guard pauses.count < Self.maximumCount || pause.scope.isWholeLink else {
      throw PolicyError(
        .preconditionFailed,
        "Region \(region) has reached the limit of \(Self.maximumCount) pauses: resume some, or pause the whole link")
    }
    pauses.append(pause)
  }

  package mutating func remove(where isRemoved: (Scope) -> Bool) { pauses.removeAll { isRemoved($0.scope) } }

  /// The oldest pause that applies to a topic or partition.
  package func pause(of topic: TopicName, to destination: String) -> ReplicationPause? {
    pauses.isEmpty ? nil : pause(covering: Scope(topic: topic.partitionedTopic, to: destination))
  }

  /// The pause that keeps the messages of `scope` from a region: its own, or that of a relay which no path avoids.
  package func obstacle(for scope: Scope, to destination: String, plan: ReplicationPlan) -> ReplicationPause? {
    guard !pauses.isEmpty else { return nil }
    if let own = pause(covering: scope.towards(destination)) { return own }
    guard let relay = plan.relay, plan.indirectClusters.contains(destination) else { return nil }
    let open: Set<String> = plan.remoteClusters.filter { pause(covering: scope.towards($0)) == nil }
    guard relay.path(from: region, to: destination, through: open.contains) == nil else { return nil }
    return relay.path(from: region, to: destination, through: plan.remoteClusters.contains)?
      .compactMap { pause(covering: scope.towards($0)) }.first
  }

  private func pause(covering scope: Scope) -> ReplicationPause? { pauses.first { $0.scope.covers(scope) } }
}

/// The answer to a request to pause or resume.
package struct PauseOutcome: Codable, Hashable, Sendable {
  package let region: String
  /// The pause that was stored or removed; nil if there was none to remove.
  package let pause: ReplicationPause?
  /// False if the scope was in the requested state already.
  package let changed: Bool
  /// The other pauses that apply to the scope, or to a part of it.
  package let others: [ReplicationPause]
  package var warnings: [String] = []

  init(_ scope: ReplicationPause.Scope, before: ReplicationPauses, after: ReplicationPauses) {
    (region, pause) = (after.region, after[scope] ?? before[scope])
    changed = before.pauses.count != after.pauses.count
    others = after.pauses.filter { $0.scope != scope && $0.scope.overlaps(scope) }
  }
}
