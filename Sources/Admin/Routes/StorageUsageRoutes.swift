import AdminAPI
import Broker
import Catalog
import Ledgers
import Statistics

/// The figures from which `meridian namespaces protect` estimates the disk space that it needs.
struct StorageUsageRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    routes.get("/meridian/v1/namespaces/:tenant/:namespace/storage", needs: .operate) {
      try .json(await usage(of: $0.namespace))
    }
  }

  private func usage(of namespace: NamespaceName) async throws -> StorageUsage {
    let own: PersistencePolicies? = try await services.policies.policies(for: namespace).persistence
    var usage: StorageUsage = StorageUsage()
    usage.replicas = own?.bookkeeperWriteQuorum ?? services.configuration.writeQuorum
    for (broker, topics) in await services.statsByBroker() {
      if topics == nil { usage.missingBrokers.append(broker) }
      for (name, stats) in topics ?? [:] where name.namespace == namespace && name.isPersistent {
        usage.bytesPerSecond += stats.msgThroughputIn
        usage.storedBytes &+= stats.storageSize
      }
    }
    // Bookies on one host that report the same size probably share a disk, as those of a standalone region do.
    var disks: Set<String> = []
    let free: [Int64?] = (services.sources.member?.bookies ?? [])
      .filter { disks.insert("\($0.host) \($0.totalDiskBytes ?? 0)").inserted }.map(\.freeDiskBytes)
    if !free.isEmpty, !free.contains(nil) { usage.freeDiskBytes = free.reduce(0) { $0 &+ ($1 ?? 0) } }
    return usage
  }
}
