import Inputs

/// Translates the regions that a policy lists. The file may use its own names for them, or their cluster names.
struct RegionNames {
  private let clusterNames: [String: String]
  private let clusters: Set<String>
  /// Members that did not report their cluster name, and that no other region knows by their name in the file.
  private let unresolved: Set<String>

  init(_ spec: MeshSpec, regions: [String: RegionSnapshot]) {
    let clusters: Set<String> = Set(regions.values.flatMap { $0.clusters.keys + [$0.name] })
    (clusterNames, self.clusters) = (spec.clusterNames, clusters)
    unresolved = Set(spec.clusterNames.filter { $0 == $1 && !clusters.contains($1) }.keys)
  }

  func areResolved(_ names: [String]) -> Bool { !names.contains(where: unresolved.contains) }

  /// An ambiguous name denies both regions.
  func denying(_ names: [String]) -> [String] { (allowing(names) + names.filter(clusters.contains)).distinctNames }

  /// An ambiguous name allows only the region of the file.
  func allowing(_ names: [String]) -> [String] { names.map { clusterNames[$0] ?? $0 }.distinctNames }

  /// - Parameter label: the policy that has the list.
  func warnings(for names: [String], in label: String, denies: Bool) -> [String] {
    names.compactMap { name in
      guard let cluster = clusterNames[name] else {
        guard !clusters.contains(name), !clusterNames.values.contains(name) else { return nil }
        return
          "\(label) lists \(name.shown), which is neither a region of the file nor a known cluster; check the spelling"
      }
      guard cluster != name, clusters.contains(name) else { return nil }
      return "\(label) lists \(name), which is the file's name for \(cluster) and also another cluster; "
        + (denies ? "both are denied" : "it is read as \(cluster)")
    }
  }
}
