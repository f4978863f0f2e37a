import Catalog
import Commands
import MeshOperations

struct FailoverResetEpochsCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "reset-epochs", abstract: "Allow another 1,021 failovers of a namespace.",
    discussion: """
      Message ids rise with every failover, and have room for 1,021 of them. This
      command makes them start low again. Messages, subscriptions and the active
      region stay as they are.

      Stop the consumers that acknowledge cumulatively first, and start them again
      afterwards. Otherwise they discard all messages after their next reconnect.

      Example: meridian failover reset-epochs acme/orders
      """)

  @OptionGroup var scope: FailoverScope
  @Flag(help: "Continue without regions that cannot be reached.") var force: Bool = false
  @Flag(help: "Do not ask for confirmation.") var yes: Bool = false
  @OptionGroup var options: FailoverOptions

  func run() async throws {
    if !yes {
      try Confirmation.ask(
        for: scope.namespace?.name ?? "all", "Consumers that acknowledge cumulatively must be restarted afterwards",
        or: "--yes")
    }
    try await FailoverCommand.change(.resetEpochs(isForced: force), scope, options)
  }
}
