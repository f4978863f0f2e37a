import AdminClient
import Broker
import Catalog
import EventLoops
import MeshOperations
import Statistics
import TopicLog
import Topics

/// Takes applications through the steps of a ``Story``. The ``Witness`` and the ``Audit`` check what they see.
final class ApplicationScenario: Scenario, @unchecked Sendable {
  private let mesh: TopicSimulation
  private let story: Story
  private let witness: Witness
  private let admin: StoryOperator
  private let links: RelayOperator
  private let shop: Shop
  private let audit: Audit
  /// The standby that was last active, rebuilt or added. Failovers and refills prefer it.
  private var favorite: String?
  /// When the faults of the current step end.
  private var calm: NIODeadline

  init(_ mesh: TopicSimulation, _ story: Story) {
    (self.mesh, self.story, witness, calm) = (mesh, story, Witness(story, mesh), mesh.stage.now)
    (admin, links) = (StoryOperator(mesh, story), RelayOperator(mesh))
    shop = Shop(regions: admin.members, mesh, witness, Bank(mesh, witness, admin), StreamJobs(mesh, witness, admin))
    audit = Audit(mesh, witness, shop, admin)
  }

  private var stage: Stage { mesh.stage }
  private var dice: Dice { stage.dice }
  /// Where an operator changes the topic.
  private var leader: String { admin.active ?? admin.members[0] }

  /// The steps inject their own.
  var hasFaults: Bool { false }

  func start() throws {
    stage.note("STORY \(story.summary)")
    if let plot = story.transactions { stage.note("STORY with \(plot.summary)") }
    do { try play() } catch { witness.report("stopped", "\(error)") }
    stage.tally.note("seconds", Int(stage.now.uptimeNanoseconds / 1_000_000_000))
    guard witness.violations.isEmpty else {
      let lines: [String] = witness.violations.map(\.text) + (shop.jobs?.series.context ?? [])
      throw Violation(lines.flatMap { $0.split(separator: "\n") }.joined(separator: " | "))
    }
  }

  func finish() {}

  private func play() throws {
    try open()
    let leaks: TokenLeaks = TokenLeaks(mesh, admin)
    if try leaks.leak(percent: 50, disturb: disturb) {
      try stage.wait(calm - stage.now)
      try shop.awaitReady()
      try audit.settle()
    }
    for (index, step) in story.steps.enumerated() {
      try shop.jobs?.prepare(step: index)
      stage.note("STEP \(step)")
      guard !step.isEnding else {
        try conclude()
        try StoryEnding(mesh: mesh, witness: witness, shop: shop, admin: admin, audit: audit)
          .play(step, active: activeRegion(), standby: standby())
        return stage.tally.note("step \(step)")
      }
      if dice.percent(30) { dice.pick(shop.consumers).appetite = dice.number(0...2) }
      let slow: [LibraryConsumer] = shop.consumers.filter { $0.appetite != .max }
      // No region could commit it after the active one is wiped, and at rest it would keep its topic loaded.
      if step != .refillActive && step != .rest { try shop.bank?.writeCheckpoint(holdingAtMost: .seconds(10)) }
      try play(step)
      try endCheckpoint(after: step, before: story.steps.dropFirst(index + 1).first)
      for consumer in slow { consumer.appetite = .max }
      try stage.wait(calm - stage.now)
      try shop.awaitReady()
      shop.withEachProducer { [self] in
        $0.publishesWhenClosed = false
        if witness.remembersSequenceIDs { $0.replay() }
        if step != .compact && step != .subscribe { $0.publish() }
      }
      try audit.settle()
      witness.isForgetting = false
      try shop.jobs?.settle()
      stage.tally.note("step \(step)")
      try leaks.requireRefused()
      try leaks.leak(percent: 10)
    }
    try conclude()
    try shop.jobs?.close()
    try audit.finish()
    let settings: [Story.Feature] = [
      .thirdRegion, .allActive, .uploadedSchemas, .namespaceSubscriptions, .eventTime, .sharedCredentials,
    ]
    for feature in settings where story.has(feature) { stage.tally.note(feature) }
  }

