import AdminClient
import Catalog
import Election
import EventLoops
import Failover

/// Takes the applications of a ``Story`` through an ``ElectionPlot``. ``VoteHistory`` checks safety, and each step checks
/// that the namespace moves or stays, and how soon it serves again.
final class ElectionScenario: Scenario, @unchecked Sendable {
  /// Longer than a promise and an election, so that a wrong one would have happened.
  private static let patience: TimeAmount = .seconds(14)
  /// Clients can wait twice for a request in a region that has stopped serving.
  private static let reconnection: TimeAmount = .seconds(15)

  private let mesh: TopicSimulation
  private let plot: ElectionPlot
  private let witness: Witness
  private let admin: StoryOperator
  private let shop: Shop
  private let audit: Audit
  private let votes: VoteHistory
  private let electorate: Electorate
  private var isPublishing: Bool = false
  /// Topics that no broker may load at the moment.
  private var idleTopics: [TopicName] = []

  init(_ mesh: TopicSimulation, _ story: Story, _ plot: ElectionPlot) {
    (self.mesh, self.plot, witness, admin) = (mesh, plot, Witness(story, mesh), StoryOperator(mesh, story))
    (votes, electorate) = (VoteHistory(mesh, witness, plot), Electorate(mesh, plot))
    shop = Shop(regions: admin.members, mesh, witness, Bank(mesh, witness, admin), StreamJobs(mesh, witness, admin))
    audit = Audit(mesh, witness, shop, admin)
  }

  private var stage: Stage { mesh.stage }
  private var dice: Dice { stage.dice }
  private var active: RegionLife { admin.region(admin.active ?? admin.members[0]) }
  /// The first to stand for election.
  private var standby: RegionLife { mesh.regions.filter { $0 !== active }[0] }

  /// The steps inject their own.
  var hasFaults: Bool { false }

  func start() throws {
    stage.note("STORY \(plot.summary)")
    do { try play() } catch { witness.report("stopped", "\(error)") }
    stage.tally.note("seconds", Int(stage.now.uptimeNanoseconds / 1_000_000_000))
    guard !witness.violations.isEmpty else { return }
    let complaints: [String] = witness.violations.map(\.text)
    let journal: [String] = votes.journal.suffix(12)
    let lines: [String] = complaints + [plot.summary] + (shop.jobs?.series.context ?? electorate.describe() + journal)
    throw Violation(lines.flatMap { $0.split(separator: "\n") }.joined(separator: " | "))
  }

  func finish() {}

  func check() {
    shop.bank?.check()
    for broker in idleTopics.isEmpty ? [] : mesh.regions.flatMap(\.brokers) {
      guard let topic = broker.topics.first(where: { idleTopics.contains($0.name) }) else { continue }
      witness.report("idle topics", "the failover makes \(broker.name) load \(topic.name)")
    }
  }

  private func play() throws {
    try open()
    for step in plot.steps {
      votes.note("STEP \(step)")
      if dice.percent(40), let schema = try admin.newSchema(in: active.name) {
        shop.switchSchema(to: schema)
        shop.withEachProducer { $0.publish() }
        try audit.settle()
      }
      let first: Int = witness.events.count
      if step != .promise { try shop.bank?.writeCheckpoint(holdingAtMost: .seconds(30)) }
      isPublishing = true
      try play(step)
      if step == .plannedFailover { try shop.bank?.continueCheckpoint() }
      shop.bank?.commitCheckpoint()
      if !step.isEnding {
        try recover(after: first)
        try WithdrawalCheck(mesh, witness, plot).run(partitions: shop.partitions)
        try shop.jobs?.settle()
      }
      guard witness.violations.isEmpty else { return }
      stage.tally.note("election \(step)")
    }
    guard plot.comparesRegions else { return }
    try shop.jobs?.close()
    try disable()
    votes.allowsMove = true
    try audit.finish()
  }

  private func open() throws {
    if plot.hasWitness { try electorate.startWitness() }
    if witness.story.has(.sharedCredentials) { try admin.enable(in: admin.members) }
    let isPartitioned: Bool = witness.story.has(.partitions)
    for region in admin.members {
      let path: String = AdminClient.path(of: Witness.topic) + (isPartitioned ? "/partitions" : "")
      try admin.send("PUT", path, body: isPartitioned ? "\(shop.partitions)" : nil, in: region)
    }
    try enable()
    shop.deploy(try admin.newSchema(in: active.name))
    shop.subscribe("cumulative", .cumulative)
    shop.subscribe("view", .reader, readsCompacted: true)
    try shop.awaitReady()
    try shop.bank?.open()
    shop.withEachProducer { $0.publish() }
    try shop.jobs?.open()
    try recover(after: 0)
    keepPublishing()
  }

