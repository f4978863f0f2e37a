import Admin
import Catalog
import ClientCommands
import Failover
import MeshOperations

/// `meridian failover run`, `cancel` and `release` in the console.
///
/// The commands treat every region that they cannot use as unreachable. A broker usually has no credentials for other
/// regions, so the console continues without a region only if nothing shows that the region is running.
struct FailoverAction: Sendable {
  private let namespace: NamespaceName
  private let regions: ActionRegions
  private let mesh: FailoverMesh

  init(_ namespace: NamespaceName, _ regions: ActionRegions) async throws {
    (self.namespace, self.regions) = (namespace, regions)
    mesh = try await FailoverMesh([regions.local], timeout: ActionPlanner.timeout) { name, _ in regions.endpoint(name) }
  }

  func prepare(_ plan: inout ActionPlan, _ move: ConsoleAction.Failover) async throws {
    let target: FailoverRegion
    do { target = try mesh.region(move.to) } catch {
      plan.add(.blocker, [await regions.absence(of: move.to, reason: "\(error)")])
      let known: FailoverSourceView = try await FailoverSourceView(
        namespace, from: mesh.region(regions.localName), to: move.to, isForced: move.isForced)
      plan.steps = Self.steps(from: known.home, to: move.to)
      plan.add(.info, ["Now: \(known.home.summary)"])
      return describe([known.risk], known.findings, move, in: &plan)
    }
    let failover: FailoverPlan = try await FailoverPlan(
      namespace, to: target, in: mesh, isForced: move.isForced, serviceURLs: [])
    let lost: Set<String> = await check(failover.unreachable, &plan)
    // Otherwise the refusal would recommend --force for a region that is running.
    if plan.whyNot == nil, let refusal = failover.refusal { plan.add(.blocker, [refusal]) }
    if move.holds, let refusal = failover.holdRefusal { plan.add(.blocker, [refusal]) }
    plan.steps = Self.steps(from: failover.home, to: move.to)
    plan.add(.info, ["Now: \(failover.home.summary)"])
    describe(failover.atRisk, failover.findings.filter { $0.code != .otherSurvivor || !lost.isEmpty }, move, in: &plan)
    plan.add(.info, failover.clientLines)
    plan.perform { progress in
      var run: FailoverRun = FailoverRun(
        stepTimeout: .seconds(30), mesh: mesh, isForced: move.isForced, holds: move.holds,
        ignoresProblems: move.ignoresProblems, say: progress)
      if move.isForced { run.beforeActivation = { try await requireUsableOrLost(failover.atRisk.map(\.region)) } }
      return try await run.carryOut(failover).lines
    }
  }

  func prepareCancel(_ plan: inout ActionPlan) async throws {
    let survey: FailoverSurvey = try await prepareChange(&plan) { try await $0.cancel() }
    plan.steps = ["Cancel the failover in progress", "Serve clients in the regions that were active before"]
    guard let target = survey.home.transition?.to else {
      return plan.add(.blocker, ["No failover of \(namespace) is in progress."])
    }
    if plan.whyNot == nil, survey.states[target] == nil {
      plan.add(.blocker, ["The target \(target) must be reachable. Force a failover to a surviving region instead."])
    }
  }

  func prepareRelease(_ plan: inout ActionPlan) async throws {
    let survey: FailoverSurvey = try await prepareChange(&plan) { try await $0.release() }
    plan.steps = ["Accept producers and consumers in every region"]
    plan.add(.info, ["Clients stay in the region that they are connected to."])
    do { try survey.requireNoHold() } catch { plan.add(.blocker, [FailoverPlan.explain(error, namespace)]) }
  }

  private func prepareChange(
    _ plan: inout ActionPlan,
    _ change: @escaping @Sendable (FailoverCoordinator) async throws -> FailoverCoordinator.Outcome
  ) async throws -> FailoverSurvey {
    let survey: FailoverSurvey = try await mesh.survey(of: namespace)
    _ = await check(survey.unreachable, &plan)
    plan.add(.info, ["Now: \(survey.home.summary)"])
    plan.perform { _ in FailoverResult(namespace, try await change(mesh.coordinator(of: namespace))).lines }
    return survey
  }

  /// Returns the regions that are lost, and adds a blocker for each of the others.
  private func check(_ unreachable: [String: String], _ plan: inout ActionPlan) async -> Set<String> {
    var lost: Set<String> = []
    for (name, reason) in unreachable.sorted(by: { $0.key < $1.key }) {
      if let obstacle = await regions.obstacle(in: name, reason: reason) {
        plan.add(.blocker, [obstacle])
      } else {
        lost.insert(name)
        plan.add(
          .warning,
          [
            "Region \(name) does not answer and sends no lag reports. If it is only cut off, it still serves its clients."
          ]
        )
      }
    }
    return lost
  }

  /// A region can return, or begin to refuse calls, after the plan was made.
  private func requireUsableOrLost(_ names: [String]) async throws {
    for name in names where await !regions.isUsable(name) {
      guard await regions.obstacle(in: name) != nil else { continue }
      throw CommandFailure("region \(name) may be running, but this broker failed to use its admin API")
    }
  }

  private func describe(
    _ risks: [FailoverRisk], _ findings: [FailoverFinding], _ move: ConsoleAction.Failover, in plan: inout ActionPlan
  ) {
    for risk in risks { plan.add(move.isForced ? .warning : .info, risk.lines("At risk in")) }
    for finding in findings {
      plan.add(finding.severity == .problem && !move.ignoresProblems ? .blocker : .warning, finding.lines(after: ""))
    }
  }

  private static func steps(from home: NamespaceHome, to target: String) -> [String] {
    FailoverRun.events(from: home, to: target).map { event in
      let text: String = FailoverRun.action(of: event, to: target)
      return text.prefix(1).uppercased() + text.dropFirst()
    }
  }
}