  private func endCheckpoint(after step: Story.Step, before next: Story.Step?) throws {
    guard let bank = shop.bank else { return }
    guard step == .plannedFailover || step == .failoverAheadOfThird else { return bank.commitCheckpoint() }
    let staysOpen: Bool = [.plannedFailover, .forcedFailover, .disaster].contains(next)
    if !staysOpen, !story.has(.quorum), let former = favorite, former != admin.active, dice.percent(60) {
      return try bank.commitCheckpoint(aheadOf: former)
    }
    try bank.continueCheckpoint()
    if !staysOpen { bank.commitCheckpoint() }
  }

  private func open() throws {
    if story.has(.sharedCredentials) { try admin.enable(in: admin.members) }
    if !story.has(.allActive) { _ = try activeRegion() }
    for region in admin.members {
      let path: String = AdminClient.path(of: Witness.topic) + (story.has(.partitions) ? "/partitions" : "")
      try admin.send("PUT", path, body: story.has(.partitions) ? "\(shop.partitions)" : nil, in: region)
    }
    shop.deploy(try admin.newSchema(in: leader))
    shop.subscribe("cumulative", .cumulative)
    shop.subscribe("reader", .reader)
    shop.subscribe("view", .reader, readsCompacted: true)
    try shop.awaitReady()
    try shop.bank?.open()
    shop.withEachProducer { for _ in 0..<3 { $0.publish() } }
    try audit.settle()
    try shop.jobs?.open()
  }

  private func conclude() throws {
    for consumer in shop.consumers { consumer.appetite = .max }
    try audit.settle()
  }

  /// Notes the features that are seen to take effect.
  func check() {
    shop.bank?.check()
    for broker in mesh.regions.flatMap(\.brokers) {
      if broker.core?.broker.clientGate.isClosed == true { stage.tally.note(.closedStart) }
      if broker.lag?.links.contains(where: { $0.via?.isEmpty == false }) == true { stage.tally.note(.relays) }
      if broker.lag?.namespaces.contains(where: { $0.reason.contains("bandwidth limit") }) == true {
        stage.tally.note(.bandwidthLimit)
      }
    }
  }

  private func play(_ step: Story.Step) throws {
    switch step {
    case .plannedFailover: try failOver(to: standby())
    case .forcedFailover, .disaster: try force(losingDisks: step == .disaster)
    case .failoverAheadOfThird: try failOverAheadOfThird()
    case .refill, .refillActive:
      let active: RegionLife = try activeRegion()
      try audit.settle()
      // The region that keeps void output is more dangerous as a source.
      if step == .refill, shop.bank?.voidOutput.isEmpty == false {
        favorite = candidates.first { $0 != active.name && $0 != favorite }
      }
      let target: RegionLife = step == .refill ? standby() : active
      wipe(target)
      if step == .refill { shop.bank?.expectVerdicts(in: admin.region(target.name)) }
      try refill(target.name)
    case .replace:
      let target: RegionLife = try activeRegion()
      witness.isForgetting = true
      // A source behind a relay can see the deletion before it gets the order.
      if story.has(.trimming) || story.has(.relays) { mesh.history.partlyRefilled.insert(target.name) }
      disturb()
      shop.jobs?.expectReplacement()
      try admin.refill(target.name, replacing: Witness.topic)
      // The new copy has no view.
      if story.has(.trimming) { admin.onFailoverOutput = { [unowned self] in resumeTables(namedIn: $0) } }
    case .addRegion:
      disturb()
      try admin.enable(in: mesh.shape.regions)
      favorite = admin.members.last
      audit.noteJoined(standby())
    case .restart:
      shop.deploy()
      try shop.awaitReady()
      shop.withEachProducer { $0.publishesWhenClosed = true }
      for broker in admin.region(leader).brokers { broker.stop() }
      try stage.wait(.seconds(1))
      disturb()
    case .wander:
      for client in shop.clients { client.regions.reverse() }
      if dice.percent(70) { shop.deploy() }
    case .evolve:
      disturb()
      try admin.newSchema(in: leader).map(shop.deploy)
      try admin.newSchema(in: leader).map(shop.switchSchema)
    case .grow: try grow()
    case .compact: try compact()
    case .subscribe:
      let count: Int = shop.consumers.count
      shop.subscribe("slow-table-\(count)", dice.pick([.cumulative, .individual]), readsCompacted: true).appetite = 2
      shop.subscribe("table-\(count)", .individual, readsCompacted: true)
    case .pause, .fillBacklog: try pause(untilFull: step == .fillBacklog)
    case .rest:
      shop.setUnreachable(Set(admin.members))
      try stage.wait(.seconds(8)) { mesh.regions.flatMap(\.brokers).allSatisfy(\.topics.isEmpty) }
      if admin.region(leader).brokers.allSatisfy(\.topics.isEmpty) { stage.tally.note(.idleUnloading) }
      if dice.percent(50) { try failOver(to: standby()) }
      shop.setUnreachable([])
    case .failBackWithoutHistory, .separate, .removeLink: break
    }
  }