  private func enable() throws {
    let region: String = dice.pick(admin.members)
    votes.allowsMove = true
    try electorate.enable(
      [Witness.topic.namespace], active: region, allowsLoss: plot.durability.allowsLoss,
      messageIDs: admin.messageIDs.take())
    admin.noteActive(region)
    if votes.latest?.holder != region || votes.latest?.eligibleStandbys.isEmpty != false {
      throw Violation("`enable` returns before \(region) holds the mandate with an eligible standby")
    }
  }

  private func disable() throws {
    try electorate.disable()
    guard let voter = electorate.voters.first(where: { $0.vote != nil }) else { return }
    throw Violation("`disable` leaves the vote of \(voter.name)")
  }

  private func keepPublishing() {
    if isPublishing { shop.publish(1) }
    stage.after(.milliseconds(700)) { self.keepPublishing() }
  }

  private func play(_ step: ElectionPlot.Step) throws {
    switch step {
    case .kill: try strike(.kill)()
    case .isolate: try strike(.isolate)()
    case .mute: try strike(.mute)()
    case .freeze: try strike(.freeze)()
    // Its renewals go on for three seconds.
    case .deafen: try strike(.deafen, takesAtMost: .seconds(25))()
    // The write check fails for 15 seconds, and the winner then tries to drain the region.
    case .sicken: try strike(.sicken, takesAtMost: .seconds(28))()
    // The seat ends within three seconds. An elector that outlived it would keep renewing, so no standby could win.
    case .loseMetadata: try strike(.loseMetadata, takesAtMost: .seconds(25))()
    case .stopClock: try strike(.stopClock)()
    case .killBesideIdleTopics: try killBesideIdleTopics()
    case .loseForGood: try loseForGood()
    case .stopInTurn, .killInTurn:
      try replaceActive(isClean: step == .stopInTurn)
      try recover(after: witness.events.count)
      isPublishing = true
      try replaceActive(isClean: step == .stopInTurn)
    case .failBack: try failBack()
    case .promise: try testPromise()
    case .cutLink:
      let ends: [RegionLife] = dice.percent(60) ? [active, standby] : electorate.voters
      let pair: [RegionLife] = dice.pick(2, of: ends)
      try cut(from: pair[0], to: pair[1])
    case .cutEachLink:
      for from in electorate.voters {
        for to in electorate.voters where to !== from && (from === active || to === active) {
          try cut(from: from, to: to)
          try recover(after: witness.events.count)
          isPublishing = true
        }
      }
    case .loseStandby: try endure(begin(dice.pick([.kill, .freeze]), in: standby), affectsQuorum: true)
    case .loseWitness: try endure(begin(.kill, in: electorate.witness ?? standby), affectsQuorum: !plot.hasWitness)
    case .wipeWitness:
      try electorate.startWitness()
      try stage.run(atMost: .seconds(15)) { electorate.witness?.vote == nil ? "the witness does not enrol" : nil }
    case .restart:
      let voter: RegionLife = dice.pick(electorate.voters + [active])
      votes.note("FAULT \(voter.name) restarts")
      for broker in voter.brokers {
        if dice.percent(50) { broker.stop() } else { broker.crash(for: .milliseconds(300)) }
      }
      try stage.wait(.milliseconds(500))
      try expectReceipt(within: Self.reconnection)
    case .changeLeader: try changeLeader()
    case .addNamespaces: try ElectionTraffic(mesh: mesh, admin: admin, electorate: electorate, votes: votes).check()
    case .plannedFailover:
      votes.allowsMove = true
      shop.publish(3, withinMs: 500)
      try failOver(to: dice.pick(mesh.regions.filter { $0 !== active }), isForced: false)
    case .forcedFailover:
      expectTakeover()
      let end: () -> Void = begin(.kill, in: active)
      try failOver(to: standby, isForced: true)
      if plot.survivesLoss { try expectReceipt(within: Self.reconnection) }
      end()
    case .disable:
      try disable()
      try expectReceipt(within: .seconds(3))
      try enable()
    case .bypassVoters:
      try electorate.bypass(activating: standby)
      try electorate.claimDrained(active, to: standby)
      try stage.wait(.seconds(2))
    case .storm: try storm()
    }
  }

  // MARK: Faults of the active region

