import Catalog

/// The writes that lead from one deny list to another. Regions are added early and removed late, so that a rule which
/// moves to another list, or is removed together with its destination, lets no message through in between.
struct DenyListChange {
  struct Write {
    let isLifting: Bool
    let old: [String]
    let new: [String]

    /// A new rule does not wait for the backlog, because those messages must not enter the region either.
    func warn(about namespace: NamespaceName, in region: RegionSnapshot, _ plan: inout ApplyPlan) {
      for target in region.receivers(of: namespace).intersection(new).sorted() {
        plan.report(
          .warning, "a new residency rule keeps \(namespace) out of \(target), including its replication backlog")
      }
    }
  }

  private(set) var writes: [Write] = []

  /// - Parameter given: the names in the file.
  init(from present: [String], to given: [String], in mesh: MeshDiff) {
    let old: [String] = present.distinctNames
    let new: [String] = mesh.names.denying(given.filter { mesh.names.areResolved([$0]) })
    let both: [String] = (old + new).distinctNames
    if both != old { writes.append(Write(isLifting: false, old: old, new: both)) }
    // Any name in the old list could be the cluster name of a member that did not answer.
    let isCertain: Bool = given.allSatisfy { mesh.spec.clusterNames[$0].map { mesh.regions[$0] != nil } ?? true }
    if new != both, isCertain { writes.append(Write(isLifting: true, old: both, new: new)) }
  }
}
