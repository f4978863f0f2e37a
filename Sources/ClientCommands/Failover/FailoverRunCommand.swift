import Catalog
import Commands
import EventLoops
import Glibc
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

      Examples:
        meridian failover run acme/orders --to eu
        meridian failover run --all --to eu --force --yes
      """)

  @OptionGroup var scope: FailoverScope
  @OptionGroup var target: FailoverTarget
  @Flag(help: "With --force: hold back the messages that were left behind, instead of delivering them late.")
  var hold: Bool = false
  @Flag(help: "Do not ask for confirmation.") var yes: Bool = false
  @Flag(help: "Show the plan and the steps without changing anything.") var dryRun: Bool = false
  @Flag(help: "Continue even if the plan reports problems, such as consumers that would skip messages.")
  var ignoreProblems: Bool = false
  @Option(
    help: ArgumentHelp(
      "How long a step may take before a planned failover is cancelled, or a forced one stops collecting.",
      valueName: "duration"))
  var maxWait: String = "30s"
  @OptionGroup var options: FailoverOptions

  func validate() throws {
    guard target.force || !hold else { throw ValidationError("--hold needs --force") }
  }

  func run() async throws {
    let stepTimeout: Duration = try RegionTimeout.positive("--max-wait", maxWait)
    let mesh: FailoverMesh = try await options.connect()
    let operations: [FailoverOperation] = try target.operations(scope, in: mesh) {
      ($0.stepTimeout, $0.ignoresProblems) = (stepTimeout, ignoreProblems)
      ($0.holds, $0.toleratesMissedHold) = (hold, scope.all)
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
      try Confirmation.ask(for: plans[0].to, "All clients of \(what) will move to \(plans[0].to)\(risk)", or: "--yes")
    }
    let interrupt = LastWord(grace: .zero) { "Interrupted. \(FailoverOperation.unfinished)" }
    ProgressLine.begin("Failing over to \(plans[0].to)", json: options.json)
    let ended: NIOLockedValueBox<Int> = NIOLockedValueBox(0)
    let results = await Array(plans.indices).results { index in
      defer {
        ended.withLockedValue { count in
          count += 1
          ProgressLine.update(count, of: plans.count, "namespaces")
        }
      }
      return try await operations[index].run(plans[index]) { say($0.lines) }
    }
    interrupt.leaveToCommand()
    try scope.report(results, of: plans.map(\.namespace), json: options.json)
  }
}