  /// Schedules messages and faults for the next moments.
  private func disturb() {
    shop.publish(3, withinMs: 500)
    calm = max(calm, stage.now + .milliseconds(500))
    let faults: [Fault] = Fault.allCases.filter { ![.rebuiltRegion, .intruder, .applicationCrash].contains($0) }
    for fault in dice.pick(story.has(.faults) ? dice.number(1...2) : 0, of: faults) {
      let (time, length): (TimeAmount, TimeAmount) = (stage.milliseconds(0...500), stage.milliseconds(100...2000))
      stage.after(time) { self.shop.publish(1, withinMs: 0) }
      stage.after(time + .nanoseconds(mesh.shape.roundTrip.nanoseconds / 2) + stage.microseconds(0...3000)) { [self] in
        fault.inject(into: mesh, dice.pick(admin.regions), for: length)
        stage.tally.note(.faults)
      }
      calm = max(calm, stage.now + time + length)
    }
    guard story.has(.faults), story.has(.offload), dice.percent(50) else { return }
    let outage: TimeAmount = stage.milliseconds(500...3000)
    dice.pick(StoreFault.allCases).inject(into: dice.pick(admin.regions), for: outage)
    calm = max(calm, stage.now + outage)
  }

  // MARK: Failovers

  /// Gives the namespace an active region if it has none.
  private func activeRegion() throws -> RegionLife {
    if admin.active == nil {
      try admin.failOver(to: dice.pick(candidates))
      // A forced failover could tear the transactions from before.
      try shop.bank?.settle()
    }
    return admin.region(leader)
  }

  private func standby() -> RegionLife {
    admin.region(favorite ?? dice.pick(candidates.filter { $0 != admin.active }))
  }

  /// The regions that can become active.
  private var candidates: [String] { admin.members.filter { $0 != story.transactions?.plainPeer } }

  private func failOver(to target: RegionLife) throws {
    favorite = admin.active
    shop.withEachProducer { $0.publishesWhenClosed = self.dice.percent(50) }
    disturb()
    try admin.failOver(to: target.name) { self.shop.publish(1, withinMs: 20) }
  }

  private func failOverAheadOfThird() throws {
    let (old, target): (RegionLife, RegionLife) = (try activeRegion(), standby())
    guard let third = admin.regions.first(where: { $0 !== old && $0 !== target }) else { return }
    let isPaused: Bool = dice.percent(35)
    if isPaused { try admin.setPaused(true, from: old.name, to: third.name) } else { links.cut(old, from: third) }
    shop.withEachProducer { $0.publish() }
    try failOver(to: target)
    shop.withEachProducer { $0.publish() }
    try stage.wait(.seconds(story.has(.relays) ? 4 : 1))
    if dice.percent(50) {
      try shop.bank?.continueCheckpoint()
      try failOver(to: old)
    }
    if isPaused { try admin.setPaused(false, from: old.name, to: third.name) } else { links.heal() }
  }

