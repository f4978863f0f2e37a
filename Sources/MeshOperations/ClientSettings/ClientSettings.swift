import Catalog

/// The values that the settings of every ``ClientLanguage`` are made from.
struct ClientSettings: Sendable {
  let namespace: NamespaceName
  let hosts: [RegionHost]
  var activeRegion: String?
  /// This namespace's load balancer.
  var balancer: BalancedNamespace?
  /// Everything that the same HAProxy serves. Empty if there is no balancer, or the list would be incomplete.
  var balanced: [BalancedNamespace] = []
  var trustFile: String?
  /// Nil without authentication.
  var token: ClientSetup.TokenFile?
  var isAutomatic: Bool = false

  var urlOfAllRegions: String { hosts.map(\.service).url }

  /// With a shared address, no client needs a provider.
  var sharedURL: String? { balancer?.isStored == true ? balancer?.service.url : nil }

  var timeouts: ClientTimeouts {
    let row: ClientTimeouts = isAutomatic ? .automatic : .manual
    return sharedURL == nil ? row : row.behindSharedAddress
  }

  /// Nil if Python's client gets a plain URL.
  var pythonWatch: PythonRegionWatch? {
    isAutomatic && sharedURL == nil ? PythonRegionWatch(of: activeHostsFirst, path: probePath) : nil
  }

  /// Answers 200 in the active region.
  var probePath: String { AdminPath.failover(namespace, "active") }

  var activeHostsFirst: [RegionHost] { hosts.startingWith(region: activeRegion) }
}
