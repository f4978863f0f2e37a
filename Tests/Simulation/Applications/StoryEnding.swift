import Catalog
import EventLoops
import MeshOperations

/// The steps after which the regions are no longer meant to be equal.
struct StoryEnding {
  let mesh: TopicSimulation
  let witness: Witness
  let shop: Shop
  let admin: StoryOperator
  let audit: Audit

  private var stage: Stage { mesh.stage }

  func play(_ step: Story.Step, active: RegionLife, standby: RegionLife) throws {
    switch step {
    case .separate: try separate(standby)
    case .removeLink: try removeLink(from: active, to: standby)
    default: try failBack(to: active, from: standby)
    }
  }

  /// A region that was rebuilt without a refill lacks a consumer's backlog, so the plan must refuse it.
  private func failBack(to old: RegionLife, from other: RegionLife) throws {
    for consumer in shop.consumers { consumer.appetite = 0 }
    shop.withEachProducer { $0.publish() }
    try audit.settle()
    try admin.failOver(to: other.name)
    shop.setUnreachable([old.name])
    if witness.story.has(.trimming) { mesh.history.partlyRefilled.insert(old.name) }
    mesh.rebuild(old, staysEmpty: true)
    try admin.enable(in: admin.members)
    try stage.wait(.seconds(3))
    let plan: FailoverPlan = try admin.planFailover(to: old.name)
    stage.note("OPERATOR: \(plan.findings)")
    guard !plan.hasProblems, let lacking = witness.events.last, !lacking.isStored(in: admin.region(old.name)) else {
      return
    }
    witness.report("R11, plan", "the plan finds no problem, although \(old.name) lacks the unconsumed \(lacking)")
  }

  /// A region that no longer replicates the namespace serves its own clients.
  private func separate(_ standby: RegionLife) throws {
    // Sharing ends too.
    for client in shop.clients { (client.regions, client.token) = ([standby.name], nil) }
    try admin.disable()
    for consumer in shop.consumers { consumer.appetite = 0 }
    shop.deploy()
    try shop.awaitReady()
    let first: Int = witness.events.count
    shop.withEachProducer { $0.publish() }
    func stray() -> String? {
      witness.events[first...].first { !$0.isStored(in: standby) }.map { "\(standby.name) gives \($0) away" }
    }
    try witness.expect(within: .seconds(5), [("R3, separation", stray)])
  }

  /// A waiting message that no relay may carry blocks the messages after it only until the refill that `lag` recommends.
  private func removeLink(from origin: RegionLife, to target: RegionLife) throws {
    guard let hub = admin.regions.first(where: { $0 !== origin && $0 !== target }) else { return }
    for consumer in shop.consumers { consumer.appetite = 0 }
    let links: RelayOperator = RelayOperator(mesh)
    links.cut(origin, from: target)
    let first: Int = witness.events.count
    shop.withEachProducer { $0.publish(only: [target.name]) }
    try stage.wait(.seconds(5)) { witness.events[first...].allSatisfy { $0.acknowledgedAt != nil } }
    let chain: RelayTopology = Layout.chain.topology(of: [origin.name, hub.name, target.name])
    for region in admin.regions {
      try region.operateAndWait("remove the link", on: .moving) {
        _ = try await $0.policies.updateNamespace(Witness.topic.namespace) { $0.relay = chain }
      }
    }
    shop.withEachProducer { $0.publish() }
    links.heal()
    mesh.history.partlyRefilled.insert(target.name)
    try admin.refill(target.name)
    try audit.settle()
  }
}
