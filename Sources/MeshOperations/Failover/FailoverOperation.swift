import Catalog
import Credentials
import EventLoops
import Failover
import MeshHealth

/// What a failover is about to do, or has found.
package struct FailoverProgress: Sendable {
  /// Nil for findings.
  package let event: FailoverCoordinator.Event?
  package let lines: [String]
}

/// Makes one region the active region of a namespace. A run that fails cancels the failover, so that clients do not wait.
package struct FailoverOperation: MeshOperation {
  package static let unfinished: String =
    "Clients wait while a failover is in progress: repeat the command, or run `meridian failover cancel`."

  /// Whether to continue without the regions that cannot be reached or drained.
  package var isForced: Bool = false
  /// Whether to hold back the messages that those regions have not delivered.
  package var holds: Bool = false
  /// With automatic failover: whether a target that may lack acknowledged messages can be elected.
  package var acceptsLoss: Bool = false
  /// With automatic failover: whether to turn elections off instead of asking the voters.
  package var overrules: Bool = false
  /// Whether to run although the namespace has already failed over without a hold, as one of many can have.
  package var toleratesMissedHold: Bool = false
  /// Nil keeps the stored choice.
  package var messageIDs: MessageIDChoice?
  /// Nil keeps the stored address.
  package var sharedAddress: SharedAddressChoice?
  package var ignoresProblems: Bool = false
  /// Whether a subscription that was exempted from replication is only a notice.
  var acceptsExemptions: Bool = false
  /// Whether the plan has the copies compared, instead of showing the last pass of the background audit.
  package var comparesCopies: Bool = false
  /// Whether warnings count as problems.
  package var isStrict: Bool = false
  /// The credential of an application that must be able to follow.
  package var application: ClientCredential?
  /// Where clients reach the target, if the operator says so.
  package var serviceURLs: [String] = []
  package var stepTimeout: Duration = .seconds(30)
  /// Gets what the plan is waiting for.
  package var onPlanWait: @Sendable (String) -> Void = { _ in }
  /// An error that it throws cancels the failover.
  package var beforeActivation: @Sendable () async throws -> Void = {}

  private let namespace: NamespaceName
  private let target: String
  private let mesh: FailoverMesh

  package init(_ namespace: NamespaceName, to target: String, in mesh: FailoverMesh) {
    (self.namespace, self.target, self.mesh) = (namespace, target, mesh)
  }

  package func plan() async throws -> FailoverPlan {
    try await FailoverPlan(
      namespace, to: mesh.region(target), in: mesh, isForced: isForced, serviceURLs: serviceURLs,
      application: application, acceptsExemptions: acceptsExemptions, patience: stepTimeout, messageIDs: messageIDs,
      sharedAddress: sharedAddress, comparesCopies: comparesCopies, acceptsLoss: acceptsLoss, overrules: overrules,
      onWait: onPlanWait)
  }

  /// Whether the plan has a warning that ``isStrict`` or ``application`` rules out.
  package func rejectsWarnings(of plan: FailoverPlan) -> Bool {
    // Otherwise a strict run could never change the choice, which always renumbers.
    let isIntended: Bool = messageIDs != nil && messageIDs != plan.home.messageIDs && plan.messageIDs.meetsChoice
    guard !isStrict else {
      return plan.findings.contains { $0.severity >= .warning && !(isIntended && $0.code == .messageIDs) }
    }
    let codes: [Finding.Code] = [.clientAddress, .sharedAddress, .credentials, .application, .unchecked]
    return application != nil && plan.findings.contains { $0.severity >= .warning && codes.contains($0.code) }
  }

  /// Why a run would refuse the plan; empty if it would start.
  package func obstacles(to plan: FailoverPlan) -> [String] {
    var reason: String? = plan.refusal
    if reason == nil, plan.hasProblems, !ignoresProblems {
      reason = "the plan reports problems. Correct them, or add --ignore-problems."
    }
    if reason == nil, !isForced, !ignoresProblems, rejectsWarnings(of: plan) {
      reason = "the plan reports warnings. Correct them, or omit \(isStrict ? "--strict" : "--as")."
    }
    if holds, !toleratesMissedHold, let refusal = plan.holdRefusal { reason = refusal }
    guard let reason else { return [] }
    return ["\(plan.namespace): \(reason)"] + (plan.home.transition == nil ? [] : [Self.unfinished])
  }

  package func run(_ plan: FailoverPlan, progress: @escaping @Sendable (FailoverProgress) -> Void) async throws
    -> FailoverResult
  {
    let obstacles: [String] = obstacles(to: plan)
    guard obstacles.isEmpty else { throw MeshError(lines: obstacles) }
    try await audit(plan, progress: progress)
    if !plan.addressLines.isEmpty { progress(FailoverProgress(event: nil, lines: plan.addressLines)) }
    try await plan.addressing.run()
    let coordinator: FailoverCoordinator = coordinator(of: plan, progress: progress)
    var options: FailoverCoordinator.Options = FailoverCoordinator.Options()
    (options.isForced, options.holds, options.address) = (isForced, holds, plan.address)
    (options.acceptsLoss, options.overrules, options.messageIDs) = (acceptsLoss, overrules, messageIDs)
    options.origin = "an operator ordered a \(isForced ? "forced" : "planned") failover"
    let clients: MovedClients = try await MovedClients(leavingIn: plan, mesh)
    let outcome: FailoverCoordinator.Outcome
    do {
      outcome = try await coordinator.run(to: plan.to, options)
    } catch let error as FailoverError where [.refused, .held, .superseded].contains(error.kind) {
      throw MeshError(FailoverPlan.explain(error, plan.namespace))
    } catch {
      guard let restored = try? await coordinator.cancel() else { throw MeshError("\(error). \(Self.unfinished)") }
      // The activation can have been stored although its answer was lost.
      guard restored.home.region == plan.to, restored.home.epoch > plan.home.epoch else {
        throw MeshError("\(error). The failover was cancelled, and \(restored.home.statusText).")
      }
      outcome = restored
    }
    var result: FailoverResult = FailoverResult(plan.namespace, outcome)
    result.messageIDs = MessageIDReport(after: outcome, of: plan)
    result.sharedAddress = plan.sharedAddress
    result.loss = try await plan.loss(after: outcome, in: mesh)
    if !outcome.missedSurvivors.isEmpty { result.missedSurvivors = outcome.missedSurvivors }
    (result.findings, result.clients) = (plan.findings, clients)
    (result.soleCopy, result.mayFollowElection) = (plan.soleCopy, plan.hasVoters && plan.home.region == plan.to)
    // These would describe the last failover.
    if plan.changesOnlyAddress, messageIDs == nil { (result.messageIDs, result.clients) = (nil, nil) }
    return result
  }

  private func coordinator(of plan: FailoverPlan, progress: @escaping @Sendable (FailoverProgress) -> Void)
    -> FailoverCoordinator
  {
    var coordinator: FailoverCoordinator = mesh.coordinator(of: plan.namespace, around: plan.to)
    coordinator.stepTimeout = stepTimeout
    let lastLine: NIOLockedValueBox<NIODeadline> = NIOLockedValueBox(.now())
    coordinator.onEvent = { event in
      if case .waiting = event, NIODeadline.now() < lastLine.withLockedValue({ $0 }) + .seconds(1) { return }
      lastLine.withLockedValue { $0 = .now() }
      if event == .activating {
        try await recheck(plan, progress: progress)
        try await beforeActivation()
      }
      progress(FailoverProgress(event: event, lines: [plan.text(of: event)]))
    }
    return coordinator
  }

  /// The plan may be old, or know only the last pass of the background audit.
  private func audit(_ plan: FailoverPlan, progress: (FailoverProgress) -> Void) async throws {
    guard !isForced, !ignoresProblems, plan.home.region != plan.to, plan.home.transition == nil else { return }
    let unchecked: [String] = try await mesh.audit(namespace, in: plan.to)
    if !unchecked.isEmpty { progress(FailoverProgress(event: nil, lines: unchecked)) }
    let record: CopyRecord? = try await mesh.survey(of: namespace, around: plan.to).states[plan.to]?.copy
    guard let health = CopyHealth(record, of: namespace, in: plan.to, isActive: false) else { return }
    guard !health.isInDoubt, health.discardedBacklogs.isEmpty else {
      throw MeshError(
        lines: ["\(plan.to) may lack messages. Correct that, or add --ignore-problems."]
          + health.findings.flatMap(\.lines))
    }
    let news: [Finding] = health.findings.filter { !plan.findings.contains($0) }
    if !news.isEmpty { progress(FailoverProgress(event: nil, lines: news.flatMap(\.lines))) }
  }

  /// Subscriptions can be created or rewound after the plan, until their consumers are closed.
  private func recheck(_ plan: FailoverPlan, progress: (FailoverProgress) -> Void) async throws {
    guard !isForced, !ignoresProblems else { return }
    let skipping: [Finding] = try await plan.skippingSubscriptions(
      in: mesh, timeout: stepTimeout, acceptsExemptions: acceptsExemptions)
    guard !skipping.isEmpty else { return }
    progress(FailoverProgress(event: nil, lines: skipping.flatMap(\.lines)))
    throw MeshError("consumers would skip messages")
  }
}
