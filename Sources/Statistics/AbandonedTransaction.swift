/// A transaction from before a failover that holds a topic back in the active region, and that no client is using.
package struct AbandonedTransaction: Codable, Hashable, Sendable {
  /// The most that a region reports.
  private static let maximumCount: Int = 20

  package let id: String
  package let region: String
  package let namespace: String
  /// The first by name, if it holds several.
  package let topic: String
  /// Those in that topic.
  package let messages: Int

  package init(id: String, region: String, namespace: String, topic: String, messages: Int) {
    (self.id, self.region, self.namespace, self.topic, self.messages) = (id, region, namespace, topic, messages)
  }

  /// Those to report, each once for a namespace; nil if there are none.
  package static func listed(_ all: [AbandonedTransaction]) -> [AbandonedTransaction]? {
    var seen: Set<[String]> = []
    var counts: [String: Int] = [:]
    var ranked: [(rank: Int, transaction: AbandonedTransaction)] = []
    // Namespaces take turns, so that one with many transactions hides no other.
    for one in all.sorted(by: { ($0.topic, $0.id) < ($1.topic, $1.id) })
    where seen.insert([one.namespace, one.id]).inserted {
      counts[one.namespace, default: 0] += 1
      ranked.append((counts[one.namespace, default: 0], one))
    }
    return all.isEmpty ? nil : ranked.sorted { $0.rank < $1.rank }.prefix(maximumCount).map(\.transaction)
  }
}
