/// The regions that each origin keeps a namespace's messages out of (R3).
///
/// Enforced rules are not copied between regions, so those of an absent region are known only from its last report.
package struct OriginRules: Sendable {
  /// By origin. It has no entry for a region whose reports do not describe the namespace.
  package private(set) var denied: [String: Set<String>] = [:]
  /// The incarnation that has stated each entry of ``denied``.
  package private(set) var incarnations: [String: UInt64] = [:]

  /// - Parameter reports: the answers of the regions that are present.
  package init(of namespace: String, in reports: [MeshReports]) {
    let present: [RegionStatus] = reports.map(\.local)
    let names: Set<String> = Set(present.map(\.region))
    let absent: [RegionStatus] = reports.flatMap(\.others).map(\.status).filter { !names.contains($0.region) }
    for status in present + absent {
      guard let state = status.state(of: namespace), state.exists else { continue }
      denied[status.region, default: []].formUnion(state.excluded)
      incarnations[status.region] = status.origin.incarnation
    }
  }

  /// A lost origin that keeps its messages out of `target`, if a forced failover could collect them from another region.
  /// - Parameter survivors: the regions that answer.
  package func origin(forbidding target: String, among lost: Set<String>, survivors: Set<String>) -> String? {
    survivors.isSubset(of: [target]) ? nil : lost.sorted().first { denied[$0]?.contains(target) == true }
  }
}
