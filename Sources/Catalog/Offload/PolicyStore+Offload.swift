extension PolicyStore {
  /// The offload policy of each namespace, and of each topic that has its own, if it asks for offloading.
  package func requestedOffloadPolicies(broker: OffloadFields) -> [(
    owner: String, namespace: NamespaceName, policy: OffloadPolicy
  )] {
    var all: [(owner: String, namespace: NamespaceName, policy: OffloadPolicy)] = allNamespaces().map {
      ("\($0.key)", $0.key, OffloadPolicy(topic: nil, namespace: $0.value, broker: broker))
    }
    for (topic, record) in allTopicPolicies() where record.effective.offloadPolicies != nil {
      guard let inherited = cachedPolicies(for: topic.namespace) else { continue }
      all.append(
        ("\(topic)", topic.namespace, OffloadPolicy(topic: record.effective, namespace: inherited, broker: broker)))
    }
    return all.filter(\.policy.isRequested)
  }

  /// A topic whose own key would go to another server if its namespace had the settings `new` instead of `old`.
  package func topicWithRedirectedKey(
    in namespace: NamespaceName, by new: OffloadFields, insteadOf old: OffloadFields, broker: OffloadFields
  ) -> TopicName? {
    func isRedirected(_ policies: TopicPolicies) -> Bool {
      OffloadPolicy(topic: OffloadFields(policies.offloadPolicies), namespace: old, broker: broker)
        .redirectsKey(under: new)
    }
    var topics: [TopicName] = []
    for (topic, record) in allTopicPolicies() where topic.namespace == namespace {
      if isRedirected(record.local) || isRedirected(record.global) { topics.append(topic) }
    }
    return topics.min()
  }
}
