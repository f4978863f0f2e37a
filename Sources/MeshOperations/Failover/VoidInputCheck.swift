import Catalog
import EventLoops
import Failover
import MeshHealth

/// Finds the messages that a standby has acknowledged, and that the active region must process again because a forced failover
/// voided their transaction. It asks the standby, because the active region knows only of the reports that have reached it.
enum VoidInputCheck {
  private typealias Copy = (name: String, staleSeconds: Double?, problem: String?)

  static let subject: String = "the inputs of void transactions"
  /// Part of the problem that a subscription's copy reports while it withholds acknowledgements.
  private static let withholding: String = "keeps acknowledged messages"
  /// The time for a region that has just started to send its reports.
  private static let patience: TimeAmount = .seconds(5)

  static func check(_ plan: FailoverInspection) async throws -> [PlanCheck] {
    guard !plan.isForced, let active = plan.survey.home.region, let state = plan.survey.states[plan.target.name],
      VoidOutput.isPossible(in: state, plan.survey.home)
    else { return [] }
    do {
      return [.checked(subject, try await problems(of: plan.namespace, in: plan.target, active: active))]
    } catch {
      let failure: Finding = plan.finding(
        .voidTransactions, .critical, "failed to check \(subject)", items: ["\(error)"], remedy: "Repeat the command.")
      return [.unchecked(subject, because: "the check failed", [failure])]
    }
  }

  static func problems(of namespace: NamespaceName, in standby: FailoverRegion, active: String) async throws
    -> [Finding]
  {
    let begun: NIODeadline = .now()
    while true {
      let copies: [Copy] = try await reports(of: namespace, in: standby, active: active)
      // Changes since the check began need not be confirmed: a standby has no consumers.
      let seconds: Double = Double((.now() - begun).nanoseconds) / 1e9
      let withheld: [String] = copies.filter { $0.problem?.contains(withholding) == true }.map(\.name)
      let silent: [Copy] = copies.filter { $0.staleSeconds ?? .infinity > seconds && !withheld.contains($0.name) }
      guard silent.isEmpty || .now() >= begun + patience else {
        try await pause(for: TimeAmount.milliseconds(250))
        continue
      }
      let subject: Finding.Subject = Finding.Subject(to: standby.name, namespace: "\(namespace)")
      return [
        Finding(
          .voidTransactions, .critical, of: subject,
          "a void transaction may have consumed messages in \(standby.name) that these subscriptions still need in \(active)",
          items: withheld,
          remedy: "Let their consumers in \(active) process those messages first. If only \(standby.name) has had the "
            + "transaction, you can instead run \(RepairCommand.replacing([], in: standby.name))."),
        Finding(
          .voidTransactions, .critical, of: subject,
          "a void transaction may have consumed messages in \(standby.name), which has not reported these subscriptions "
            + "to \(active)",
          items: silent.map { $0.name + ($0.problem.map { " (\($0))" } ?? "") },
          remedy: "Repair or resume the replication from \(standby.name) to \(active), and repeat the command. "
            + "`meridian lag --subs` shows its state."),
      ].filter { !$0.items.isEmpty }
    }
  }

  private static func reports(of namespace: NamespaceName, in standby: FailoverRegion, active: String) async throws
    -> [Copy]
  {
    let facts: FailoverFacts = try await standby.checkedFacts(of: namespace, to: active, patience: .seconds(10)) { _ in
    }
    guard facts.uncheckedTopics == nil, facts.problems.isEmpty else {
      throw FailoverError(.timedOut, "\(standby.name): \(facts.problems.first ?? "some topics have not been checked")")
    }
    return facts.topics.filter(\.isReplicated).flatMap { topic in
      topic.subscriptions.filter(\.isReplicated).map {
        ("\($0.name) of \(topic.name)", $0.copy?.staleSeconds, $0.copy?.problem)
      }
    }
  }
}