  /// Returns the function that ends the outage, after the namespace has moved or has had time to.
  private func strike(_ outage: Outage, takesAtMost limit: TimeAmount = .seconds(18)) throws -> () -> Void {
    let (old, isDamped): (RegionLife, Bool) = (active, votes.latest?.damping.isWaiting == true)
    guard !plot.isObserving, !isDamped else { return try strikeInVain(outage) }
    expectTakeover()
    // A receipt that waits while the bookies fail would make the standby ineligible.
    if outage == .sicken { try rest() } else { shop.publish(3, withinMs: 40) }
    stage.world.advanceTime(by: stage.milliseconds(0...60))
    isPublishing = true
    votes.trustsClocks = outage != .stopClock
    var ends: [() -> Void] = [begin(outage, in: old)]
    if outage == .stopClock, let heir = votes.latest?.eligibleStandbys.first, dice.percent(75) {
      // The old region does not hear of the election, and a third region may go on confirming its messages.
      votes.note("FAULT \(old.name) is cut from \(heir)")
      ends += [Outage.cut(from: old.name, to: heir, in: mesh), Outage.cut(from: heir, to: old.name, in: mesh)]
    }
    try stage.run(atMost: limit) {
      votes.latest?.holder == old.name || votes.latest?.takeover != nil ? "no region takes over from \(old.name)" : nil
    }
    stage.tally.note("automatic failovers")
    // Clients have no reason to leave a region whose clock has stopped.
    if plot.survivesLoss, outage != .stopClock { try expectReceipt(within: Self.reconnection) }
    try stage.wait(.seconds(outage == .stopClock ? 3 : 1))
    votes.checkNoLoss()
    if plot.survivesLoss, let heir = votes.latest?.holder { try shop.jobs?.inspect(admin.region(heir)) }
    return { for end in ends { end() } }
  }

  /// A standby must say that it would have taken over, and must not do it.
  private func strikeInVain(_ outage: Outage) throws -> () -> Void {
    let first: Int = witness.events.count
    witness.isSplit = true
    let end: () -> Void = begin(outage, in: active)
    try stage.wait(Self.patience)
    let kind: String = plot.isObserving ? "observed" : "withheld"
    let states: [AutoFailoverState] = mesh.regions.filter { $0 !== active }.compactMap(electorate.state)
    if !states.flatMap(\.decisions).contains(where: { $0.kind == kind }) {
      witness.report("decisions", "no standby has a decision of the kind \(kind)")
    }
    if plot.isObserving, plot.durability == .asynchronous { checkWaits(after: first, limit: .seconds(2)) }
    return end
  }

  private func loseForGood() throws {
    let (old, first): (RegionLife, Int) = (active, witness.events.count)
    _ = try strike(.kill)
    isPublishing = false
    for event in witness.events[first...] where plot.durability.allowsLoss && event.attempts.last == old.number {
      event.mayBeLost = true
    }
    try witness.expect(shop.consumers.map { consumer in ("R14, \(consumer.name)", { consumer.fault }) })
    // Without a quorum, no transaction can end.
    guard plot.survivesLoss, let bank = shop.bank, let heir = votes.latest?.holder else { return }
    admin.noteActive(heir)
    bank.commitCheckpoint()
    try bank.settle(in: [active])
  }

  /// A clean stop needs no election and is not damped. Damping delays the replacement of a dead region by 20 seconds.
  private func replaceActive(isClean: Bool) throws {
    let (old, damping): (RegionLife, Damping?) = (active, votes.latest?.damping)
    // The voters must have heard that all of them can store again.
    try stage.wait(.seconds(6))
    if isClean { votes.allowsMove = true } else { expectTakeover() }
    for broker in old.brokers {
      broker.outages += 1
      if isClean {
        stage.after(stage.milliseconds(0...300)) { broker.handOverAndStop() }
      } else {
        broker.crash(for: .milliseconds(100))
      }
    }
    try stage.run(atMost: .seconds(isClean ? 9 : damping?.isWaiting == true ? 38 : 18)) {
      votes.latest?.holder == old.name || votes.latest?.takeover != nil ? "no region replaces \(old.name)" : nil
    }
    try expectReceipt(within: isClean ? .seconds(5) : Self.reconnection)
    if isClean, votes.latest?.damping != damping {
      throw Violation("the clean stop of \(old.name) counts toward damping")
    }
    try stage.run(atMost: .seconds(12)) {
      old.brokers.allSatisfy { $0.machine?.isDead == true } ? nil : "\(old.name) does not stop"
    }
    for broker in old.brokers { broker.outages -= 1 }
  }

