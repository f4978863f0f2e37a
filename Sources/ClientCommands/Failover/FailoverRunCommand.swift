import Catalog
import Commands
import EventLoops
import Glibc
import Inputs
import MeshOperations

/// `meridian failover run`.
struct FailoverRunCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "run", abstract: "Make one region the active region of a namespace, and send clients there.",
    discussion: """
      Prints the plan, fences the other regions, drains their replication backlog,
      moves the subscriptions and redirects the clients. Every step is recorded first,
      so an interrupted command can be repeated. To fail back, run it with the other
      region. Nothing is truncated.

      Reports how many producers and consumers left, and how many arrived. `meridian lag`
      and `meridian doctor` warn until all have arrived.

      To change --address or --message-ids without moving the clients, specify the active
      region. The command then exits 1 if the regions cannot share IDs. The address is
      stored before the first step, and only if every region answers and can use it.

      Examples:
        meridian failover run acme/orders --to eu
        meridian failover run acme/orders --to us --address orders.example.com:6651
        meridian failover run acme/orders --to us --message-ids shared
        meridian failover run --all --to eu --force --yes
      """)

  @OptionGroup var scope: FailoverScope
  @OptionGroup var target: FailoverTarget
  @Flag(help: "With --force: hold back the messages that were left behind, instead of delivering them late.")
  var hold: Bool = false
  @Flag(help: "With --force and automatic failover: elect the region although it may lack acknowledged messages.")
  var allowLoss: Bool = false
  @Flag(
    help: ArgumentHelp(
      "With --force: turn automatic failover off instead of asking its voters.",
      discussion: "Only if both other voters are lost. If they are merely cut off, two regions serve."))
  var withoutMajority: Bool = false
  @Flag(help: "Do not ask for confirmation.") var yes: Bool = false
  @Flag(help: "Show the plan and the steps without changing anything.") var dryRun: Bool = false
  @Flag(help: "Continue even if the plan reports problems, such as consumers that would skip messages.")
  var ignoreProblems: Bool = false
  @Option(
    help: ArgumentHelp(
      "How long a step may take before a planned failover is cancelled, or a forced one stops collecting.",
      valueName: "duration"))
  var maxWait: String = "30s"
  @Option(help: ArgumentHelp("How long to wait afterwards for clients to arrive in the target.", valueName: "duration"))
  var waitForClients: String = "\(FailoverResult.clientWaitSeconds)s"
  @OptionGroup var options: FailoverOptions

  func validate() throws {
    guard target.force || !hold else { throw ValidationError("--hold needs --force") }
    guard target.force || !allowLoss else { throw ValidationError("--allow-loss needs --force") }
    guard target.force || !withoutMajority else { throw ValidationError("--without-majority needs --force") }
  }

  func run() async throws {
    let stepTimeout: Duration = try RegionTimeout.positive("--max-wait", maxWait)
    let clientWait: Duration
    do { clientWait = try DurationText.read(waitForClients) } catch {
      throw ValidationError("--wait-for-clients: \(error)")
    }
    let mesh: FailoverMesh = try await options.connect()
    let operations: [FailoverOperation] = try target.operations(scope, in: mesh) {
      ($0.stepTimeout, $0.ignoresProblems) = (stepTimeout, ignoreProblems)
      ($0.holds, $0.toleratesMissedHold) = (hold, scope.all)
      ($0.acceptsLoss, $0.overrules) = (allowLoss, withoutMajority)
    }
    let say: @Sendable ([String]) -> Void = { [isJSON = options.json] lines in
      for line in lines { isJSON ? Output.note(line + "\n") : print(line) }
      fflush(nil)
    }
    let plans: [FailoverPlan] = try await operations.plans()
    say(plans.flatMap { $0.lines + [""] })
    let obstacles: [String] = zip(operations, plans).flatMap { $0.obstacles(to: $1) }
    if options.json, dryRun || !obstacles.isEmpty { try scope.printJSON(plans) }
    guard obstacles.isEmpty else { throw CommandFailure(lines: obstacles + ["Nothing was changed."]) }
    guard !dryRun else {
      return say(plans.flatMap(\.progressLines) + ["This was a dry run; nothing was changed."])
    }
    ChangedRegions.announce(plans.flatMap { mesh.clients(of: $0.namespace, around: $0.to) })
    if !yes {
      let what = plans.count == 1 ? "\(plans[0].namespace)" : "\(plans.count) namespaces"
      let risk = target.force ? ", without the messages that are at risk" : ""
      let verb: String = plans.allSatisfy { $0.home.region == $0.to && $0.messageIDs.changes } ? "reconnect" : "move"
      let effect: String =
        plans.allSatisfy(\.changesOnlyAddress)
        ? "The shared address of \(what) will change" : "All clients of \(what) will \(verb) to \(plans[0].to)\(risk)"
      try Confirmation.ask(for: plans[0].to, effect, or: "--yes")
    }
    let ended: NIOLockedValueBox<Int> = NIOLockedValueBox(0)
    let interrupt = LastWord(grace: .zero) {
      ended.withLockedValue { $0 } < plans.count
        ? "Interrupted. \(FailoverOperation.unfinished)"
        : "Interrupted while waiting for clients. See `meridian failover status` and `meridian lag`."
    }
    ProgressLine.begin("Failing over to \(plans[0].to)", json: options.json)
    let results = await Array(plans.indices).results { index in
      defer {
        ended.withLockedValue { count in
          count += 1
          ProgressLine.update(count, of: plans.count, "namespaces")
        }
      }
      return try await operations[index].run(plans[index]) { say($0.lines) }
    }
    ProgressLine.begin("Waiting for clients", json: options.json)
    let deadline: NIODeadline = .now() + TimeAmount(clientWait)
    let counted: [Result<FailoverResult, any Error>] = await results.results {
      try await $0.get().awaitingClients(until: deadline)
    }
    interrupt.leaveToCommand()
    try scope.report(counted, of: plans.map(\.namespace), json: options.json)
    guard target.messageIDs.choice == .shared else { return }
    // A failover that has moved the clients has succeeded, whatever became of the IDs.
    let failures: [String] = try zip(plans, counted).compactMap { plan, result in
      guard plan.home.region == plan.to, try result.get().messageIDs?.meetsChoice == false else { return nil }
      return "\(plan.namespace): failed to share message IDs. The next planned failover tries again."
    }
    guard failures.isEmpty else { throw CommandFailure(lines: failures) }
  }
}
