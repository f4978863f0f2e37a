import JSONCoding

/// The policies of one topic, as `/meridian/v1/topic-policies` lists them.
package struct TopicPolicyEntry: Codable, Hashable, Sendable {
  package var topic: String
  @Defaulted package var local: TopicPolicies = TopicPolicies()
  @Defaulted package var global: TopicPolicies = TopicPolicies()
  /// Set if the topic had global policies. Their removal reaches other regions as a change does.
  package var isGlobalRemoved: Bool?

  package init(topic: String, local: TopicPolicies, global: TopicPolicies = TopicPolicies()) {
    self.topic = topic
    self.local = local
    self.global = global
  }
}

extension TopicPolicies {
  /// The policies that may be copied to another region.
  package var withoutRegional: TopicPolicies {
    var copy = self
    func clear(_ field: some PolicyDeclaration) {
      if field.facts.isRegional, field.facts.topic != nil { copy[field] = nil }
    }
    for field in PolicyTable.all { clear(field) }
    return copy
  }
}

extension PolicyStore {
  /// The topics of a namespace that have policies of their own, in order.
  package func topicPolicyEntries(in namespace: NamespaceName) -> [TopicPolicyEntry] {
    allTopicPolicies().filter { $0.key.namespace == namespace }.sorted { $0.key < $1.key }
      .map { (topic: TopicName, record: TopicPolicyRecord) -> TopicPolicyEntry in
        var entry: TopicPolicyEntry = TopicPolicyEntry(topic: "\(topic)", local: record.local, global: record.global)
        if record.global.isEmpty, record.globalStamp != nil { entry.isGlobalRemoved = true }
        return entry
      }
  }

  /// Replaces the global policies of a topic that cross a link, as a change that was made in this region.
  package func replaceGlobalPolicies(of topic: TopicName, with new: TopicPolicies) async throws {
    try await updateTopicPolicies(topic, isGlobal: true) { (present: inout TopicPolicies) in
      present = new.splitByArrival.allowed.merged(over: present.splitByArrival.refused)
    }
  }
}
