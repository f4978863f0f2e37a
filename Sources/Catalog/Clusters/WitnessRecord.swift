import Inputs

/// Marks a cluster as a witness: it votes in automatic failovers, and stores no messages.
///
/// It is separate from the cluster record, which Pulsar's tools replace as a whole.
struct WitnessRecord: Codable, Hashable, Sendable {}

extension PolicyStore {
  /// Why this process has no tenants, namespaces or topics; nil unless it is a witness.
  package var witnessRefusal: String? {
    guard isWitness(localCluster) else { return nil }
    return "\(localCluster) is a witness: it votes in automatic failovers, and has no tenants, namespaces or topics; "
      + "connect to a region"
  }

  /// What a fresh witness needs: the record of its own cluster, and its mark.
  package func bootstrapWitness(cluster: ClusterData) async throws {
    try await update(.witness(localCluster), WitnessRecord.self) { _ in WitnessRecord() }
    try await recordOwn(cluster)
  }

  /// Marks another cluster as a witness, until that cluster is deleted. Throws while a tenant or a namespace lists it.
  package func markWitness(_ name: String) async throws {
    guard name != localCluster else {
      throw PolicyError(.preconditionFailed, "Invalid witness \(name.shown): expected the name of another cluster")
    }
    _ = try await cluster(name)
    let tenant: String? = allTenants().filter { $0.value.allowedClusters.contains(name) }.map(\.key).min()
    let namespace: NamespaceName? = allNamespaces().filter {
      $0.value.replicationClusters.contains(name) || $0.value.allowedClusters.contains(name)
    }.map(\.key).min()
    if let user = tenant.map({ "tenant \($0)" }) ?? namespace.map({ "namespace \($0)" }) {
      throw PolicyError(
        code: .clusterInUse,
        "Cluster \(name) cannot be a witness, because \(user) lists it; run `meridian leave` first, or rename the witness"
      )
    }
    try await update(.witness(name), WitnessRecord.self) { _ in WitnessRecord() }
  }

  /// Throws if a list of places for messages or policies contains a witness.
  package func requireNoWitness(among clusters: some Sequence<String>) throws(PolicyError) {
    guard let witness = clusters.filter(isWitness).min() else { return }
    throw PolicyError(
      .preconditionFailed,
      "Cluster \(witness) is a witness, which stores no messages or policies; list only regions. To let it vote, run "
        + "`meridian failover auto enable --witness \(witness)`")
  }

  func requireNoWitness(in relay: RelayTopology?) throws(PolicyError) {
    if let relay { try requireNoWitness(among: witnesses().filter(relay.contains)) }
  }

  func requireRegion() throws(PolicyError) {
    if let witnessRefusal { throw PolicyError(.preconditionFailed, witnessRefusal) }
  }

  func forgetWitness(_ name: String) async throws {
    guard name != localCluster, isWitness(name) else { return }
    try await update(.witness(name), WitnessRecord.self) { _ in nil }
  }
}
