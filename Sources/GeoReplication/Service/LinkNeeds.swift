import Catalog

/// What one namespace contributes to the choice of links. While it stays equal, the links need no review.
struct LinkNeeds: Equatable, Sendable {
  let regions: Set<String>
  /// Without what a failover changes. The others also decide which links canaries and unloaded topics need.
  private let policies: NamespacePolicies

  /// Nil if the namespace does not exist.
  init?(of namespace: NamespaceName, in store: PolicyStore, region: String) {
    guard let own = store.cachedPolicies(for: namespace) else { return nil }
    self.init(
      own, region: region, syncPeers: PolicySyncStore(store).peers(of: namespace),
      destinations: store.replicationPlan(in: namespace)?.remoteClusters ?? [])
  }

  init(_ own: NamespacePolicies, region: String, syncPeers: [String], destinations: Set<String>) {
    // Policy changes must travel even if messages flow in the other direction only.
    var named: Set<String> = Set(syncPeers)
    named.formUnion(own.relay?.links[region] ?? [])
    if let order = own.refill {
      named.formUnion(order.region == region ? order.sources : order.sources.contains(region) ? [order.region] : [])
    }
    if own.replicationClusters.contains(region) { named.formUnion(destinations) }
    var rest: NamespacePolicies = own
    rest.home = nil
    rest.epochTrail = nil
    rest.seriesEnrolment = nil
    rest.copyRecord = nil
    (regions, policies) = (named, rest)
  }
}
