import Broker
import Catalog
import EventLoops
import PulsarClient
import Statistics

/// Clients come and go, and the brokers unload the topic in between. Without any client, every message must still reach every
/// region, and then all regions must unload the topic and leave it unloaded.
final class UnloadingScenario: Scenario, @unchecked Sendable {
  /// A replicated subscription, which visitors consume in any region.
  private static let roaming: String = "roaming"

  private let mesh: TopicSimulation
  private var visitors: [Machine] = []

  init(_ mesh: TopicSimulation) { self.mesh = mesh }

  private var stage: Stage { mesh.stage }

  func start() throws {
    consume(in: stage.dice.pick(mesh.regions))
    try stage.run(atMost: .seconds(30)) { visiting ?? loaded }
    // Before the faults, because many of them leave a clock wrong. A relay keeps its topics loaded during an outage.
    guard mesh.shape.relay == nil else { return }
    publish(in: stage.dice.pick(mesh.regions))
    try waitForRest()
    try sitOutAnOutage()
  }

  func burst() -> Bool {
    let region: RegionLife = stage.dice.pick(mesh.regions)
    // Long enough for the topic to be unloaded with its backlog, and to meet other faults in that state.
    if stage.dice.percent(25) {
      let other: RegionLife = stage.dice.pick(mesh.regions.filter { $0 !== region })
      mesh.disconnect(region, from: other.name, for: stage.milliseconds(3000...6000))
    }
    if stage.dice.percent(75) { publish(in: region) } else { consume(in: region) }
    return true
  }

  func recover() throws {
    try stage.run(atMost: .seconds(60)) { visiting ?? mesh.history.unstored }
    // A clock that was set back postpones unloading.
    if !mesh.history.lives.contains(where: \.hasClockGoneBack) {
      try waitForRest()
      if mesh.regions[0].shape.relay == nil, loaded == nil, stage.dice.percent(25) {
        try sitOutAnOutage()
        try waitForRest()
      }
      // A rebuilt region lacks the messages of its earlier life, so it cannot acknowledge them for the others.
      if mesh.history.lives.count == mesh.regions.count {
        consume(in: stage.dice.pick(mesh.regions))
        try waitForRest()
        try checkRoamingBacklogs()
      }
    }
    mesh.history.hasApplications = true
    for region in mesh.regions { region.application = Application(region) }
    try stage.run(atMost: .seconds(60)) { mesh.unready }
  }

  func finish() {}

  // MARK: Rules

  private var visiting: String? { visitors.first { !$0.isDead }.map { "\($0.name) has not finished" } }

  private var loaded: String? {
    mesh.regions.flatMap(\.brokers).first { !$0.topics.isEmpty }.map { "\($0.name) keeps an idle topic loaded" }
  }

  /// Whether a relay asks for a refill: it holds messages for a rebuilt region, and their origin was rebuilt too.
  private var awaitsRefill: Bool {
    func isRebuilt(_ name: String) -> Bool { mesh.history.lives.count { $0.name == name } > 1 }
    var rows: [RelayStats] = []
    for topic in mesh.regions.flatMap(\.brokers).flatMap(\.topics) {
      stage.after(.zero, on: topic.eventLoop) { rows += topic.relayStats }
    }
    stage.world.run()
    return rows.contains {
      $0.state == .blocked && isRebuilt($0.origin) && isRebuilt($0.to) && $0.reason.contains("--lost \($0.origin)")
    }
  }

  /// Waits until no region has loaded the topic for five seconds, and every lag is known to be 0. A topic that goes on
  /// waiting for an operator's refill is not idle.
  private func waitForRest() throws {
    var since: NIODeadline = stage.now
    let patience: NIODeadline = stage.now + .seconds(80)
    try stage.run(atMost: .seconds(90)) {
      if stage.now > patience, visiting == nil, awaitsRefill { return nil }
      if let reason = visiting ?? loaded ?? mesh.unsettled {
        since = stage.now
        return reason
      }
      return stage.now - since < .seconds(5) ? "the regions load the idle topic again and again" : nil
    }
    if loaded == nil { stage.tally.note("topics at rest in all regions") }
  }

