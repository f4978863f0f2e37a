import Catalog
import Ledgers

extension Broker {
  /// How many bytes of a namespace's messages fit before a bookie becomes read-only; nil if the bookies do not say.
  ///
  /// Ledgers spread evenly, so the fullest disk decides. Bookies on one host with the same size probably share it.
  package func freeBytes(for namespace: NamespaceName) -> Int64? {
    let persistence: PersistencePolicies =
      policies.cachedPolicies(for: namespace)?.persistence ?? configuration.defaults.persistence
    var disks: [String: Int64] = [:]
    for bookie in bookies where !bookie.isReadOnly {
      guard let free = bookie.freeDiskBytes, let total = bookie.totalDiskBytes else { continue }
      // One hundredth stays for the other namespaces.
      let reserved: Double = Double(total) * (1.01 - min(1, max(0.1, bookie.diskUsageLimit ?? 0.95)))
      let key: String = "\(bookie.host) \(total)"
      disks[key] = min(disks[key] ?? .max, max(0, free &- Int64(reserved)))
    }
    return disks.values.min().map { $0 / Int64(max(1, persistence.bookkeeperWriteQuorum)) &* Int64(disks.count) }
  }
}
