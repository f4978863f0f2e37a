import Broker
import Catalog
import EventLoops
import Failover
import PulsarClient

/// Runs planned and forced failovers (``FailoverCommand``), kills them at any moment, and runs them again. Producers and
/// a consumer follow the redirects. ``FailoverHistory`` checks the fencing.
final class FailoverScenario: Scenario, @unchecked Sendable {
  static let subscription: String = "following"
  private static let topic: String = MeshShape.Kind.moving.topic
  private static let namespace: NamespaceName = MeshShape.Kind.moving.name.namespace

  private let mesh: TopicSimulation
  private let history: FailoverHistory
  private var producers: [Producer] = []
  /// The process of the command that is running.
  private var command: Machine?
  private var hasSucceeded: Bool = false
  /// Resends are deduplicated across regions only while the namespace has an active region.
  private var wereAllActive: Bool

  init(_ mesh: TopicSimulation) {
    (self.mesh, history, wereAllActive) = (mesh, FailoverHistory(mesh), mesh.stage.dice.percent(30))
  }

  private var stage: Stage { mesh.stage }

  func start() throws {
    let dice = stage.dice
    if !wereAllActive { try complete(.planned, in: dice.pick(mesh.regions)) }
    for region in dice.pick(2, of: mesh.regions) { openProducer(in: region) { self.producers.append($0) } }
    consume(in: dice.pick(mesh.regions))
    try stage.run(atMost: .seconds(20)) { producers.count < 2 ? "a producer cannot connect" : nil }

    let rare: [FailoverCommand] = dice.percent(50) ? [.forced, .forced, .forcedWithHold, .release] : [.cancel]
    for _ in 0..<dice.number(2...3) {
      stage.after(stage.milliseconds(0...3500)) { [self] in
        let standbys = mesh.regions.filter { $0.name != history.latest.region }
        let (kind, target) = (
          dice.percent(65) ? .planned : dice.pick(rare), dice.pick(dice.percent(85) ? standbys : mesh.regions)
        )
        if kind.isForced {
          mesh.cut(target.name, dice.pick(mesh.shape.regions.filter { $0 != target.name }), for: .milliseconds(1500))
        }
        launch(kind, in: target, isDisturbed: true)
      }
    }
  }

  func burst() -> Bool {
    publish(stage.dice.pick(producers))
    return true
  }

  func recover() throws {
    try stage.run(atMost: .seconds(60)) { command?.isDead == false ? "the failover command hangs" : nil }
    let intended = history.latest.transition?.to ?? history.latest.region
    try complete(.planned, in: mesh.regions.first { $0.name == intended } ?? stage.dice.pick(mesh.regions))
    if isHeld { try complete(.endHold, in: mesh.regions[0]) }
    stage.after(.zero) { [self] in for producer in producers { publish(producer) } }
  }

  func finish() throws {
    try stage.run(atMost: .seconds(60)) { missing }
    try readBack()
    let losesRegion: Bool = stage.dice.percent(25)
    if losesRegion { try loseActiveRegion() }
    for issuer in mesh.regions {
      try TranslationCheck(mesh: mesh, issuer: issuer, survivor: stage.dice.pick(mesh.regions.filter { $0 !== issuer }))
        .run()
    }
    guard !losesRegion, mesh.shape.hasAdmin, stage.dice.percent(60) else { return }
    let target: RegionLife = stage.dice.pick(mesh.regions.filter { $0 !== active })
    try FailoverSafetyDrill(mesh: mesh, active: active, target: target).run()
  }

  // MARK: Rules

  private var active: RegionLife { mesh.regions.first { history.home(in: $0).region == $0.name } ?? mesh.regions[0] }
  private var isHeld: Bool { mesh.regions.map(history.home).max()?.heldRegions.isEmpty == false }

  private var missing: String? {
    for order in history.orders {
      guard order.isAcknowledged else { return "\(order) is not acknowledged" }
      guard order.mustSurvive else { continue }
      if let region = mesh.regions.first(where: { !order.isStored(in: $0.name) }) {
        return "R1: \(order) is not stored in \(region.name)"
      }
      if !order.isConsumed { return "R11: the consumer that follows the failovers does not receive \(order)" }
    }
    return Set(mesh.regions.map(history.home)).count > 1 ? "the regions disagree about the active region" : nil
  }

