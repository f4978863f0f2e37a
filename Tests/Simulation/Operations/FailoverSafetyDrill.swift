import Broker
import Catalog
import EventLoops
import MeshHealth
import MeshOperations

/// Asks a quiet mesh for planned failovers after which a consumer would skip messages. None may take effect.
struct FailoverSafetyDrill: @unchecked Sendable {
  private static let subscription: String = "late"

  let mesh: TopicSimulation
  let active: RegionLife
  let target: RegionLife

  private var stage: Stage { mesh.stage }

  /// The moving topic must have a message.
  func run() throws {
    // The applications' subscription is not replicated.
    try expectNoFailover(of: .plain, finding: .unreplicatedSubscription)
    stage.tally.note(.refusedFailover)

    // The target's copy must be the older one by the wall clock. Otherwise it moves back by itself.
    guard !active.hadWrongClock, !target.hadWrongClock else { return }
    // The plan cannot know yet that the target's copy starts too late, so the run must find out and cancel itself.
    let steps: RelayOperator = RelayOperator(mesh)
    for other in mesh.regions where other !== target { steps.cut(target, from: other, isSilent: true) }
    try subscribe(in: target)
    try subscribe(in: active)
    try expectNoFailover(of: .moving, finding: .staleSubscription) { steps.heal() }

    try expectNoFailover(of: .moving, finding: .wouldSkip)
  }

  private func subscribe(in region: RegionLife) throws {
    try region.operateAndWait("create a subscription", on: .moving) {
      try await $0.subscriptions.createSubscription(
        Self.subscription, on: MeshShape.Kind.moving.name, at: region === active ? .earliest : .latest,
        isReplicated: true)
    }
  }

  private func expectNoFailover(
    of kind: MeshShape.Kind, finding: Finding.Code, afterPlan: @escaping @Sendable () -> Void = {}
  ) throws {
    let before: NamespaceHome = active.home(of: kind)
    try Operator(mesh).complete("fail over unsafely") { regions in
      let reached: FailoverMesh = try await FailoverMesh(regions, timeout: .seconds(5))
      var operation: FailoverOperation = FailoverOperation(kind.name.namespace, to: target.name, in: reached)
      operation.stepTimeout = .seconds(3)
      let plan: FailoverPlan = try await operation.plan()
      guard plan.findings.contains(where: { $0.code == finding }) else {
        throw Violation("the plan does not report \(finding): \(plan.findings)")
      }
      afterPlan()
      do {
        _ = try await operation.run(plan) {
          stage.note("OPERATOR: \($0.lines)")
          if $0.event == .cancelling { stage.tally.note(.cancelledFailover) }
        }
        stage.fail("R11: \(target.name) has become active, although a consumer skips messages there (\(finding))")
      } catch {
        stage.note("OPERATOR is stopped: \(error)")
      }
    }
    for region in mesh.regions {
      let home: NamespaceHome = region.home(of: kind)
      guard home.region != before.region || home.transition != nil else { continue }
      throw Violation("a failover that failed keeps clients out of \(active.name): \(region.name) has \(home)")
    }
  }
}