  /// Both sides of a cut accept messages and register schemas.
  private func force(losingDisks: Bool) throws {
    let (old, target): (RegionLife, RegionLife) = (try activeRegion(), standby())
    let first: Int = witness.events.count
    (witness.isSplit, witness.isForgetting, favorite) = (true, true, old.name)
    shop.publish(2, withinMs: 250)
    shop.bank?.work(withinMs: 0)
    for other in admin.regions where other !== old {
      stage.after(stage.milliseconds(0...240)) { self.links.cut(old, from: other) }
    }
    try stage.wait(.milliseconds(250))
    // Under a quorum, neither side can confirm a schema.
    let evolves: Bool = dice.percent(60) && !witness.story.has(.quorum)
    if evolves { try admin.newSchema(in: old.name).map(shop.switchSchema) }
    shop.bank?.work(withinMs: 100)
    shop.withEachProducer { $0.publish() }
    try stage.wait(.milliseconds(500))

    var outage: Internet.Trouble?
    if losingDisks {
      shop.setUnreachable([old.name])
      old.lose()
    } else if dice.percent(50) {
      // The command cannot fence the region, and one application may stay there.
      outage = mesh.trouble(from: Operator.office, to: old.name, for: .hours(1))
      outage?.isCut = true
      for client in dice.pick(dice.number(1...2), of: shop.clients) { client.unreachable = [old.name] }
    }
    if losingDisks { shop.publish(3) } else { disturb() }
    try admin.failOver(to: target.name, isForced: true)
    // Without a restart, Java keeps using a version that only the old region knows.
    if evolves, let next = try admin.newSchema(in: target.name), losingDisks || dice.percent(60) { shop.deploy(next) }
    try stage.wait(.seconds(1)) { shop.isReady }
    shop.withEachProducer { $0.publish() }
    try stage.wait(.milliseconds(500))
    try shop.jobs?.inspect(target)
    links.heal()
    outage?.isCut = false
    if losingDisks {
      for event in witness.events[first...] where event.attempts.last == old.number && event.acknowledgedAt != nil {
        if !story.has(.quorum) { event.mayBeLost = true }
      }
      wipe(old)
      try refill(old.name)
      for third in admin.regions where third !== target && third.name != old.name {
        try complete(third, from: target, after: first)
      }
    }
    try stage.run(atMost: .seconds(30)) {
      admin.regions.first { $0.home(of: .moving).region != target.name }.map { "\($0.name) misses the failover" }
    }
    shop.setUnreachable([])
    try stage.wait(calm - stage.now)
    for event in witness.events[first...] where event.attempts.contains(old.number) { event.isLate = true }
    try audit.settle()
    witness.isSplit = false
  }

  // MARK: Refills

  private func wipe(_ region: RegionLife) {
    shop.jobs?.series.forgetPromises()
    if region.name != admin.active { favorite = region.name }
    witness.isForgetting = true
    if story.has(.trimming) { mesh.history.partlyRefilled.insert(region.name) }
    // Without a closed start, the operator keeps the clients away.
    shop.setUnreachable(story.has(.closedStart) ? [] : [region.name])
    mesh.rebuild(region, staysEmpty: true)
    admin.region(region.name).startsClosed = story.has(.closedStart)
  }

  private func refill(_ region: String) throws {
    try stage.wait(.milliseconds(250))
    disturb()
    try admin.refill(region)
    if story.has(.closedStart) { try admin.open(region) }
    audit.noteJoined(admin.region(region))
    shop.setUnreachable([])
  }

  /// Only the target of a forced failover collects a lost region's last messages. `lag` asks for the refill of the others.
  private func complete(_ third: RegionLife, from target: RegionLife, after first: Int) throws {
    let stranded: [Event] = witness.events[first...].filter { $0.attempts.first != target.number }
    var lacking: Event? { stranded.first { $0.isStored(in: target) && !$0.isStored(in: third) } }
    try stage.wait(.seconds(6)) { lacking == nil }
    if try !admin.findings().contains(where: { $0.severity >= .warning }), let lacking {
      witness.report("R7, survivors", "lag says OK, although \(third.name) lacks \(lacking)")
    }
    // Copies without a receipt, and the messages of other applications, can be stranded as well.
    try admin.refill(third.name)
    audit.noteJoined(third)
  }

  // MARK: The topic

