/// How the active region has judged the transactions from before a forced failover.
package struct TransactionVerdicts: Codable, Hashable, Sendable {
  /// What the region had of a void transaction.
  package struct Remains: Codable, Hashable, Sendable {
    /// The first few of `topicCount`.
    package var topics: [String]
    package var topicCount: Int
    package var messages: Int

    package init(topics: [String], topicCount: Int, messages: Int) {
      (self.topics, self.topicCount, self.messages) = (topics, topicCount, messages)
    }
  }

  /// The most that one coordinator lists of each kind.
  package static let limit: Int = 10_000

  /// By ID.
  package var void: [String: Remains] = [:]
  /// The IDs of those that it has adopted or has yet to judge.
  package var open: [String] = []
  /// True if a list has reached the limit.
  package var isPartial: Bool?

  package init() {}
}

/// An atomic transaction that is void in the active region, because a forced failover has cut it.
package struct DivergentTransaction: Encodable, Hashable, Sendable {
  private typealias Part = (topic: String, part: TopicDivergence.Transaction)

  package let id: String
  package let topics: [String]
  /// More than `topics` has if the active region has not kept all their names.
  package let topicCount: Int
  /// Before and after the cut. Until the lost region answers, only those before it.
  package let messages: Int
  /// Whether the lost region has committed it; nil if that is unknown.
  package let wasCommitted: Bool?

  /// Combines what both sides know, sorted by ID. Aborted transactions are left out.
  /// - Parameter topics: those of the lost regions that have answered.
  package static func all(_ verdicts: TransactionVerdicts, _ topics: [TopicDivergence]) -> [DivergentTransaction] {
    var parts: [String: [Part]] = verdicts.void.mapValues { _ in [] }
    for topic in topics {
      for part in topic.transactions ?? [] { parts[part.id, default: []].append((topic.topic, part)) }
    }
    for id in verdicts.open where verdicts.void[id] == nil { parts[id] = nil }
    return parts.sorted { $0.key < $1.key }.compactMap { DivergentTransaction($0.key, $0.value, verdicts.void[$0.key]) }
  }

  private init?(_ id: String, _ parts: [Part], _ remains: TransactionVerdicts.Remains?) {
    let states: Set<TopicDivergence.Transaction.State> = Set(parts.map(\.part.state))
    let left: Int = parts.reduce(0) { $0 &+ $1.part.messages }
    // Without a marker of its own, the lost region has followed the commit of an adopted transaction.
    let wasAdopted: Bool = states.contains(.committed) && parts.allSatisfy { $0.part.first == nil }
    guard !states.contains(.aborted), remains != nil || left > 0 && !wasAdopted else { return nil }
    self.id = id
    topics = Set(parts.map(\.topic)).union(remains?.topics ?? []).sorted()
    topicCount = max(topics.count, remains?.topicCount ?? 0)
    messages = left &+ (remains?.messages ?? 0)
    wasCommitted = states.contains(.committed) ? true : states.contains(.uncommitted) ? false : nil
  }
}
