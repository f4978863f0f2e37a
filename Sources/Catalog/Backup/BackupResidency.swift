extension BackupPolicy {
  /// Why the namespace's messages must not enter the store; nil if they may.
  package func residencyRefusal(_ policies: NamespacePolicies, limits: RegionLimits, local: String) -> String? {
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

extension NamespacePolicies {
  /// Throws if these rules stop a backup that the earlier ones permit.
  package func requireBackupContinues(after old: NamespacePolicies, in region: String) throws(PolicyError) {
    guard let backup = self.backup, backup.residencyRefusal(old, limits: .unlimited, local: region) == nil,
      let reason = backup.residencyRefusal(self, limits: .unlimited, local: region)
    else { return }
    throw PolicyError(
      .forbidden, "Only a superuser in \(region) may make this change, because it stops the backup there: \(reason)")
  }
}
