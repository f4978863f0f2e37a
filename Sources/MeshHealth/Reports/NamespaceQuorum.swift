import Statistics

/// The replication quorum of one namespace in one region, summed over its topics.
package struct NamespaceQuorum: Codable, Sendable, Equatable {
  package let namespace: String
  private(set) var topics: Int
  private(set) var holdingTopics: Int
  package private(set) var topicsNotInForce: Int
  /// The topic that the reason in `state` is about.
  private(set) var worstTopic: String
  package private(set) var state: ReplicationQuorumStats

  package init(_ state: ReplicationQuorumStats, of topic: String, in namespace: String, topics: Int = 1) {
    self.topics = topics
    (self.namespace, self.state, worstTopic) = (namespace, state, topic)
    (holdingTopics, topicsNotInForce) = (state.isHoldingProducers ? topics : 0, state.isInForce ? 0 : topics)
  }

  /// One element for each namespace in `parts`, the worst first.
  package static func uniting(_ parts: [NamespaceQuorum]) -> [NamespaceQuorum] {
    let sums = Dictionary(grouping: parts, by: \.namespace).values.map { group -> NamespaceQuorum in
      let worst = group.indices.max { group[$0].urgency < group[$1].urgency } ?? 0
      var sum = group[worst]
      for (index, other) in group.enumerated() where index != worst {
        sum.topics &+= other.topics
        sum.holdingTopics &+= other.holdingTopics
        sum.topicsNotInForce &+= other.topicsNotInForce
        sum.state = sum.state.adding(other.state)
      }
      return sum
    }
    return sums.sorted { $0.urgency == $1.urgency ? $0.namespace < $1.namespace : $0.urgency > $1.urgency }
  }

  var urgency: (Int, Double) {
    (state.refusesProducers ? 3 : state.isHoldingProducers ? 2 : state.isInForce ? 0 : 1, state.heldSeconds)
  }
}
