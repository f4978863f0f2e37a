import Catalog

extension BackupPolicy {
  /// Why the namespace's messages must not enter the store; nil if they may.
  func residencyRefusal(_ policies: NamespacePolicies, limits: RegionLimits, local: String) -> String? {
    var probe: NamespacePolicies = policies
    probe.replicationClusters = [location ?? local]
    let plan = ReplicationPlan(namespace: probe, limits: limits, local: local)
    guard let location else {
      guard !plan.residencyDenied.isEmpty || !policies.allowedClusters.isEmpty else { return nil }
      return
        "the namespace has residency rules; specify the store's region with `meridian backup enable --location REGION`"
    }
    if plan.residencyDenied.contains(location) { return "a residency rule denies \(location), where the store is" }
    guard plan.withheld[location] != nil else { return nil }
    return "the store is in \(location), which is not among the allowed clusters of the namespace or its tenant"
  }
}
