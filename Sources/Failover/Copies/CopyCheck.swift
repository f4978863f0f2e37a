import Catalog

/// When a region last compared all topics that it sends to another one.
package struct CopyCheck: Codable, Hashable, Sendable {
  package let to: String
  /// When the last whole pass began, by the sender's clock; nil if there was none since its broker became the leader.
  package var checkedAtMs: Int64?
  /// Why the latest pass was not whole.
  package var problem: String?
  /// The namespaces whose messages the other region once had, and which it now refuses. It cannot report those itself.
  package var refused: [NamespaceName]?

  package init(to: String) { self.to = to }
}

/// What a refill tells its target before it begins, and after it has compared the copies.
package struct RefillComparison: Codable, Sendable {
  /// Nil for the whole namespace.
  package let topic: TopicName?
  package let sources: [String]
  /// The topics that lack messages, by a region that has them. Nil before the comparison.
  package var different: [String: [TopicName]]?
  /// Those of the ``different`` topics that only have other values for compacted keys.
  package var otherValues: [TopicName]?
  /// For each incarnation of the target, its highest ledger of which a source has entries.
  package var lastLedgers: [Int64]?
  /// Only for a source: its topics that lack messages of the target, by a region that has them.
  package var unsent: [String: [TopicName]]?

  package init(of topic: TopicName?, from sources: [String]) { (self.topic, self.sources) = (topic, sources) }
}