  private func failBack() throws {
    let (preferred, first): (RegionLife, Int) = (active, witness.events.count)
    try strike(.kill)()
    try recover(after: first)
    try stage.wait(.seconds(500))
    votes.allowsMove = true
    try stage.run(atMost: .seconds(160)) { votes.latest?.holder == preferred.name ? nil : "no failback" }
  }

  private func testPromise() throws {
    (witness.isSplit, witness.isForgetting) = (true, true)
    let check: PromiseCheck = PromiseCheck(
      mesh: mesh, admin: admin, electorate: electorate, votes: votes, shop: shop, witness: witness,
      expectReceipt: expectReceipt)
    let survivors: [RegionLife] = try check.run(plot.sickness ?? .none)
    isPublishing = false
    try witness.expect(shop.consumers.map { consumer in ("R19, \(consumer.name)", { consumer.fault }) })
    try stage.run(atMost: .seconds(20)) { [witness] in
      survivors.lazy.compactMap { region in
        witness.events.first { $0.mustSurvive && !$0.isStored(in: region) }.map { "R20: \(region.name) lacks \($0)" }
      }.first
    }
    try shop.bank?.settle(in: survivors)
  }

  private func killBesideIdleTopics() throws {
    let topics: [TopicName] = try (0..<3).map { try TopicName("\(Witness.topic)-idle-\($0)") }
    for region in admin.members {
      for topic in topics { try admin.send("PUT", AdminClient.path(of: topic), in: region) }
    }
    try stage.wait(.seconds(1))
    try stage.run(atMost: .seconds(15)) {
      mesh.regions.flatMap(\.brokers).flatMap(\.topics).first { topics.contains($0.name) }
        .map { "\($0.name) is not unloaded" }
    }
    // A backup loads every topic for a new base, which is due once per keep period.
    idleTopics = mesh.shape.backup?.policy.keepMs ?? .max < 60_000 ? [] : topics
    let end: () -> Void = try strike(.kill)
    // A broker that starts checks its unloaded topics.
    idleTopics = []
    end()
  }

  private func failOver(to target: RegionLife, isForced: Bool) throws {
    try admin.failOver(to: target.name, isForced: isForced)
    if votes.latest?.holder != target.name { throw Violation("the failover to \(target.name) bypasses the voters") }
  }

  // MARK: Faults that move nothing

  private func cut(from: RegionLife, to: RegionLife) throws {
    votes.note("FAULT \(from.name) cannot send to \(to.name)")
    let affectsQuorum: Bool = from !== electorate.witness && to !== electorate.witness
    try endure(Outage.cut(from: from.name, to: to.name, in: mesh), affectsQuorum: affectsQuorum)
  }

  private func endure(_ end: () -> Void, affectsQuorum: Bool) throws {
    let first: Int = witness.events.count
    try stage.wait(Self.patience)
    if !affectsQuorum || plot.survivesLoss { checkWaits(after: first, limit: .seconds(affectsQuorum ? 9 : 2)) }
    end()
  }

  private func changeLeader() throws {
    let kinds: [String] = ["crashes", "freezes", "loses its metadata"]
    guard plot.hasLongSessions else {
      return try loseElector(of: dice.percent(75) ? active : standby, dice.pick(kinds))
    }
    for kind in kinds { try loseElector(of: active, kind) }
  }

  private func loseElector(of region: RegionLife, _ kind: String) throws {
    guard let leader = electorate.leader(of: region), let machine = leader.machine, let metadata = leader.metadata
    else { throw Violation("\(region.name) has no elector") }
    votes.note("FAULT the elector \(leader.name) \(kind)")
    // It stays away for longer than the promises last, and the history reports any election.
    let absence: TimeAmount = .seconds(13)
    if kind == "crashes" { leader.crash(for: absence, losesPower: dice.percent(50)) }
    if kind == "freezes" { machine.process.isStopped = true }
    metadata.isCut = kind == "loses its metadata"
    try stage.wait(absence)
    guard let next = electorate.leader(of: region), next.machine !== machine else {
      throw Violation("no other broker of \(region.name) runs the elector")
    }
    (machine.process.isStopped, metadata.isCut) = (machine.isDead, false)
    // Whatever the old elector still does on its return has happened by then.
    try stage.wait(.seconds(5))
    try expectReceipt(within: .seconds(5))
  }

  // MARK: Anything

