import Catalog

/// A declared namespace, beside the regions that answered.
struct NamespaceView {
  let wanted: MeshSpec.Namespace
  let mesh: MeshDiff

  var name: NamespaceName { wanted.name }

  /// The declared regions that answered.
  var copies: [(copy: MeshSpec.Copy, region: RegionSnapshot)] {
    wanted.copies.compactMap { copy in mesh.regions[copy.region].map { (copy, $0) } }
  }

  /// What ties regions to each other waits until all of them answer.
  var isComplete: Bool { copies.count == wanted.copies.count }

  /// Every region of the file that has the namespace, whether it should or not.
  var holders: [RegionSnapshot] {
    mesh.spec.members.compactMap { mesh.regions[$0.name] }.filter { $0.namespaces[name] != nil }
  }

  /// The newest failover state that a declared region has.
  var home: NamespaceHome? { copies.compactMap { $0.region.namespaces[name]?.home }.max() }

  /// Whether a region lists a destination that the file does not give it.
  var dropsDestinations: Bool {
    holders.contains { !Set($0.destinations(of: name)).isSubset(of: wanted.copy(in: $0.name)?.destinations ?? []) }
  }

  /// A step that changes the regions or the voters would disturb a failover that has begun.
  func requireNoFailover(_ plan: inout ApplyPlan) {
    guard home?.transition != nil else { return }
    plan.report(.critical, "a failover of \(name) is in progress", remedy: "See `meridian failover status \(name)`.")
  }

  func warnOfFirstActivation(in first: String, _ plan: inout ApplyPlan) {
    guard home?.region == nil, !holders.isEmpty else { return }
    plan.report(
      .warning, "\(name) has no active region yet, so all of its clients will move to \(first)",
      remedy: "To choose another, first run: meridian failover run \(name) --to REGION")
  }

  func missingDestinations(_ copy: MeshSpec.Copy, in region: RegionSnapshot) -> [String] {
    isComplete ? copy.destinations.filter { !region.destinations(of: name).contains($0) } : []
  }

  func extraDestinations(_ copy: MeshSpec.Copy, in region: RegionSnapshot) -> [String] {
    region.destinations(of: name).filter { !copy.destinations.contains($0) }
  }
}
