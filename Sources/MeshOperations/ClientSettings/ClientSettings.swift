import Catalog

/// The values that the settings of every ``ClientLanguage`` are made from.
struct ClientSettings: Sendable {
  let namespace: NamespaceName
  let hosts: [RegionHost]
  var activeRegion: String?
  /// The load balancer in front of all regions.
  var balancer: RegionHost.Endpoint?
  var trustFile: String?
  /// Nil without authentication.
  var token: ClientSetup.TokenFile?
  var timeouts: ClientTimeouts = .manual
  var watch: PythonRegionWatch?

  var urlOfAllRegions: String { hosts.map(\.service).url }

  /// Answers 200 in the active region.
  var probePath: String { AdminPath.failover(namespace, "active") }

  var activeHostsFirst: [RegionHost] {
    hosts.filter { $0.region == activeRegion } + hosts.filter { $0.region != activeRegion }
  }
}
