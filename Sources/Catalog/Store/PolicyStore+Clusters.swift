import Inputs

extension PolicyStore {
  /// The record of a cluster; throws `notFound`.
  public func cluster(_ name: String) async throws -> ClusterData {
    guard let data = try await read(.cluster(name), ClusterData.self) else {
      throw PolicyError(code: .clusterNotFound, "Cluster does not exist: \(name)")
    }
    return data
  }

  /// Creates a cluster; throws `conflict` if it exists, `preconditionFailed` for a bad name.
  public func createCluster(_ name: String, _ data: ClusterData) async throws {
    guard NamespaceName.isValidPart(name) else {
      throw PolicyError(.preconditionFailed, "Cluster name is not valid: \(name.shown); use letters, digits and -=:._")
    }
    try data.validate()
    try Self.requireNoMigration(data)
    try await update(.cluster(name), ClusterData.self) { present in
      guard present == nil else { throw PolicyError(.conflict, "Cluster already exists: \(name)") }
      return data
    }
    // An interrupted deletion can have left the mark behind.
    try await forgetWitness(name)
  }

  /// Changes a cluster; throws `notFound`.
  @discardableResult
  public func updateCluster(_ name: String, _ change: (inout ClusterData) throws -> Void) async throws -> ClusterData {
    let changed = try await update(.cluster(name), ClusterData.self) { present in
      guard var data = present else { throw PolicyError(code: .clusterNotFound, "Cluster does not exist: \(name)") }
      let wasMigrated = data.migrated == true
      try change(&data)
      try data.validate()
      if !wasMigrated { try Self.requireNoMigration(data) }
      return data
    }
    return changed ?? ClusterData()
  }

  private static func requireNoMigration(_ data: ClusterData) throws(PolicyError) {
    guard data.migrated == true else { return }
    throw PolicyError(.preconditionFailed, "Only the local cluster can be migrated, through its migrate endpoint")
  }

  /// Replaces the peers of a cluster; throws `preconditionFailed` for an unknown peer or itself.
  public func setPeers(of name: String, _ peers: [String]) async throws {
    for peer in peers {
      guard peer != name else { throw PolicyError(.preconditionFailed, "\(name) can't be its own peer") }
      guard cachedCluster(peer) != nil else {
        throw PolicyError(.preconditionFailed, "Peer cluster \(peer) does not exist")
      }
    }
    try await updateCluster(name) { $0.peerClusterNames = unique(peers) }
  }

  /// Deletes a cluster; throws `notFound`, and `preconditionFailed` while a tenant or a namespace names it.
  public func deleteCluster(_ name: String) async throws {
    if let user = allTenants().first(where: { $0.value.allowedClusters.contains(name) })?.key {
      throw PolicyError(
        code: .clusterInUse,
        """
        Cluster not empty: tenant \(user) allows \(name); to remove a region from all tenants and namespaces, \
        run `meridian leave`
        """)
    }
    if let user = allNamespaces().first(where: {
      $0.value.replicationClusters.contains(name) || $0.value.allowedClusters.contains(name)
    })?.key {
      throw PolicyError(code: .clusterInUse, "Cluster not empty: namespace \(user) uses \(name)")
    }
    try await update(.cluster(name), ClusterData.self) { present in
      guard present != nil else { throw PolicyError(code: .clusterNotFound, "Cluster does not exist: \(name)") }
      return nil
    }
    try await update(.linkBandwidth(name), BandwidthLimit.self) { _ in nil }
    try await updateCanaries { $0.forget(name) }
    // A region that is deleted must not remain trusted.
    _ = try await metadata.update(PeerStore.prefix + name) { _ in nil }
    try await SharedIssuerStore(metadata).removeAll(of: name)
    try await removePauses(within: ReplicationPause.Scope(to: name))
    try await forgetWitness(name)
  }

  /// The values once each, in order of first appearance.
  func unique(_ values: [String]) -> [String] {
    var seen: Set<String> = []
    return values.filter { seen.insert($0).inserted }
  }
}
