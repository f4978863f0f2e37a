import Catalog
import Commands
import MeshOperations

/// `meridian failover plan`.
struct FailoverPlanCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "plan", abstract: "Show what a failover would put at risk, and what would stop clients.",
    discussion: """
      Prints the messages that the target does not have yet, in seconds, messages and
      bytes. Checks grants, subscriptions, retention, links and the replication quorum.
      Changes nothing. Exits 1 if `failover run` would refuse to start.

      Example: meridian failover plan acme/orders --to eu
      """)

  @OptionGroup var scope: FailoverScope
  @OptionGroup var target: FailoverTarget
  @OptionGroup var options: FailoverOptions

  func run() async throws {
    let plans: [FailoverPlan] = try await target.operations(scope, in: options.connect()).plans()
    if options.json { try scope.printJSON(plans) } else { print(Array(plans.map(\.lines).joined(separator: [""]))) }
    if plans.contains(where: { $0.refusal != nil || $0.hasProblems }) { throw ExitCode(1) }
  }
}