  /// The active region has every order, and after planned failovers it has each of them once.
  private func readBack() throws {
    let (machine, isRead) = (makeMachine("reader", in: active), NIOLockedValueBox(false))
    Application.connect(machine, to: active) { [self] client in
      let reader = try await client.reader(topic: Self.topic, start: .earliest)
      var seen: Set<Int> = []
      while history.orders.contains(where: { $0.mustSurvive && !seen.contains($0.number) }) {
        let order = history.order(in: try await reader.next())
        if !seen.insert(order.number).inserted, !stage.excuse("\(order)", by: order.repeatExcuse) {
          stage.fail("R1: \(order) is stored twice after planned failovers")
        }
      }
      isRead.withLockedValue { $0 = true }
    }
    try stage.run(atMost: .seconds(30)) { isRead.withLockedValue { $0 } ? nil : "R1: the active region lacks an order" }
    machine.crash()
  }

  /// The active region accepts an order that it cannot replicate, and dies. After a forced failover it starts again.
  /// No other fault interferes, because a restarted region waits only a limited time for its peers.
  private func loseActiveRegion() throws {
    stage.tally.note("active regions lost")
    let (old, holds) = (active, stage.dice.percent(50))
    let others = mesh.regions.filter { $0 !== old }
    for other in others { mesh.disconnect(old, from: other.name, for: .milliseconds(1500)) }
    var late: FailoverHistory.Order?
    openProducer(in: old) { late = self.publish($0) }
    try stage.run(atMost: .seconds(1)) { late?.isAcknowledged == true ? nil : "\(old.name) does not serve" }
    for broker in old.brokers { broker.crash(for: .hours(1)) }
    try complete(holds ? .forcedWithHold : .forced, in: others[0])

    history.fence(old, by: history.home(in: others[0]))
    // Its producers reach it before its peers do.
    for other in others { mesh.cut(old.name, other.name, for: .milliseconds(2500)) }
    var next: FailoverHistory.Order?
    stage.after(.zero) { for broker in old.brokers { broker.start() } }
    openProducer(in: old) { next = self.publish($0) }
    try stage.run(atMost: .seconds(30)) { next?.isStored(in: old.name) == true ? nil : "\(old.name) does not return" }
    try checkDivergence(of: old, from: others[0])
    if holds {
      if late?.copies.count != 1 { stage.fail("Fencing: a held order has left \(old.name)") }
      try complete(.endHold, in: others[0])
    }
    try stage.run(atMost: .seconds(60)) { missing }
  }

  private func checkDivergence(of old: RegionLife, from new: RegionLife) throws {
    let cuts = NIOLockedValueBox<[FailoverCut]>([])
    try new.operateAndWait("read the cuts") { broker in
      let read = try await broker.failover.cuts(of: Self.namespace)
      cuts.withLockedValue { $0 = read }
    }
    try old.operateAndWait("list the divergence") { [stage] broker in
      let topics = try await broker.failover.divergence(of: Self.namespace, cuts: cuts.withLockedValue { $0 })
      var request = DivergenceRequest(
        epoch: broker.resolver.home(of: Self.namespace).epoch, topics: try topics.map { try TopicName($0.topic) })
      request.cuts = cuts.withLockedValue { $0 }
      if let batch = try await broker.failover.answer(request, in: Self.namespace), batch.unfinished.isEmpty,
        batch.divergence.map(\.messages).sorted() != topics.map(\.messages).sorted()
      {
        stage.fail("\(old.name) reports another divergence for a batch of topics")
      }
      let count = topics.map(\.messages).reduce(0, +)
      if count != 1 { stage.fail("\(old.name) reports \(count) divergent messages instead of 1") }
    }
  }

  // MARK: The operator

  /// Repeats a command until all running regions have confirmed it.
  private func complete(_ kind: FailoverCommand, in target: RegionLife) throws {
    hasSucceeded = false
    var isDetour = false
    try stage.run(atMost: .seconds(60)) {
      if hasSucceeded, !isDetour { return nil }
      if command?.isDead != false {
        isDetour = kind == .planned && isHeld
        launch(isDetour ? .endHold : kind, in: target, isDisturbed: false)
      }
      return "the failover command (\(kind), \(target.name)) does not succeed"
    }
  }

