/// Works out what pausing a scope does to the namespaces and topics in it.
struct PauseImpact {
  private typealias Scope = ReplicationPause.Scope

  /// A topic that has its own regions or pause, or all other topics of a namespace.
  private struct Part {
    let name: String
    let scope: Scope
    let plan: ReplicationPlan
    let policies: NamespacePolicies

    var isPersistent: Bool { scope.topic?.isPersistent != false }

    /// The number of regions that get its messages, including the local one.
    func regions(despite pauses: ReplicationPauses) -> Int {
      1 + plan.remoteClusters.count { pauses.obstacle(for: scope, to: $0, plan: plan) == nil }
    }
  }

  private let parts: [Part]

  init(of scope: ReplicationPause.Scope, in store: PolicyStore) {
    let special: [TopicName] =
      store.allTopicPolicies().filter { $0.value.effective(in: store.localCluster).replicationClusters != nil }.map(
        \.key)
      + store.cachedPauses.pauses.compactMap(\.scope.topic)
    let candidates: [Scope] =
      scope.topic != nil
      ? [scope] : store.namespaces().map { Scope(namespace: $0) } + Set(special).sorted().map { Scope(topic: $0) }
    parts = candidates.filter(scope.overlaps).compactMap { part in
      guard let namespace = part.namespace, let policies = store.cachedPolicies(for: namespace),
        let plan = store.replicationPlan(in: namespace, topic: part.topic.flatMap(store.cachedTopicPolicies)),
        plan.remoteClusters.union(plan.forwardableClusters).contains(where: { scope.to ?? $0 == $0 })
      else { return nil }
      return Part(name: part.topic?.description ?? namespace.description, scope: part, plan: plan, policies: policies)
    }
  }

  /// A sentence, if the change takes away a region that a replication quorum needs.
  func quorumStall(before: ReplicationPauses, after: ReplicationPauses) -> String? {
    names { $0.regions(despite: after) < min($0.policies.replicationQuorum?.regions ?? 0, $0.regions(despite: before)) }
      .map {
        "The pause leaves too few regions for the replication quorum of \($0), so producers stop getting receipts."
      }
  }

  var warnings: [String] {
    guard !parts.isEmpty else { return ["Nothing in this scope is replicated at the moment."] }
    let all: [String?] = [
      names { $0.policies.replicationBacklogLimit?.action == .drop }.map {
        "The replication backlog limit of \($0) still applies: at the limit, the oldest unreplicated messages are dropped."
      },
      names { $0.policies.replicationBacklogLimit?.action == .hold }.map {
        "The replication backlog limit of \($0) still applies: at the limit, producers are held."
      },
      names { $0.policies.refill != nil }.map { "A refill of \($0) is in progress, and waits for paused messages." },
      names { $0.plan.relayNeighbors.count > 1 }.map {
        "The pause also holds the messages that this region relays in \($0). If they have no other path, the quorums and "
          + "failovers of their origin regions wait."
      },
    ]
    return all.compactMap { $0 }
  }

  func obstacles(in pauses: ReplicationPauses) -> [String: ReplicationPause] {
    var all: [String: ReplicationPause] = [:]
    for part in parts where part.isPersistent {
      for region in part.plan.remoteClusters where all[region] == nil {
        all[region] = pauses.obstacle(for: part.scope, to: region, plan: part.plan)
      }
    }
    return all
  }

  private func names(where isListed: (Part) -> Bool) -> String? {
    let names: [String] = parts.filter { $0.isPersistent && isListed($0) }.map(\.name)
    guard !names.isEmpty else { return nil }
    return names.prefix(3).joined(separator: ", ") + (names.count > 3 ? " and \(names.count - 3) more" : "")
  }
}