  /// A backlog for an unreachable region keeps no topic loaded, not even to be measured after a restart, and still arrives.
  private func sitOutAnOutage() throws {
    let origin: RegionLife = stage.dice.pick(mesh.regions)
    let other: RegionLife = stage.dice.pick(mesh.regions.filter { $0 !== origin })
    let cuts = [(origin, other), (other, origin)].map { mesh.trouble(from: $0.name, to: $1.name, for: .seconds(400)) }
    for cut in cuts { cut.isCut = true }
    for wire in origin.machines.flatMap(\.wires) where wire.other?.machine.region == other.name { wire.sever() }
    publish(in: origin)
    try waitUntilParked(in: origin, for: other)
    if stage.dice.percent(50), let broker = origin.owner() {
      if origin.metadata.records.keys.contains(where: { $0.hasPrefix(IdlePageRange.root) }) {
        stage.tally.note(.restartWithPages)
      }
      broker.crash(for: .seconds(1), losesPower: false)
      try waitUntilParked(in: origin, for: other)
    }
    stage.tally.note(.parkedBacklog)
    for cut in cuts { cut.isCut = false }
    try stage.run(atMost: .seconds(90)) { mesh.history.unstored }
  }

  private func waitUntilParked(in origin: RegionLife, for other: RegionLife) throws {
    var since: NIODeadline = stage.now
    try stage.run(atMost: .seconds(120)) {
      let link: LinkLag? = origin.brokers.lazy.compactMap { $0.lag?.links.first { $0.to == other.name } }.first
      let unknown: String? = link?.behindMessages ?? 0 > 0 ? nil : "R7: \(origin.name) does not report its backlog"
      if let reason = visiting ?? loaded.map({ "R9: \($0) during an outage" }) ?? unknown {
        since = stage.now
        return reason
      }
      return stage.now - since < .seconds(5) ? "R9: the regions load a topic that cannot send again and again" : nil
    }
  }

  private func checkRoamingBacklogs() throws {
    for region in mesh.regions {
      try region.operateAndWait("read the statistics of unloaded topics") { [stage] broker in
        let stats = await broker.statistics.idleTopicStats()[MeshShape.Kind.plain.name]?.subscriptions[Self.roaming]
        guard stats?.msgBacklog != 0 else { return }
        stage.fail("R11: \(region.name) has unloaded a copy with a backlog of \(stats?.msgBacklog ?? -1)")
      }
    }
  }

  // MARK: Visitors

  /// Runs `body` in a new client process, which then ends.
  private func visit(_ region: RegionLife, _ body: @escaping @Sendable (PulsarClient, Machine) async throws -> Void) {
    let machine = Machine("\(region.name)-visitor-\(visitors.count)", in: region.name, region.internet)
    visitors.append(machine)
    region.guests.append(machine)
    Application.connect(machine, to: region) { [stage] client in
      try await body(client, machine)
      stage.after(.zero) { machine.crash() }
    }
  }

  private func publish(in region: RegionLife) {
    let (count, history) = (stage.dice.number(1...3), OneThread(mesh.history))
    visit(region) { client, machine in
      var configuration = ProducerConfiguration()
      configuration.sendTimeout = nil
      let producer = try await client.producer(topic: MeshShape.Kind.plain.topic, configuration: configuration)
      for _ in 0..<count {
        let record = history.value.add(.plain, from: region, by: machine, only: nil)
        history.value.acknowledged(record, at: try await producer.send(Message(History.payload(record.number))))
      }
      await producer.close()
    }
  }

  private func consume(in region: RegionLife) {
    visit(region) { client, _ in
      var configuration = ConsumerConfiguration()
      (configuration.subscriptionType, configuration.initialPosition) = (.shared, .earliest)
      configuration.replicateSubscriptionState = true
      let consumer = try await client.consumer(
        topic: MeshShape.Kind.plain.topic, subscription: Self.roaming, configuration: configuration)
      do {
        while let message = try await consumer.receive(timeout: .milliseconds(500)) {
          _ = region.history.delivered(message, of: .plain, in: region)
          try await consumer.acknowledgeAndWait(message)
        }
      } catch {
        await consumer.close()
        throw error
      }
      await consumer.close()
    }
  }
}
