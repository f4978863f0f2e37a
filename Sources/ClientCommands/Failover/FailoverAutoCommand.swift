import Catalog
import Commands
import Glibc
import MeshHealth
import MeshOperations

/// `meridian failover auto`.
struct FailoverAutoCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "auto", abstract: "Let a namespace fail over by itself when its active region is lost.",
    discussion: """
      Three voters elect the active region: three regions, or two regions and a
      witness. `meridian failover status` shows their state and their decisions.
      See docs/guides/automatic-failover.md.

      Example: meridian failover auto enable acme/orders --active us --witness ap
      """,
    subcommands: [Enable.self, Disable.self])

  struct Enable: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "enable", abstract: "Enable automatic failover, or change its options.",
      discussion: """
        Refuses if `meridian failover plan` finds a problem for any standby, and asks
        about warnings. Returns when the active region has its lease and a standby is
        eligible. From then on, an active region that reaches neither other voter stops
        serving. An interrupted command can be repeated. Options that are omitted are
        turned off, but the witness, the shared address and the choice of message IDs
        are kept.

        Turns on the replication of subscriptions and, with three regions, relays,
        where those policies are unset.

        Examples:
          meridian failover auto enable acme/orders --active us --observe
          meridian failover auto enable acme/orders --active us --address orders.example.com:6651
          meridian failover auto enable acme/orders --active us --witness ap --continue-alone
        """)

    @Argument(help: "Namespace, as tenant/namespace.") var namespace: NamespaceArgument
    @Option(
      help: ArgumentHelp(
        "Region or context that serves the clients. A planned failover moves them there first.", valueName: "region"))
    var active: String
    @Option(help: ArgumentHelp("Witness or context that is the third voter of two regions.", valueName: "name"))
    var witness: String?
    @Flag(help: "Only log and alert what the voters would have done.") var observe: Bool = false
    @Flag(help: "Acknowledge messages without a standby that has been missing for 5 seconds, until it has caught up.")
    var continueAlone: Bool = false
    @Flag(
      help: "Accept that a failover loses acknowledged messages. Required without a synchronous replication quorum.")
    var allowLoss: Bool = false
    @Flag(help: "Return to the --active region with a planned failover when it has been healthy for ten minutes.")
    var failBack: Bool = false
    @OptionGroup var messageIDs: MessageIDOption
    @OptionGroup var shared: SharedAddressOption
    @OptionGroup var options: Options

    func run() async throws {
      var settings: AutoFailoverOperation.Settings = AutoFailoverOperation.Settings(active: active, witness: witness)
      (settings.observes, settings.continuesAlone) = (observe, continueAlone)
      (settings.allowsLoss, settings.failsBack, settings.messageIDs) = (allowLoss, failBack, messageIDs.choice)
      settings.sharedAddress = try shared.choice()
      try await options.run(.enable(settings), of: NamespaceName(namespace.name))
    }
  }

  struct Disable: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "disable", abstract: "Disable automatic failover.",
      discussion: """
        The active region keeps serving, without a lease. Two of the three voters must
        be reachable. If the active region is lost, the command asks before it elects an
        eligible standby. An interrupted command can be repeated.

        Example: meridian failover auto disable acme/orders
        """)

    @Argument(help: "Namespace, as tenant/namespace.") var namespace: NamespaceArgument
    @OptionGroup var options: Options

    func run() async throws { try await options.run(.disable, of: NamespaceName(namespace.name)) }
  }

  /// What `enable` and `disable` share.
  struct Options: ParsableArguments {
    private struct Outcome: Encodable {
      let namespace: NamespaceName
      let findings: [Finding]
      let auto: AutoFailoverStatus
    }

    @Flag(help: "Do not ask about warnings.") var yes: Bool = false
    @Flag(help: "Show the plan without changing anything.") var dryRun: Bool = false
    @Option(help: ArgumentHelp("How long each step may take, such as a standby's catching up.", valueName: "duration"))
    var maxWait: String = "60s"
    @OptionGroup var common: FailoverOptions

    func run(_ change: AutoFailoverOperation.Change, of namespace: NamespaceName) async throws {
      var operation: AutoFailoverOperation = AutoFailoverOperation(
        change, of: namespace, in: try common.mesh.regionSet())
      operation.timeout = try common.timeout.duration()
      operation.stepTimeout = try RegionTimeout.positive("--max-wait", maxWait)
      let say: @Sendable ([String]) -> Void = { [isJSON = common.json] lines in
        for line in lines { isJSON ? Output.note(line + "\n") : print(line) }
        fflush(nil)
      }
      ProgressLine.begin("Asking the voters", json: common.json)
      let plan: AutoFailoverPlan = try await operation.plan()
      if !plan.steps.isEmpty || !plan.findings.isEmpty { say(plan.lines) }
      if common.json, dryRun || plan.hasProblems { try JSONOutput.print(plan) }
      guard !plan.hasProblems else { throw CommandFailure("the plan reports problems; nothing was changed") }
      guard !dryRun else { return say(["This was a dry run; nothing was changed."]) }
      if !plan.steps.isEmpty { ChangedRegions.announce(plan.clients) }
      if plan.hasWarnings, !yes {
        try Confirmation.ask(for: "yes", "The plan for \(namespace) has warnings", or: "--yes")
      }
      let interrupt: LastWord = LastWord(grace: .zero) { "Interrupted. Repeat the command to finish it." }
      ProgressLine.begin("Waiting for the voters", json: common.json)
      let status: AutoFailoverStatus = try await operation.run(plan) { say([$0]) }
      interrupt.leaveToCommand()
      guard !common.json else {
        return try JSONOutput.print(Outcome(namespace: namespace, findings: plan.findings, auto: status))
      }
      guard case .enable = change else { return print(status.lines(.standard)) }
      print([status.headline, "For the applications' settings: meridian failover client-config \(namespace)"])
    }
  }
}
