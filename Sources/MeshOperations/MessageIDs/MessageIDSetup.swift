import Catalog
import Failover
import MeshHealth

/// Puts a choice of message IDs into effect without moving the namespace, for a mesh file or automatic failover.
package struct MessageIDSetup: Sendable {
  let choice: MessageIDChoice
  /// It becomes active if the namespace has no active region.
  let firstRegion: String
  var stepTimeout: Duration = .seconds(60)

  package init(_ choice: MessageIDChoice, firstRegion: String) {
    (self.choice, self.firstRegion) = (choice, firstRegion)
  }

  /// As ``apply(to:in:)``, but a series that has ended is left to the operator, because starting another renumbers.
  package func applyIfChanged(to namespace: NamespaceName, in regions: RegionSet) async throws -> [String] {
    let home: NamespaceHome = try await ElectionSetup.patiently {
      try await FailoverMesh(regions, timeout: .seconds(5)).survey(of: namespace, around: firstRegion).home
    }
    return home.messageIDs == choice ? [] : try await apply(to: namespace, in: regions)
  }

  /// Changes nothing if the plan shows that the regions cannot share IDs. Returns what happened to the IDs.
  func apply(to namespace: NamespaceName, in regions: RegionSet) async throws -> [String] {
    let (operation, plan): (FailoverOperation, FailoverPlan) = try await ElectionSetup.patiently {
      try await prepare(namespace, in: regions)
    }
    guard plan.messageIDs.takesEpoch || plan.home.messageIDs != choice else { return [] }
    guard let report = try await operation.run(plan, progress: { _ in }).messageIDs else { return [] }
    try require(report, of: namespace)
    // The operator does not see this plan, and the first ordinary consumer would end the sharing.
    let notices: [Finding] = plan.findings.filter {
      report.isShared && $0.code == .messageIDs && $0.severity == .notice
    }
    return report.resultLines + notices.map { "\($0.text). \($0.remedy)" }
  }

  private func prepare(_ namespace: NamespaceName, in regions: RegionSet) async throws -> (
    FailoverOperation, FailoverPlan
  ) {
    let mesh: FailoverMesh = try await FailoverMesh(regions, timeout: .seconds(5))
    let active: String? = try await mesh.survey(of: namespace, around: firstRegion).home.region
    guard active != nil || choice == .shared else {
      throw MeshError(
        "\(namespace) needs an active region to change its choice of message IDs: "
          + "run `meridian failover run \(namespace) --to REGION --message-ids local`")
    }
    var operation: FailoverOperation = FailoverOperation(namespace, to: active ?? firstRegion, in: mesh)
    (operation.messageIDs, operation.stepTimeout, operation.acceptsExemptions) = (choice, stepTimeout, true)
    let plan: FailoverPlan = try await operation.plan()
    // A run would cancel or reverse that failover.
    guard plan.home.transition == nil, plan.home.region == active else {
      throw MeshError("a failover of \(namespace) is in progress: see `meridian failover status \(namespace)`")
    }
    if let refusal = plan.refusal { throw MeshError(refusal) }
    guard !plan.hasProblems else {
      throw MeshError(lines: plan.findings.filter { $0.severity == .critical }.flatMap(\.lines))
    }
    try require(plan.messageIDs, of: namespace)
    return (operation, plan)
  }

  private func require(_ report: MessageIDReport, of namespace: NamespaceName) throws(MeshError) {
    guard !report.meetsChoice else { return }
    throw MeshError(lines: ["failed to share the message IDs of \(namespace)\(report.cause)", report.remedy ?? ""])
  }
}