  private func compact() throws {
    disturb()
    let regions: [String] = admin.members.filter { $0 == leader || dice.percent(story.has(.trimming) ? 85 : 30) }
    try admin.compact((0..<shop.partitions).map(witness.topic), in: regions)
    guard story.has(.trimming) else { return }
    if regions != admin.members { admin.onFailoverOutput = { [unowned self] in resumeTables(namedIn: $0) } }
    try conclude()
    try stage.wait(.milliseconds(2500))
  }

  /// Does what a refused failover asks for. In a region without a view, a table that has been disconnected counts as a consumer
  /// of the log, which would skip what the target has trimmed.
  private func resumeTables(namedIn lines: [String]) {
    for consumer in shop.consumers where consumer.readsCompacted && consumer.appetite != .max {
      if lines.contains(where: { $0.contains(" \(consumer.name) on ") && $0.contains("starts after messages") }) {
        stage.note("OPERATOR lets \(consumer.name) catch up")
        consumer.appetite = .max
        // A rest has stopped the applications.
        if shop.clients.allSatisfy({ $0.unreachable == Set(admin.members) }) { shop.setUnreachable([]) }
      }
    }
  }

  /// A new partition has an operator's subscription with its settings.
  private func grow() throws {
    let (region, name): (RegionLife, String) = (try activeRegion(), "archive-\(shop.partitions)")
    let path: String = AdminClient.path(of: Witness.topic)
    try admin.send(
      "PUT", "\(path)/subscription/\(name)", query: ["replicated": "true"],
      body: #"{"ledgerId":-1,"entryId":-1,"properties":{"team":"audit"}}"#, in: region.name)
    cutOffStandby(of: region)
    disturb()
    try admin.send("POST", "\(path)/partitions", body: "\(shop.partitions + 1)", in: region.name)
    stage.after(.seconds(1)) { self.links.heal() }
    calm = max(calm, stage.now + .seconds(1))
    try shop.discoverPartition()
    let stats: TopicStats = try admin.get(
      AdminClient.path(of: witness.topic(shop.partitions - 1)) + "/stats", in: region.name)
    if stats.subscriptions[name]?.isReplicated != true
      || stats.subscriptions[name]?.subscriptionProperties["team"] == nil
    {
      witness.report("R14, new partitions", "the subscription \(name) has lost its replication or its properties")
    }
    stage.tally.note(.partitions)
    // A failover rightly refuses a target that has trimmed the start of this backlog, until a consumer has read it.
    let copies: [Topic] = admin.regions.filter { $0 !== region }.flatMap(\.brokers).flatMap(\.topics)
    func hasTrimmed(_ copy: Topic) -> Bool {
      (try? stage.world.run(on: copy.eventLoop, limit: .seconds(2)) {
        try await copy.onLoop { $0.log.trimmedThrough > .earliest }
      }) != false
    }
    guard story.has(.trimming), story.has(.idleUnloading) || copies.contains(where: hasTrimmed) else { return }
    try admin.send("POST", "\(path)/subscription/\(name)/skip_all", in: region.name)
  }

  /// Cuts the links of a standby that a client is configured with. Otherwise replication would bring it the new partition
  /// count before the client asks, and an answer from its own metadata would be right.
  private func cutOffStandby(of active: RegionLife) {
    let standbys: [RegionLife] = shop.clients.map { admin.region($0.regions[0]) }
      .filter { $0 !== active && $0.home(of: .moving).region == active.name }
    for standby in dice.pick(1, of: standbys) {
      for other in admin.regions where other !== standby { links.cut(standby, from: other) }
    }
  }

  private func pause(untilFull: Bool) throws {
    let (source, target): (RegionLife, String) = (
      admin.region(leader), dice.pick(admin.members.filter { $0 != leader })
    )
    try admin.setPaused(true, from: source.name, to: target)
    shop.withEachProducer { $0.publish() }
    var isFull: Bool {
      source.brokers.contains { $0.lag?.namespaces.contains { $0.backlogLimit?.isReached == true } == true }
    }
    if untilFull { try stage.wait(.seconds(13)) { isFull } }
    if isFull { stage.tally.note(.backlogLimit) }
    disturb()
    try stage.wait(.seconds(1))
    try admin.setPaused(false, from: source.name, to: target)
  }
}
