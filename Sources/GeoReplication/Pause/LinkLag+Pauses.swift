import Catalog
import Statistics

extension LinkLag {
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
