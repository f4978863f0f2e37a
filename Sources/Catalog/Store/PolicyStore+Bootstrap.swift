extension PolicyStore {
  /// What a fresh region needs: the record of its own cluster (its addresses are brought up to date on every start), the
  /// tenant `public` with the namespace `public/default`, and whatever other namespaces it is to have. What exists is left as it
  /// is.
  public func bootstrap(cluster: ClusterData, namespaces: [NamespaceName] = []) async throws {
    try await recordOwn(cluster)
    for namespace in [NamespaceName.publicDefault] + namespaces {
      try await update(.tenant(namespace.tenant), TenantInfo.self) { present in
        present ?? TenantInfo(allowedClusters: [localCluster])
      }
      guard try await read(.namespace(namespace), NamespacePolicies.self) == nil else { continue }
      do {
        try await createNamespace(namespace)
      } catch let error as PolicyError where error.kind == .conflict {
        // Another broker of the region was faster.
      }
    }
  }

  func recordOwn(_ cluster: ClusterData) async throws {
    try cluster.validate()
    try await update(.cluster(localCluster), ClusterData.self) { present in
      guard var data = present else { return cluster }
      data.serviceUrl = cluster.serviceUrl
      data.serviceUrlTls = cluster.serviceUrlTls
      data.brokerServiceUrl = cluster.brokerServiceUrl
      data.brokerServiceUrlTls = cluster.brokerServiceUrlTls
      return data
    }
  }
}
