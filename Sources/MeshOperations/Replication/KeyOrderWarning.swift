import Catalog
import Failover
import MeshHealth

/// A region that is added to several active ones gets their histories side by side, so a key's old value can arrive last.
enum KeyOrderWarning {
  static func finding(adding region: String, to namespace: NamespaceName) -> Finding {
    Finding(
      .operation, .warning,
      "\(region) gets the history of \(namespace) in each origin's order only, so its compacted topics can keep old values "
        + "of keys that several regions have written. When it has caught up, run `meridian verify \(namespace)`, and "
        + "publish the keys that differ again.")
  }

  /// For regions that are about to replicate the namespaces to each other.
  static func findings(joining regions: [RegionClient], in namespaces: [NamespaceName]) async throws -> [Finding] {
    var findings: [Finding] = []
    for namespace in namespaces {
      var added: Set<String> = []
      for region in regions {
        guard let state: FailoverState = try await region.find(AdminPath.failover(namespace)),
          state.home.region == nil, !state.destinations.isEmpty
        else { continue }
        added.formUnion(regions.map(\.name).filter { $0 != region.name && !state.destinations.contains($0) })
      }
      findings += added.sorted().map { finding(adding: $0, to: namespace) }
    }
    return findings
  }
}
