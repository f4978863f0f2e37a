import Catalog

/// Where backlogs keep producers out of one region's topics of a namespace. The names are on the wire.
package struct ProducerHolds: Codable, Hashable, Sendable {
  package struct Hold: Codable, Hashable, Sendable {
    package let topic: String
    package let cause: String
    /// The type of the quota, if the backlog is a replicated subscription's, and the quota is not this region's for the topic.
    package var sharedQuota: String?

    package init(on topic: TopicName, subscription: String, isReplicated: Bool, quota type: String) {
      let kind: String = type == BacklogQuota.messageAge ? "age" : "size"
      (self.topic, sharedQuota) = (topic.description, isReplicated ? type : nil)
      cause = "subscription \(subscription) exceeds the backlog \(kind) quota"
    }

    package init(on topic: TopicName, backlogTo region: String) {
      (self.topic, sharedQuota) = (topic.description, nil)
      cause = "the replication backlog for \(region) has reached its limit"
    }
  }

  private static let mostExamples: Int = 10

  /// The namespace's backlog quotas or the broker's defaults, by type.
  package let quotas: [String: BacklogQuota]
  /// Examples, with those that only this region has first.
  package private(set) var holds: [Hold] = []

  package init(quotas: [String: BacklogQuota]) { self.quotas = quotas }

  package mutating func add(_ more: [Hold]) {
    let all: [Hold] = (holds + more).sorted { ($0.topic, $0.cause) < ($1.topic, $1.cause) }
    let (own, shared): ([Hold], [Hold]) = (all.filter { $0.sharedQuota == nil }, all.filter { $0.sharedQuota != nil })
    holds = Array((own + shared).prefix(Self.mostExamples))
  }

  /// The holds that producers from regions with these quotas would newly meet. A copy lags behind its subscription, so it
  /// counts only under a stricter quota.
  package func holds(unlikeIn others: [[String: BacklogQuota]]) -> [Hold] {
    holds.filter { hold in
      guard let type = hold.sharedQuota else { return true }
      guard let own = quotas[type]?.holdingLimit(as: type) else { return false }
      return others.contains { own < ($0[type]?.holdingLimit(as: type) ?? Int64.max) }
    }
  }
}

extension BacklogQuota {
  /// The bytes or seconds at which a quota of this type keeps producers out; nil if it never does.
  package func holdingLimit(as type: String) -> Int64? {
    guard policy != .consumerBacklogEviction else { return nil }
    if type == Self.messageAge { return limitTime > 0 ? Int64(limitTime) : nil }
    return limitSize >= 0 ? limitSize : nil
  }
}
