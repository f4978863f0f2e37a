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

  /// The global policy that a release up to 0.2 applied, and that is now ignored. Never offload with it.
  package func formerOffloadPolicy(of topic: TopicName, broker: OffloadFields) -> OffloadPolicy? {
    guard let former = cachedTopicPolicyRecord(for: topic)?.formerOffload else { return nil }
    var policies: TopicPolicies = TopicPolicies()
    policies.offloadPolicies = former
    return OffloadPolicy(topic: policies, namespace: cachedPolicies(for: topic.namespace), broker: broker)
  }

  /// The topics that have a ``formerOffloadPolicy(of:broker:)``, in order.
  package func topicsWithFormerOffloadPolicy() -> [TopicName] {
    var topics: [TopicName] = []
    for (topic, record) in allTopicPolicies() where record.formerOffload != nil { topics.append(topic) }
    return topics.sorted()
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
