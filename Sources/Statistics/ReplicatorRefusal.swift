/// A request of a Pulsar cluster's replicator that this region has refused. Its messages wait in that cluster, where no lag
/// report covers them.
package struct ReplicatorRefusal: Codable, Hashable, Sendable {
  /// The most that a region reports.
  package static let maximumCount: Int = 10

  package let from: String
  package let to: String
  package let namespace: String
  package let topic: String
  package let reason: String
  package let remedy: String

  package init(from: String, to: String, namespace: String, topic: String, reason: String, remedy: String) {
    (self.from, self.to, self.namespace, self.topic) = (from, to, namespace, topic)
    (self.reason, self.remedy) = (reason, remedy)
  }

  /// Those to report; nil if there are none.
  package static func listed(_ all: [ReplicatorRefusal]) -> [ReplicatorRefusal]? {
    let sorted: [ReplicatorRefusal] = Set(all).sorted {
      ($0.topic, $0.from, $0.reason) < ($1.topic, $1.from, $1.reason)
    }
    return all.isEmpty ? nil : Array(sorted.prefix(maximumCount))
  }
}
