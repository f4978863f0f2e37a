import Broker
import Catalog
import EventLoops
import TopicLog

/// Protects a namespace without retention in one region, and makes a mistake there under faults. The message must stay for the
/// whole delay, and must then be trimmed. It runs last, so that it does not change the earlier history of a seed.
struct ProtectionDrill {
  private enum Mistake: CaseIterable {
    case clearBacklog, unsubscribe, expire
  }

  private static let keepSeconds: Int64 = 5
  private static let subscription: String = "protected"
  private static let topic: TopicName = MeshShape.Kind.plain.name
  private static let faults: [Fault] = [
    .brokerCrash, .brokerRestart, .powerLoss, .unloading, .bundleMove, .leaseLoss, .metadataOutage,
    .lostMetadataAnswers,
  ]

  let mesh: TopicSimulation
  let region: RegionLife

  private var stage: Stage { mesh.stage }

  static func run(in mesh: TopicSimulation) throws {
    guard !mesh.shape.keepsEverything, let region = mesh.regions.first(where: { !$0.hadWrongClock }) else { return }
    mesh.stage.tally.note("protection drills")
    try ProtectionDrill(mesh: mesh, region: region).run()
  }

  private func run() throws {
    try region.operateAndWait("protect the namespace", Self.protect)
    stage.after(.zero) { region.application?.publish(.plain) }
    stage.world.run()
    try stage.run(atMost: .seconds(60)) { mesh.history.missing ?? mesh.unsettled }
    // This closes the message's ledger.
    try region.operateAndWait("unload the topic") { try await $0.operations.unloadTopic(Self.topic) }
    guard let ledger: Int64 = closedLedgers.last else { throw Violation("The protected topic has no closed ledger") }
    try region.operateAndWait("try to delete the topic") { [stage] broker in
      do { try await broker.deleter.deleteTopic(Self.topic, force: true) } catch let error as BrokerError {
        if error.message.contains("is protected") { return }
        throw error
      }
      stage.fail("A protected topic was deleted")
    }
    if stage.dice.percent(40) {
      try make(.clearBacklog)
      try stage.wait(.seconds(2))
      try region.operateAndWait("undo the mistake") {
        try await $0.subscriptions.resetCursor(Self.subscription, on: Self.topic, toTimestampMs: 0)
      }
    }
    let end: NIODeadline = stage.now + .seconds(Self.keepSeconds)
    for _ in 0..<2 {
      stage.after(stage.milliseconds(0...3000)) {
        stage.dice.pick(Self.faults).inject(into: mesh, region, for: stage.milliseconds(100...1500))
      }
    }
    try make(stage.dice.pick(Mistake.allCases))
    try stage.run(atMost: .seconds(60)) { closedLedgers.contains(ledger) ? "protected ledger \(ledger) stays" : nil }
    guard stage.now >= end else { throw Violation("Protected ledger \(ledger) was trimmed too early") }
  }

  @Sendable private static func protect(_ broker: Broker) async throws {
    try await broker.policies.updateNamespace(topic.namespace) {
      $0.protection = NamespaceProtection(keepSeconds: keepSeconds)
    }
    guard try await !broker.subscriptions.subscriptions(of: topic).contains(subscription) else { return }
    try await broker.subscriptions.createSubscription(subscription, on: topic, at: .earliest)
  }

  private func make(_ mistake: Mistake) throws {
    try region.operateAndWait("\(mistake) and truncate") { broker in
      let (admin, name): (SubscriptionAdmin, String) = (broker.subscriptions, Self.subscription)
      if try await admin.subscriptions(of: Self.topic).contains(name) {
        switch mistake {
        case .clearBacklog: try await admin.skipAll(of: name, on: Self.topic)
        case .unsubscribe: try await admin.deleteSubscription(name, on: Self.topic, force: true)
        case .expire: _ = try await admin.expireMessages(through: .latest, isExcluded: false, of: name, on: Self.topic)
        }
      }
      for other in try await admin.durableSubscriptions(of: Self.topic) where other != Application.subscription {
        if other != name { try await admin.skipAll(of: other, on: Self.topic) }
      }
      try await broker.operations.truncateTopic(Self.topic)
    }
  }

  /// By the word of the metadata store.
  private var closedLedgers: [Int64] {
    let outline: TopicLog.Outline? = region.metadata.records[TopicLog.Outline.root + Self.topic.storagePath].flatMap {
      try? TopicLog.Outline($0)
    }
    return outline?.ledgers.filter { $0.closedAtMs != nil }.map(\.id) ?? []
  }
}
