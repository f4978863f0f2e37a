import Catalog

/// A region's place in the relay topology of a namespace.
package struct RelayPosition: Codable, Sendable, Equatable {
  /// Equal in regions that store the same links.
  package var digest: String
  /// The regions that it has a direct link to.
  package var neighbors: [String]
  /// For each other region, the relays on a shortest path.
  package var paths: [String: [String]] = [:]

  package init(of region: String, in topology: RelayTopology) {
    digest = NamespaceState.digest(of: topology.links.map { ($0.key, $0.value.sorted().joined(separator: ",")) })
    neighbors = topology.links[region] ?? []
    for other in topology.links.keys where other != region && !neighbors.contains(other) {
      paths[other] = topology.path(from: region, to: other) { _ in true }
    }
  }

  /// All other regions of the topology.
  package var others: [String] { neighbors + paths.keys.sorted() }
}

extension RegionStatus {
  /// The most relays between this region and another.
  var longestPath: Int {
    let planned: [[String]] = namespaces.compactMap(\.relay).flatMap(\.paths.values)
    return min((planned + report.links.compactMap(\.via)).map(\.count).max() ?? 0, RelayTopology.maximumRegions)
  }

  /// Whether relays can bring this region's messages to `other`.
  func usesRelays(to other: String) -> Bool { namespaces.contains { $0.relay?.others.contains(other) == true } }
}
