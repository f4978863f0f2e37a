import AdminClient
import Inputs

/// The regions of a local mesh, each with the superuser's token if the mesh has one.
package struct LocalMeshRegions: Sendable {
  /// In the order of the topology file.
  package let regions: [RegionEndpoint]
  /// Whether any process of the mesh is running. The files remain after `mesh down`.
  package let isRunning: Bool
  /// The own admin URLs of the regions that commands reach through an emulated WAN.
  private let directURLs: [String]
  private let witness: RegionEndpoint?

  package init(regions: [RegionEndpoint], isRunning: Bool, directURLs: [String] = [], witness: RegionEndpoint? = nil) {
    (self.regions, self.isRunning, self.directURLs, self.witness) = (regions, isRunning, directURLs, witness)
  }

  /// The region or the witness of this name.
  package func member(named name: String) -> RegionEndpoint? {
    regions.first { $0.name == name } ?? witness.flatMap { $0.name == name ? $0 : nil }
  }

  /// Whether every broker in an admin URL belongs to this mesh.
  package func contains(_ url: String) -> Bool {
    let given: Set<String> = Set(Self.brokers(in: url))
    return !given.isEmpty && given.isSubset(of: (regions.map(\.adminURL) + directURLs).flatMap(Self.brokers))
  }

  private static func brokers(in url: String) -> [String] {
    guard let parsed = try? RegionAddress.admin.parse(url) else { return [] }
    return parsed.endpoints.map {
      let host: String = $0.host.lowercased()
      return "\(parsed.scheme)://\(HostText(host: host == "localhost" ? "127.0.0.1" : host, port: $0.port))"
    }
  }
}
