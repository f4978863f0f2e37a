/// A link's limit has its own record, because Pulsar's tools and `meridian join` replace the cluster's record.
extension PolicyStore {
  /// The limit of the link to a cluster; throws `notFound` if there is no such cluster.
  package func bandwidthLimit(to remote: String) async throws -> BandwidthLimit? {
    _ = try await cluster(remote)
    return try await read(.linkBandwidth(remote), BandwidthLimit.self)
  }

  /// Sets the limit of the link to a cluster; nil removes it.
  package func setBandwidthLimit(_ limit: BandwidthLimit?, to remote: String) async throws {
    try limit?.check()
    guard remote != localCluster else {
      throw PolicyError(.preconditionFailed, "\(remote) is the local region: specify the destination of the link")
    }
    _ = try await cluster(remote)
    try await update(.linkBandwidth(remote), BandwidthLimit.self) { _ in limit }
  }
}
