import Catalog
import Commands
import MeshOperations

/// `meridian failover plan`.
struct FailoverPlanCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "plan", abstract: "Show what a failover would put at risk, and what would stop clients.",
    discussion: """
      Prints the messages that the target does not have yet, in seconds, messages and
      bytes. Checks grants, subscriptions, history, retention, links, the replication
      quorum, and open and void transactions, and connects to the address that clients would
      be sent to. Says whether message IDs will be kept. Lists what it checked and what it
      could not check. Changes nothing.

      Exits 1 if it finds a problem. With --strict, it also exits 1 for any warning;
      with --as, for a warning about the address, the credentials or a failed check.

      Example: meridian failover plan acme/orders --to eu --as shop.token
      """)

  @OptionGroup var scope: FailoverScope
  @OptionGroup var target: FailoverTarget
  @OptionGroup var options: FailoverOptions

  func run() async throws {
    let operations: [FailoverOperation] = try await target.operations(scope, in: options.connect())
    let plans: [FailoverPlan] = try await operations.plans()
    if options.json { try scope.printJSON(plans) } else { print(Array(plans.map(\.lines).joined(separator: [""]))) }
    if zip(operations, plans).contains(where: { $1.refusal != nil || $1.hasProblems || $0.rejectsWarnings(of: $1) }) {
      throw ExitCode(1)
    }
  }
}
