import AdminClient
import Catalog
import EventLoops
import Failover
import MeshHealth
import Statistics

/// Finds the transactions that the target of a failover shows, although they are void in the active region.
enum VoidOutputCheck {
  /// Whether a lost region has committed a transaction that the failover cut.
  private enum CutCommits { case absent, present, unknown }

  static let subject: String = "void transactions"
  private static let mostLookups: Int = 500
  /// Less than the day for which a coordinator keeps an outcome.
  private static let outcomesKeptMs: Int64 = 20 * 3_600_000

  static func check(_ plan: FailoverInspection) async throws -> [PlanCheck] {
    // Within the inspection's own limit, whose failure is only a warning.
    let deadline: NIODeadline = .now() + .seconds(plan.isForced ? 3 : 50)
    let (home, target): (NamespaceHome, String) = (plan.survey.home, plan.target.name)
    guard let name = home.region, let state = plan.survey.states[target], VoidOutput.isPossible(in: state, home) else {
      return []
    }
    guard let active: RegionClient = plan.sources.first(where: { $0.name == name })?.client else {
      return [unchecked(because: "\(name) did not answer", plan)]
    }
    for region in [active, plan.target.client] {
      guard try await region.refillState(of: plan.namespace, to: region.name).followsVerdicts == true else {
        return [unchecked(because: "\(region.name) runs an earlier release", plan)]
      }
    }
    let parts: [FailoverFacts.Transaction] = plan.facts[name]?.topics.flatMap { $0.transactions ?? [] } ?? []
    let open: Set<String> = Set(parts.filter { $0.kind == .leftOver }.map(\.id))
    let commits: CutCommits = (try? await cutCommits(plan, active: active, open: open)) ?? .unknown
    guard commits != .absent else { return [.checked(subject)] }

    var readiness: Readiness = Readiness(plan.namespace, to: target)
    do {
      readiness.voidOutput = try await withTimeout(max(.zero, deadline - .now()), on: plan.group.any()) {
        try await VoidOutput(of: plan.namespace, in: (target, plan.target.client), active: (name, active), open: open)
      }
    } catch {
      let failure: Finding = plan.finding(
        .voidTransactions, commits == .present ? .critical : .warning,
        "failed to check whether \(target) shows transactions that a forced failover voided in \(name)",
        items: ["\(error)"],
        remedy: verifyRemedy(plan.namespace, target) + (commits == .present ? " Then add --ignore-problems." : ""))
      return [.unchecked(subject, because: "the check failed", [failure])]
    }
    guard readiness.voidOutput?.unknown.isEmpty == false else { return [.checked(subject, readiness.findings)] }
    return [.unchecked(subject, because: "\(name) no longer has some verdicts", readiness.findings)]
  }

  /// Spares an ordinary failback the reading of its history. If only the target was lost, the active region has listed a
  /// void transaction, or has had none of its messages.
  private static func cutCommits(_ plan: FailoverInspection, active: RegionClient, open: Set<String>) async throws
    -> CutCommits
  {
    let (home, target): (NamespaceHome, RegionClient) = (plan.survey.home, plan.target.client)
    guard home.previous == target.name, home.takeover?.regions == [target.name] else { return .unknown }
    var request: DivergenceRequest = DivergenceRequest(epoch: home.epoch, topics: [])
    request.wantsVerdicts = true
    let scan: DivergenceScan = DivergenceScan(
      plan.namespace, epoch: home.epoch, active: active, lost: target, lister: target)
    guard let verdicts = try await active.answer(request, in: plan.namespace)?.verdicts,
      let topics = try await scan.run()
    else { return .unknown }
    let late: [TopicDivergence.Transaction] = topics.flatMap { $0.transactions ?? [] }
    guard !late.contains(where: { $0.state == .committed }) else { return .present }
    let ids: [String] = open.union(verdicts.void.keys).union(late.filter { $0.state == .unknown }.map(\.id)).sorted()
    guard ids.count <= mostLookups else { return .unknown }
    let states: [String?] = try await ids.concurrentMap(atOnce: 16) { id -> String? in
      let summary: TransactionSummary? = try await target.find(AdminPath.meridian(["transactions", id]))
      return summary?.state
    }
    guard !states.contains("committed") else { return .present }
    // The list of verdicts can be incomplete, and a compacted view outlasts the trimmed log.
    guard verdicts.isPartial != true, WallClock.nowMs() - home.sinceMs < outcomesKeptMs,
      !topics.contains(where: \.isTrimmed)
    else { return .unknown }
    return states.allSatisfy { $0 == "void" || $0 == "aborted" } ? .absent : .unknown
  }

  private static func missedFailover(_ region: String) -> String {
    "\(region) missed a forced failover, so it can deliver the output of any transaction that the failover voided"
  }

  private static func unchecked(because reason: String, _ plan: FailoverInspection) -> PlanCheck {
    let target: String = plan.target.name
    let warning: Finding = plan.finding(
      .voidTransactions, .warning, missedFailover(target),
      remedy: plan.isForced
        ? "Unless you have repaired it since, consumers can get that output twice."
        : verifyRemedy(plan.namespace, target))
    return .unchecked(
      subject, because: reason, plan.survey.home.takeover?.regions.contains(target) == true ? [warning] : [])
  }

  private static func verifyRemedy(_ namespace: NamespaceName, _ region: String) -> String {
    "Run `meridian verify \(namespace)`. For each topic with void messages, run "
      + "\(RepairCommand.replacing([], in: region))."
  }
}
