import Catalog
import EventLoops
import Failover
import MeshHealth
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
    mesh = try await FailoverMesh(regions.set, timeout: .seconds(10))
  }

  func prepare(_ plan: inout ActionPlan, _ move: ConsoleAction.Failover) async throws {
    do { _ = try mesh.region(move.to) } catch {
      plan.add(.blocker, [await regions.absence(of: move.to, reason: "\(error)")])
      let known: FailoverSourceView = try await FailoverSourceView(
        namespace, from: mesh.region(regions.localName), to: move.to, isForced: move.isForced)
      plan.steps = FailoverPlan.steps(from: known.home, to: move.to)
      plan.add(.info, ["Now: \(known.home.statusText)"])
      return describe([known.risk], known.findings, move, in: &plan)
    }
    var operation: FailoverOperation = FailoverOperation(namespace, to: move.to, in: mesh)
    (operation.isForced, operation.holds, operation.ignoresProblems) = (move.isForced, move.holds, move.ignoresProblems)
    let failover: FailoverPlan = try await operation.plan()
    let lost: Set<String> = await check(failover.unreachable, &plan)
    // Otherwise the refusal would recommend --force for a region that is running.
    if plan.whyNot == nil, let refusal = failover.refusal { plan.add(.blocker, [refusal]) }
    if move.holds, let refusal = failover.holdRefusal { plan.add(.blocker, [refusal]) }
    plan.steps = failover.steps
    plan.add(.info, ["Now: \(failover.home.statusText)"])
    describe(failover.atRisk, failover.findings.filter { $0.code != .otherSurvivor || !lost.isEmpty }, move, in: &plan)
    plan.add(.info, failover.clientLines + failover.messageIDs.planLines)
    for list in failover.checkLines { plan.add(.info, list) }
    if move.isForced { operation.beforeActivation = { try await requireUsableOrLost(failover.atRisk.map(\.region)) } }
    plan.perform { [operation] progress in
      let result: FailoverResult = try await operation.run(failover) { progress($0.lines) }
      return await result.awaitingClients(until: .now() + .seconds(FailoverResult.clientWaitSeconds)).lines
    }
  }

  func prepareCancel(_ plan: inout ActionPlan) async throws {
    let change: HomeOperation.Plan = try await prepare(.cancel, &plan)
    if change.survey.home.transition == nil { plan.add(.blocker, ["No failover of \(namespace) is in progress."]) }
    // Otherwise the finding would recommend a forced failover although the target is running.
    if plan.whyNot == nil { plan.add(.blocker, change.findings.map(\.text)) }
  }

  func prepareRelease(_ plan: inout ActionPlan) async throws {
    let change: HomeOperation.Plan = try await prepare(.release, &plan)
    plan.add(.info, ["Clients stay in the region that they are connected to."])
    if change.survey.home.series != nil { plan.add(.warning, ["Message IDs will change, and stop being shared."]) }
    plan.add(.blocker, change.findings.map(\.text))
  }

  private func prepare(_ change: HomeOperation.Change, _ plan: inout ActionPlan) async throws -> HomeOperation.Plan {
    let operation: HomeOperation = HomeOperation(change, of: namespace, in: mesh)
    let planned: HomeOperation.Plan = try await operation.plan()
    _ = await check(planned.survey.unreachable, &plan)
    plan.steps = planned.steps
    plan.add(.info, ["Now: \(planned.survey.home.statusText)"])
    plan.perform { _ in try await operation.run(planned) { _ in }.lines }
    return planned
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
      throw MeshError("region \(name) may be running, but this broker failed to use its admin API")
    }
  }

  private func describe(
    _ risks: [FailoverRisk], _ findings: [Finding], _ move: ConsoleAction.Failover, in plan: inout ActionPlan
  ) {
    for risk in risks { plan.add(move.isForced ? .warning : .info, risk.lines("At risk in")) }
    for finding in findings {
      guard finding.code != .messageIDs || finding.severity > .notice else {
        plan.add(.info, finding.lines)
        continue
      }
      plan.add(finding.severity == .critical && !move.ignoresProblems ? .blocker : .warning, finding.lines(after: ""))
    }
  }
}
