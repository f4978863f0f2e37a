import Catalog
import Failover

/// Tells a region that joins a namespace which region is active. It would otherwise serve clients until the others list it
/// and it has asked them again.
struct StandbyStart {
  private let namespace: NamespaceName
  private let home: NamespaceHome

  /// Nil if no region is active.
  /// - Parameter homes: the records of the regions that the joining one is going to ask.
  init?(of namespace: NamespaceName, among homes: [NamespaceHome]) {
    // A separated region becomes a standby again when it rejoins.
    guard let home = homes.filter({ $0.isSeparation != true }).max(), home.region != nil else { return nil }
    (self.namespace, self.home) = (namespace, home)
  }

  /// Nil if the region has a record, or would reject this one because of a residency rule.
  func change(in region: String, whichHas own: NamespaceHome?, denying denied: [String]) throws -> RegionChange? {
    guard own == nil || own == NamespaceHome(), !home.isActive(region),
      !denied.contains(where: { $0 == home.region || $0 == home.transition?.to })
    else { return nil }
    return try RegionChange(
      region, "failover state of \(namespace): \(home.summary)", "POST", AdminPath.failover(namespace, "decide"),
      FailoverDecision(home, basedOn: home))
  }
}
