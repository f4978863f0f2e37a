import Catalog

extension LinkLag {
  /// Replaces the state in tables; nil if nothing is paused, or if the link has a fault.
  package var pauseLabel: String? {
    guard state == .ok || state == .behind || state == .catchingUp else { return nil }
    if pauses?.contains(where: \.scope.isWholeLink) == true || pausedTopics ?? -1 >= topics { return "PAUSED" }
    return pauses == nil && pausedTopics == nil ? nil : "partly paused"
  }

  /// Lists the pauses that concern this link, that of the whole link first.
  mutating func addPauses(from policies: PolicyStore) {
    let own: [ReplicationPause] = policies.cachedPauses.pauses.filter { pause in
      guard pause.scope.to == nil, let namespace = pause.scope.namespace else { return pause.scope.to == to }
      let topic: TopicPolicies? = pause.scope.topic.flatMap(policies.cachedTopicPolicies)
      guard let plan = policies.replicationPlan(in: namespace, topic: topic) else { return false }
      // A namespace without destinations may have topics with their own.
      return plan.remoteClusters.isEmpty || plan.remoteClusters.contains(to) || plan.forwardableClusters.contains(to)
    }
    pauses = own.isEmpty ? nil : own.filter(\.scope.isWholeLink) + own.filter { !$0.scope.isWholeLink }
  }
}

extension Sequence {
  /// The sum of a count that reports omit while it is zero.
  func sumUnlessZero(_ count: (Element) -> Int?) -> Int? {
    let sum: Int = reduce(0) { $0 &+ (count($1) ?? 0) }
    return sum == 0 ? nil : sum
  }
}
