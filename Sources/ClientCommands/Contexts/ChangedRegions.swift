import AdminClient
import Glibc
import MeshOperations

/// Tells the operator which regions a command is about to change. The addresses distinguish meshes with the same names.
enum ChangedRegions {
  static func announce(_ regions: [RegionClient]) { announce(regions.map { ($0.name, $0.endpoint.adminURL) }) }

  static func announce(_ regions: [(name: String, url: String)]) {
    guard !regions.isEmpty else { return }
    fflush(nil)
    Output.note(
      "Regions to change: \(Set(regions.map { "\($0.name) (\($0.url))" }).sorted().joined(separator: ", "))\n")
  }
}
