import Catalog
import EventLoops
import Failover
import MeshHealth

/// Makes a region that has started empty a full member again: it joins, refills, restores the votes and opens the region.
///
/// Each part reads the regions again, so an interrupted run can be repeated. No namespace moves.
package struct RebuildOperation: MeshOperation {
  package enum Progress: Sendable {
    case setup(SetupProgress)
    case refill(RefillCoordinator.Progress)
  }

  /// As in ``RefillRequest``.
  package var lost: [String] = []
  package var omitted: [String] = []
  package var bytesPerSecond: Int64?
  package var allowsLoss: Bool = false
  /// How long a refill may make no progress, and how long the region may take to become eligible.
  package var stallTimeout: Duration = .seconds(300)

  private let spec: MeshSpec
  private let members: MeshMembers
  private let target: String
  private let policies: RegionalPolicies

  /// - Parameter target: the region's name in the file.
  package init(_ spec: MeshSpec, of target: String, in members: MeshMembers) {
    (self.spec, self.members, self.target) = (spec, members, members.clusterName(of: target))
    policies = RegionalPolicies(spec: spec, region: self.target)
  }

  private var joining: ApplyOperation {
    var operation: ApplyOperation = ApplyOperation(policies.links, in: members)
    operation.purpose = .rebuild
    return operation
  }

  private var absent: (lost: [String], omitted: [String]) {
    (lost.map(members.clusterName), omitted.map(members.clusterName))
  }

  package func plan() async throws -> RebuildPlan {
    let regions: [String] = spec.members.filter { !$0.isWitness }.map(\.name)
    guard regions.contains(target) else {
      let isWitness: Bool = spec.members.contains { $0.name == target }
      throw MeshError(
        isWitness
          ? "\(target) is the witness, which is not rebuilt: start it empty, and run `meridian mesh apply`"
          : "the file has no region \(target): expected one of \(regions.joined(separator: ", "))")
    }
    if let reason = members.failures[target] {
      throw MeshError(lines: [reason, "Start \(target) closed to clients, and give its context the new credentials."])
    }
    let left: [String] = absent.lost + absent.omitted
    for name in regions where !left.contains(name) {
      guard let reason = members.failures[name] else { continue }
      throw MeshError(lines: [
        reason,
        "If \(name) has lost its data, add --lost \(name): the other regions then send its messages too.",
        "If it will return, wait for it, or add --without \(name): \(target) then lacks its messages until it returns.",
      ])
    }
    let survivors: [RegionClient] = members.clients.filter {
      regions.contains($0.name) && $0.name != target && !left.contains($0.name)
    }
    guard !survivors.isEmpty else { throw MeshError("no other region is left to rebuild \(target) from") }
    var plan: RebuildPlan = try await RebuildPlan(
      of: members.client(target), survivors: survivors, spec, absent: absent, links: { try await joining.plan() })
    try await plan.compareSurvivors(with: policies)
    return plan
  }

  /// A namespace that fails does not stop the others, but keeps the region closed.
  package func run(_ plan: RebuildPlan, progress: @escaping @Sendable (Progress) -> Void) async throws {
    try await joining.run(plan.links) { progress(.setup($0)) }
    let regions: RegionSet = members.regionSet(plan.survivors.map(\.name) + [target])
    var errors: [String] = []
    for namespace in plan.namespaces {
      do {
        if let request = namespace.refill {
          try await refill(request, isNew: namespace.isNew, plan.survivors, regions, progress)
        }
        // Voting regions replicate in all directions, whatever an old file says.
        try await apply(
          .afterMessages(narrows: namespace.isNew && !namespace.hasElections), of: namespace.name, [], progress)
        if policies.declared(namespace.name) != nil {
          try await apply(.beforeOpening(isNew: namespace.isNew), of: namespace.name, plan.survivors, progress)
          let copy: RegionSnapshot = try await read(namespace.name, in: members.client(target))
          for line in try policies.differences(of: namespace.name, in: copy) {
            progress(.setup(.note("the file asks for a change that is left to `mesh apply`: \(line)")))
          }
        }
        // Without a vote, even an open region is not elected, and health reports that.
        if namespace.hasElections, !plan.hasNewAuthority {
          try await restoreVote(on: namespace.name, regions, progress)
        }
      } catch {
        errors += ["\(namespace.name) is not finished:"] + ((error as? MeshError)?.lines ?? ["\(error)"])
      }
    }
    var opening: RegionOpening = RegionOpening(target, in: regions)
    opening.ignored = absent.lost + absent.omitted
    let closure: RegionOpening.Plan = try await opening.plan()
    if errors.isEmpty { errors = closure.findings.map(\.text) }
    if plan.hasNewAuthority {
      let example: String = plan.namespaces.first.map { " \($0.name)" } ?? ""
      errors += [
        "Applications do not trust the new CA of \(target).",
        "Give them and HAProxy the trust file that `meridian failover client-config\(example)` writes now.",
      ]
    }
    guard errors.isEmpty else {
      let state: String = closure.isClosed ? "\(target) stays closed to clients. " : ""
      throw MeshError(
        lines: errors + ["\(state)Repeat the command to finish the rebuild. If it stops again, run `meridian doctor`."])
    }
    try await opening.run(closure) { _ in }
    if closure.isClosed { progress(.setup(.applied("\(target): opened to clients"))) }
    // A closed region is never eligible.
    for namespace in plan.namespaces where namespace.hasElections {
      try await voting(on: namespace.name, regions).run.awaitEligibility(of: target)
      progress(.setup(.applied("\(target) can take over \(namespace.name)")))
    }
  }

  private func refill(
    _ request: RefillRequest, isNew: Bool, _ survivors: [RegionClient], _ regions: RegionSet,
    _ progress: @escaping @Sendable (Progress) -> Void
  ) async throws {
    var request: RefillRequest = request
    (request.bytesPerSecond, request.options.allowsLoss) = (bytesPerSecond, allowsLoss)
    if try await members.client(target).regions(of: request.namespace) == nil {
      // The old region may have been lost during a refill of its own.
      _ = try await RefillCancellation(request, of: target, in: regions).run { _ in }
    }
    var operation: RefillOperation = RefillOperation(request, of: target, in: regions)
    operation.stallTimeout = stallTimeout
    let proposal: RefillRequest.Proposal = try await operation.plan()
    for finding in proposal.findings { progress(.setup(.note(finding.text))) }
    try await proposal.setup.apply()
    try await apply(.beforeMessages(isNew: isNew), of: request.namespace, survivors, progress)
    let result: (notes: [String], missing: [String]) = try await operation.restore(proposal) { progress(.refill($0)) }
    for note in result.notes { progress(.setup(.note(note))) }
    guard result.missing.isEmpty else { throw MeshError(lines: result.missing) }
    try await RegionOpening.noteRefilled(request.namespace, in: members.client(target))
    let topics: String = Humanize.counted(proposal.plan.topics.count, "topic")
    progress(.setup(.applied("\(target): refilled and compared \(topics) of \(request.namespace)")))
  }

  private func read(_ name: NamespaceName, in region: RegionClient) async throws -> RegionSnapshot {
    try await RegionSnapshot(reading: region, detailed: nil, evenIfClosed: true, only: name)
  }

  private func apply(
    _ stage: RegionalPolicies.Stage, of name: NamespaceName, _ survivors: [RegionClient], _ progress: (Progress) -> Void
  ) async throws {
    let snapshot: RegionSnapshot = try await read(name, in: members.client(target))
    var others: [RegionSnapshot] = []
    for survivor in survivors where stage.isNew && spec.tenants[name.tenant] != nil {
      others.append(try await read(name, in: survivor))
    }
    let plan: ApplyPlan = try policies.plan(stage, of: name, in: snapshot, survivors: others)
    var run: ApplyRun = ApplyRun(plan, in: members, allowsLoss: false, backlogTimeout: .zero)
    let errors: [String] =
      await run.finish { progress(.setup($0)) } + plan.findings.filter { $0.severity == .critical }.flatMap(\.lines)
    guard errors.isEmpty else { throw MeshError(lines: errors) }
  }

  private func restoreVote(on name: NamespaceName, _ regions: RegionSet, _ progress: (Progress) -> Void) async throws {
    let (run, mesh): (AutoFailoverRun, FailoverMesh) = try await voting(on: name, regions)
    let status: AutoFailoverStatus = await run.voters.status()
    if let own = status.voters[target], own.isVoteLost != true { return }
    guard status.unreachable.isEmpty else {
      let next: String = "If the active region has lost its data too, rebuild that region first."
      throw MeshError(lines: ["both other voters must answer before \(target) gets its vote"] + status.reasons + [next])
    }
    for note in try await mesh.audit(name, in: target) { progress(.setup(.note(note))) }
    try await AutoFailoverRun(voters: run.voters, stepTimeout: min(stallTimeout, .seconds(60))).rejoin(target)
    progress(.setup(.applied("\(target): restored the vote on \(name)")))
  }

  private func voting(on name: NamespaceName, _ regions: RegionSet) async throws -> (
    run: AutoFailoverRun, mesh: FailoverMesh
  ) {
    let timeout: Duration = .seconds(5)
    let mesh: FailoverMesh = try await FailoverMesh(regions, timeout: timeout)
    let survey: FailoverSurvey = try await mesh.survey(of: name, around: target)
    let voters: AutoFailoverVoters = await AutoFailoverVoters(
      of: name, survey, witness: nil, in: mesh, regions, timeout: timeout)
    return (AutoFailoverRun(voters: voters, stepTimeout: stallTimeout), mesh)
  }
}
