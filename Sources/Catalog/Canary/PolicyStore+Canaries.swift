import Inputs

extension PolicyStore {
  package func canaries() async throws -> CanarySelection {
    try await read(.canaries(source: localCluster), CanarySelection.self) ?? CanarySelection()
  }

  /// - Parameter remote: nil for all links.
  package func setCanary(_ isEnabled: Bool, to remote: String?) async throws {
    if let remote {
      guard NamespaceName.isValidPart(remote), remote != localCluster else {
        throw PolicyError(.badRequest, "Invalid destination \(remote.shown): expected the name of another region")
      }
      _ = try await cluster(remote)
      try requireRegion()
      try requireNoWitness(among: [remote])
    }
    try await updateCanaries { $0.set(isEnabled, to: remote) }
  }

  func updateCanaries(_ change: (inout CanarySelection) -> Void) async throws {
    try await update(.canaries(source: localCluster), CanarySelection.self) { present in
      var selection: CanarySelection = present ?? CanarySelection()
      change(&selection)
      return selection.isEmpty ? nil : selection
    }
  }

  /// The regions that policies send messages to over a direct link. It reads the policies of every topic.
  package func directDestinations() -> Set<String> {
    var regions: Set<String> = []
    for plan in namespaces().lazy.compactMap({ self.replicationPlan(in: $0) }) {
      regions.formUnion(plan.linkedClusters)
      regions.formUnion(plan.forwardableClusters.intersection(plan.relayNeighbors))
    }
    for (topic, record) in allTopicPolicies() where record.effective(in: localCluster).replicationClusters != nil {
      regions.formUnion(replicationPlan(of: topic)?.linkedClusters ?? [])
    }
    return regions.filter { cachedCluster($0) != nil }
  }
}