  /// Kills the command that is running, and starts another one in the target's region.
  private func launch(_ kind: FailoverCommand, in target: RegionLife, isDisturbed: Bool) {
    if command?.isDead == false { stage.tally.note("failover commands killed") }
    command?.crash()
    let machine = makeMachine("operator", in: target)
    (command, hasSucceeded) = (machine, false)
    if kind == .release { wereAllActive = true }
    stage.note("OPERATOR in \(target.name): failover \(kind)")
    machine.run { [self] in
      do {
        let outcome = try await kind.run(to: target.name, in: mesh, on: machine) { [self] event in
          stage.note("OPERATOR: \(event)")
          if isDisturbed { try disturb(at: event) }
        }
        stage.note("OPERATOR has finished; unconfirmed: \(outcome.unconfirmed)")
        hasSucceeded = outcome.unconfirmed.isEmpty || kind.isForced
        for region in mesh.regions where !isDisturbed && outcome.unconfirmed.isEmpty {
          if !outcome.home.isActive(region.name) { history.fence(region, by: outcome.home) }
        }
      } catch {
        stage.note("OPERATOR has failed: \(error)")
      }
      machine.crash()
    }
  }

  /// Publishes during each step, and sometimes delays replication, loses the receipt or kills the command.
  private func disturb(at event: FailoverCoordinator.Event) throws {
    if case .waiting = event { return }
    if event == .draining, let broker = active.owner(of: .moving) {
      if stage.dice.percent(30) {
        for client in mesh.shape.regions {
          mesh.trouble(from: broker.name, to: "\(client)-producer", for: .milliseconds(400)).isCut = true
        }
        stage.after(.milliseconds(350)) {
          for wire in broker.machine?.wires ?? [] where wire.other?.machine.name.hasSuffix("producer") == true {
            wire.sever()
          }
        }
      } else if stage.dice.percent(40) {
        for other in mesh.regions.flatMap(\.brokers) where other.machine?.region != broker.machine?.region {
          mesh.trouble(from: broker.name, to: other.name, for: .seconds(1)).isCut = true
        }
      }
    }
    publish(stage.dice.pick(producers))
    guard stage.dice.percent(8) else { return }
    stage.tally.note("failover commands killed")
    throw CancellationError()
  }

  // MARK: Clients

  /// It survives the loss of the region.
  private func makeMachine(_ role: String, in region: RegionLife) -> Machine {
    Machine("\(region.name)-\(role)", in: region.name, region.internet)
  }

  private func openProducer(in region: RegionLife, then use: @escaping (Producer) -> Void) {
    let use = OneThread(use)
    Application.connect(makeMachine("producer", in: region), to: region) { [stage] client in
      var configuration = ProducerConfiguration()
      (configuration.sendTimeout, configuration.batchingEnabled) = (nil, stage.dice.percent(50))
      use.value(try await client.producer(topic: Self.topic, configuration: configuration))
    }
  }

  @discardableResult
  private func publish(_ producer: Producer) -> FailoverHistory.Order {
    let order = history.add()
    stage.note("\(order) is published")
    let isTaken = producer.enqueue(Message(order.payload)) { [self] result in
      switch result {
      case .success(let id):
        // A message that seems older than its producer's ticket may be another producer's, so a resend is stored.
        let mayBeForgotten: Bool = !history.isOrderly || mesh.regions.contains(where: \.hasClockGoneBack)
        order.repeatExcuse = wereAllActive ? .severalActiveRegions : mayBeForgotten ? .forgottenSequenceID : nil
        history.acknowledged(order, at: id)
      case .failure(let error): stage.fail("A producer without a time limit gave up \(order): \(error)")
      }
    }
    if !isTaken { stage.fail("A producer has no room for \(order)") }
    return order
  }

  private func consume(in region: RegionLife) {
    // A rebuilt region has unrelated message IDs in the same epoch.
    let isCumulative = !mesh.shape.keepsEverything && stage.dice.percent(60)
    Application.connect(makeMachine("consumer", in: region), to: region) { [self] client in
      var configuration = ConsumerConfiguration()
      configuration.initialPosition = .earliest
      let consumer = try await client.consumer(
        topic: Self.topic, subscription: Self.subscription, configuration: configuration)
      var highest = MessageID.earliest
      for try await message in consumer.messages {
        let order = history.order(in: message)
        stage.note("\(order) is delivered as \(message.id)")
        if !order.isConsumed, message.id < highest, !stage.excuse("\(order)", by: .lateMessage, if: !history.isOrderly)
        {
          stage.fail("R11: Pulsar's clients would drop \(order), because its ID \(message.id) is below \(highest)")
        }
        (order.isConsumed, highest) = (true, max(highest, message.id))
        if isCumulative { consumer.acknowledgeCumulative(message) } else { consumer.acknowledge(message) }
      }
    }
  }
}
