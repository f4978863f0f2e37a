import Catalog
import Commands
import EventLoops
import Failover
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
    let run = FailoverRun(
      stepTimeout: try RegionTimeout.positive("--max-wait", maxWait), mesh: try await options.connect(),
      isForced: target.force, holds: hold, ignoresProblems: ignoreProblems,
      say: { [isJSON = options.json] lines in
        for line in lines { isJSON ? Output.note(line + "\n") : print(line) }
        fflush(nil)
      })
    let plans = try await target.plans(scope, in: run.mesh)
    run.say(plans.flatMap { $0.lines + [""] })
    let obstacles = plans.flatMap(obstacles)
    if options.json, dryRun || !obstacles.isEmpty { try scope.printJSON(plans) }
    guard obstacles.isEmpty else { throw CommandFailure(lines: obstacles + ["Nothing was changed."]) }
    guard !dryRun else {
      return run.say(plans.flatMap(FailoverRun.steps) + ["This was a dry run; nothing was changed."])
    }
    if !yes {
      let what = plans.count == 1 ? "\(plans[0].namespace)" : "\(plans.count) namespaces"
      let risk = target.force ? ", without the messages that are at risk" : ""
      try Confirmation.ask(for: plans[0].to, "All clients of \(what) will move to \(plans[0].to)\(risk)", or: "--yes")
    }
    let interrupt = LastWord(grace: .zero) { "Interrupted. \(FailoverRun.unfinished)" }
    ProgressLine.begin("Failing over to \(plans[0].to)", json: options.json)
    let ended: NIOLockedValueBox<Int> = NIOLockedValueBox(0)
    let results = await plans.results { plan in
      defer {
        ended.withLockedValue { count in
          count += 1
          ProgressLine.update(count, of: plans.count, "namespaces")
        }
      }
      return try await run.carryOut(plan)
    }
    interrupt.leaveToCommand()
    try FailoverResult.report(results, of: plans.map(\.namespace), scope, json: options.json)
  }

  private func obstacles(to plan: FailoverPlan) -> [String] {
    var reason = plan.refusal
    if reason == nil, plan.hasProblems, !ignoreProblems {
      reason = "the plan reports problems. Correct them, or add --ignore-problems."
    }
    if hold, !scope.all, let refusal = plan.holdRefusal { reason = refusal }
    guard let reason else { return [] }
    return ["\(plan.namespace): \(reason)"] + (plan.home.transition == nil ? [] : [FailoverRun.unfinished])
  }
}

/// Carries out confirmed plans, and reports their progress.
package struct FailoverRun: Sendable {
  static let unfinished: String =
    "Clients wait while a failover is in progress: repeat the command, or run `meridian failover cancel`."

  let stepTimeout: Duration
  let mesh: FailoverMesh
  let isForced: Bool
  let holds: Bool
  let ignoresProblems: Bool
  let say: @Sendable ([String]) -> Void
  /// An error that it throws cancels the failover.
  package var beforeActivation: @Sendable () async throws -> Void = {}

  package init(
    stepTimeout: Duration, mesh: FailoverMesh, isForced: Bool, holds: Bool, ignoresProblems: Bool,
    say: @escaping @Sendable ([String]) -> Void
  ) {
    (self.stepTimeout, self.mesh, self.isForced) = (stepTimeout, mesh, isForced)
    (self.holds, self.ignoresProblems, self.say) = (holds, ignoresProblems, say)
  }

  private static let numbered: [FailoverCoordinator.Event] = [
    .draining, .movingSubscriptions, .activating, .redirecting,
  ]

  package static func events(from home: NamespaceHome, to target: String) -> [FailoverCoordinator.Event] {
    home.region != target ? numbered : home.transition == nil ? [] : [.cancelling]
  }

  static func steps(of plan: FailoverPlan) -> [String] {
    events(from: plan.home, to: plan.to).map { text(of: $0, plan) }
  }

  package func carryOut(_ plan: FailoverPlan) async throws -> FailoverResult {
    var coordinator = mesh.coordinator(of: plan.namespace, around: plan.to)
    coordinator.stepTimeout = stepTimeout
    let lastLine = NIOLockedValueBox(NIODeadline.now())
    coordinator.onEvent = { event in
      if case .waiting = event, NIODeadline.now() < lastLine.withLockedValue({ $0 }) + .seconds(1) { return }
      lastLine.withLockedValue { $0 = .now() }
      if event == .activating {
        try await recheck(plan)
        try await beforeActivation()
      }
      say([Self.text(of: event, plan)])
    }
    var options = FailoverCoordinator.Options()
    (options.isForced, options.holds, options.address) = (isForced, holds, plan.address)
    let outcome: FailoverCoordinator.Outcome
    do {
      outcome = try await coordinator.run(to: plan.to, options)
    } catch let error as FailoverError where [.refused, .held, .superseded].contains(error.kind) {
      throw CommandFailure(FailoverPlan.explain(error, plan.namespace))
    } catch {
      guard let restored = try? await coordinator.cancel() else { throw CommandFailure("\(error). \(Self.unfinished)") }
      // The activation can have been stored although its answer was lost.
      guard restored.home.region == plan.to, restored.home.epoch > plan.home.epoch else {
        throw CommandFailure("\(error). The failover was cancelled, and \(restored.home.summary).")
      }
      outcome = restored
    }
    var result = FailoverResult(plan.namespace, outcome)
    (result.loss, result.findings) = (try await plan.loss(after: outcome, in: mesh), plan.findings)
    return result
  }

  /// Whether a copy would skip messages is known only once the target has confirmed it.
  private func recheck(_ plan: FailoverPlan) async throws {
    guard !isForced, !ignoresProblems, plan.findings.contains(where: { $0.code == .staleSubscription }) else { return }
    let skipping = try await plan.skippingSubscriptions(in: mesh)
    say(skipping.flatMap(\.lines))
    guard skipping.isEmpty else { throw CommandFailure("consumers would skip messages") }
  }

  private static func text(of event: FailoverCoordinator.Event, _ plan: FailoverPlan) -> String {
    let step: String = numbered.firstIndex(of: event).map { "step \($0 + 1) of \(numbered.count): " } ?? ""
    return "\(plan.namespace): \(step)\(action(of: event, to: plan.to))"
  }

  package static func action(of event: FailoverCoordinator.Event, to target: String) -> String {
    switch event {
    case .draining: "fence producers and drain the replication backlog"
    case .collecting: "collect the lost regions' messages from the other survivors"
    case .movingSubscriptions: "close consumers and move subscriptions"
    case .activating: "activate \(target)"
    case .redirecting: "send clients to \(target)"
    case .cancelling: "cancel the failover in progress"
    case .waiting(let region, let reason): "waiting for \(region): \(reason)"
    }
  }
}
