import Catalog

/// The changes to relay topologies when regions separate or relays are turned off. It refuses to leave a destination without a
/// path.
package struct RelayRemoval: Sendable {
  /// Links that replace a relay. They are added before the relay leaves the replication clusters.
  private(set) var preparations: [RegionChange] = []
  package private(set) var changes: [RegionChange] = []
  private(set) var notes: [String] = []

  /// Plans `meridian replication disable --relay-only`. Reads the regions and changes nothing.
  package init(turningOff namespace: NamespaceName, in admins: [RegionClient]) async throws {
    for admin in admins {
      let region: LeavingRegion = try await LeavingRegion(reading: admin, others: [], only: [namespace])
      guard let topology = region.namespaces[namespace]?.relay else { continue }
      if let other = region.remainingLists(of: namespace).joined().first(where: { topology.separates(region.name, $0) })
      {
        throw MeshError(
          "\(region.name) reaches \(other) only through relays; nothing was changed. First run `meridian join \(region.name) "
            + "\(other)` and `\(Self.enable(namespace, topology))`, or remove a region with --regions")
      }
      changes.append(try RegionChange(region.name, relay: nil, of: namespace))
    }
  }

  init(separating regions: [LeavingRegion]) throws {
    for region in regions {
      for (name, policies) in region.namespaces.sorted(by: { $0.key < $1.key }) {
        guard let topology = policies.relay, topology.contains(region.name) else { continue }
        try shrink(topology, of: name, in: region, among: regions)
      }
    }
  }

  private mutating func shrink(
    _ old: RelayTopology, of name: NamespaceName, in region: LeavingRegion, among regions: [LeavingRegion]
  ) throws {
    guard region.others.contains(where: old.contains) else { return }
    func stays(_ one: String, with other: String) -> Bool {
      !regions.contains { $0.name == one && $0.others.contains(other) }
    }
    // `enable` cannot add a link while a hub is lost, so pairs that were joined for this namespace are added here.
    let widened: RelayTopology = RelayTopology(regions: old.regionNames, maxRetainedBytes: old.maxRetainedBytes) {
      one, other in
      old.isLinked(one, other)
        || stays(one, with: other)
          && regions.contains { $0.name == one && $0.peers[other]?.namespaces.contains(name.description) == true }
    }
    let rest: RelayTopology = RelayTopology(regions: old.regionNames, maxRetainedBytes: old.maxRetainedBytes) {
      widened.isLinked($0, $1) && stays($0, with: $1)
    }.component(of: region.name)
    for list in region.remainingLists(of: name) {
      for other in list
      where old.contains(other) && rest.path(from: region.name, to: other, through: list.contains) == nil {
        throw MeshError(
          "messages of \(name) would have no path from \(region.name) to \(other); nothing was changed. Join them first "
            + "(meridian join \(region.name) \(other) --namespace \(name)), or stop replication between them too")
      }
    }
    if widened != old { preparations.append(try RegionChange(region.name, relay: widened, of: name)) }
    if rest != widened {
      changes.append(try RegionChange(region.name, relay: rest.links.count > 1 ? rest : nil, of: name))
    }
    let unasked: [String] = rest.regionNames.filter { other in !regions.contains { $0.name == other } }
    let note: String =
      "The relay topology of \(name) is not updated in \(unasked.joined(separator: ", ")). To update it, and to replicate "
      + "between all regions over the remaining links, run: \(Self.enable(name, rest))"
    if rest != old, !unasked.isEmpty, !notes.contains(note) { notes.append(note) }
  }

  private static func enable(_ namespace: NamespaceName, _ topology: RelayTopology) -> String {
    "meridian replication enable \(namespace) --regions \(topology.regionNames.joined(separator: ","))"
  }
}

extension LeavingRegion {
  /// The destinations that remain for a namespace, and for each of its topics that has its own list.
  fileprivate func remainingLists(of namespace: NamespaceName) -> [[String]] {
    let topics: [[String]] = (topicPolicies[namespace] ?? []).compactMap {
      $0.local.replicationClusters ?? $0.global.replicationClusters
    }
    return ([namespaces[namespace]?.replicationClusters ?? []] + topics).map { list in
      list.filter { $0 != name && !others.contains($0) }
    }
  }
}
