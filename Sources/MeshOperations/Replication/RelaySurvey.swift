import Catalog
import MeshHealth

/// Derives the relay topology of a namespace from the pairs of regions that are joined.
struct RelaySurvey: Sendable {
  struct Region: Sendable {
    var name: String
    /// False for Apache Pulsar, and while a broker runs an earlier release.
    var canRelay: Bool = true
    /// The regions whose broker address it has.
    var joined: Set<String>
    /// The topology that it stores now.
    var present: RelayTopology?
  }

  let namespace: NamespaceName
  let regions: [Region]

  func topology() throws(MeshError) -> RelayTopology {
    let all: RelayTopology = RelayTopology(regions: regions.map(\.name)) { one, other in
      regions.contains { $0.name == one && $0.joined.contains(other) }
    }
    let present: [RelayTopology] = regions.compactMap(\.present)
    if let missing = present.flatMap(\.regionNames).first(where: { !all.contains($0) }) {
      throw MeshError(
        "the relay topology of namespace \(namespace) also includes region \(missing). Add that region to --regions, "
          + "or remove it with `meridian replication disable \(namespace) --regions \(missing)`")
    }
    for region in regions where !region.canRelay {
      guard let other = all.regionNames.first(where: { all.separates(region.name, $0) }) else { continue }
      throw MeshError(
        "region \(region.name) runs an earlier release or Apache Pulsar, so messages cannot be relayed from or to it. "
          + "Upgrade it, or join it with every other region: meridian join \(region.name) \(other)")
    }
    let members: [String] = regions.filter(\.canRelay).map(\.name)
    guard (2...RelayTopology.maximumRegions).contains(members.count) else {
      throw MeshError(
        "relays need 2 to \(RelayTopology.maximumRegions) regions that support them, but --regions has \(members.count). "
          + "Earlier releases and Apache Pulsar do not support relays")
    }
    let topology: RelayTopology = RelayTopology(
      regions: members, maxRetainedBytes: present.compactMap(\.maxRetainedBytes).max(), isLinked: all.isLinked)
    if let (one, other) = topology.disconnectedPair {
      throw MeshError(
        "there is no path between \(one) and \(other); nothing was changed. Relays use only the pairs of regions that are "
          + "joined (\(topology.linkList.isEmpty ? "none" : topology.linkList)). "
          + "Join more pairs first, for example: meridian join \(one) \(other)")
    }
    return topology
  }
}

extension RelaySurvey {
  /// Nil if relays are neither requested nor in use in any of the regions.
  init?(of namespace: NamespaceName, in admins: [RegionClient], isRequested: Bool) async throws {
    var present: [String: RelayTopology] = [:]
    for admin in admins {
      let policies: NamespacePolicies? = try await admin.find(AdminPath.namespace(namespace))
      present[admin.name] = policies?.relay
    }
    guard isRequested || !present.isEmpty else { return nil }
    var regions: [Region] = []
    for admin in admins {
      // A region reports on its relays only if all of its brokers support them.
      regions.append(
        Region(
          name: admin.name, canRelay: try await admin.ownStatus()?.blockedRelays != nil,
          joined: try await admin.joinedClusters(), present: present[admin.name]))
    }
    self.init(namespace: namespace, regions: regions)
  }
}

extension RegionClient {
  /// The other clusters whose broker address this region has.
  func joinedClusters() async throws -> Set<String> {
    var joined: Set<String> = []
    for other in try await otherClusters() {
      let record: ClusterData? = try await find(AdminPath.pulsar(["clusters", other]))
      if record?.isJoined == true { joined.insert(other) }
    }
    return joined
  }

  /// Nil for Apache Pulsar and the first releases.
  func ownStatus() async throws -> RegionStatus? {
    let reports: MeshReports? = try await find(AdminPath.meridian(["mesh", "reports"]))
    return reports?.local
  }
}