  private func storm() throws {
    expectTakeover()
    var calm: TimeAmount = .zero
    for index in 0..<dice.number(2...4) {
      let start: TimeAmount = stage.milliseconds(0...index * 6000)
      let length: TimeAmount = stage.milliseconds(index == 0 ? 7000...15_000 : 500...12_000)
      calm = max(calm, start + length)
      stage.after(start) { [self] in
        let holder: RegionLife = admin.region(votes.latest?.holder ?? active.name)
        let victim: RegionLife = dice.percent(50) ? holder : dice.pick(electorate.voters)
        guard dice.percent(25) else {
          return stage.after(length, begin(dice.pick([.kill, .freeze, .isolate, .deafen, .mute, .sicken]), in: victim))
        }
        let other: String = dice.pick(mesh.shape.voters.filter { $0 != victim.name })
        votes.note("FAULT \(victim.name) cannot send to \(other)")
        stage.after(length, Outage.cut(from: victim.name, to: other, in: mesh))
      }
    }
    let faults: [Fault] = Fault.allCases.filter { ![.rebuiltRegion, .intruder, .applicationCrash].contains($0) }
    for fault in dice.pick(dice.number(0...3), of: faults) {
      // Around the time of an election.
      let (start, length): (TimeAmount, TimeAmount) = (
        stage.milliseconds(8000...13_000), stage.milliseconds(100...2000)
      )
      calm = max(calm, start + length)
      stage.after(start) { [self] in fault.inject(into: mesh, dice.pick(mesh.regions), for: length) }
    }
    try stage.wait(calm)
  }

  private func begin(_ outage: Outage, in voter: RegionLife) -> () -> Void {
    votes.note("FAULT \(outage) \(voter.name)")
    let end: () -> Void = outage.begin(in: voter, of: mesh)
    return { [votes] in
      votes.note("END of \(outage) \(voter.name)")
      end()
    }
  }

  // MARK: What is waited for

  /// The old region may keep messages and schemas to itself until it returns.
  private func expectTakeover() {
    (votes.allowsMove, witness.isSplit, witness.isForgetting) = (true, true, true)
  }

  private func expectReceipt(within limit: TimeAmount) throws {
    let first: Int = witness.events.count
    shop.withEachProducer { $0.publish() }
    try stage.run(atMost: limit) {
      witness.events[first...].contains { $0.acknowledgedAt != nil } ? nil : "no producer gets a receipt"
    }
  }

  private func checkWaits(after first: Int, limit: TimeAmount) {
    guard
      let slow = witness.events[first...].first(where: { ($0.acknowledgedAt ?? stage.now) - $0.publishedAt > limit })
    else { return }
    witness.report("pause", "\(slow) waits for its receipt for more than \(limit.nanoseconds / 1_000_000) ms")
  }

  private func rest() throws {
    isPublishing = false
    try stage.wait(.milliseconds(250))
    try audit.settle()
  }

  /// Waits until the voters agree, every standby is eligible, and every message is everywhere.
  private func recover(after first: Int) throws {
    try stage.run(atMost: .seconds(40)) { disagreement }
    try expectReceipt(within: .seconds(30))
    try stage.run(atMost: .seconds(40)) { disagreement }
    votes.latest.map { admin.noteActive($0.holder) }
    try rest()
    for event in witness.events[first...] where witness.isSplit && votes.allowsMove {
      // A lossless election can leave only a copy without a receipt behind.
      event.isLate =
        plot.durability.allowsLoss ? event.firstEpoch < witness.epoch(of: active) : event.attempts.count > 1
    }
    witness.isForgetting = false
    (votes.allowsMove, votes.trustsClocks, witness.isSplit) = (false, true, false)
  }

  private var disagreement: String? {
    guard let latest = votes.latest else { return "there is no mandate" }
    if latest.takeover != nil || latest.successor != nil { return "the failover to \(latest.holder) does not end" }
    if latest.eligible.count < latest.policy.regions.count { return "a standby does not become eligible" }
    if let voter = electorate.voters.first(where: { $0.vote?.mandate.version != latest.version }) {
      return "\(voter.name) does not learn the newest mandate"
    }
    if let voter = electorate.voters.first(where: { $0.vote?.promised != latest.version.term }) {
      return "\(latest.holder) does not win \(voter.name) back"
    }
    let homes: [NamespaceHome] = mesh.regions.map { $0.home(of: .moving) }
    return homes.allSatisfy { $0.region == latest.holder && $0.transition == nil }
      ? nil : "a region does not follow the failover to \(latest.holder)"
  }
}
