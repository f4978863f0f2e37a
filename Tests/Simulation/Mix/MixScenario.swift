import AdminClient
import Catalog
import EventLoops

/// Runs the steps of a ``Mix``, and then its ``Ending``. Its tasks run on the applications' loop, which no fault stops.
final class MixScenario: Scenario, @unchecked Sendable {
  private let sites: Deployment
  private let witness: Witness
  private let judge: Judge
  private let workload: Workload
  private let commands: Commands
  private let repairs: Repairs
  private let balanced: BalancedClient
  private var votes: VoteHistory?
  private var isPublishing: Bool = true
  /// Work does not count, because it can wait for a remedy.
  private var runningSteps: Int = 0

  init?(_ mesh: TopicSimulation) {
    guard let mix = mesh.shape.mix else { return nil }
    witness = Witness(mix.settings, mesh)
    sites = Deployment(mesh, mix)
    judge = Judge(sites)
    (workload, commands) = (Workload(sites, judge, witness), Commands(sites, judge))
    repairs = Repairs(sites, judge, commands, workload)
    balanced = BalancedClient(sites, judge, workload.client)
  }

  private var mix: Mix { sites.mix }
  private var stage: Stage { sites.stage }

  /// The steps inject their own.
  var hasFaults: Bool { false }

  func start() throws {
    stage.note("MIX \(mix)")
    for feature in mix.features { stage.tally.note("mix \(feature)") }
    if let plot = mix.settings.election {
      votes = VoteHistory(sites.mesh, witness, plot)
      if plot.hasWitness { try Electorate(sites.mesh, plot).startWitness() }
    }
    let hasEnded: Void? = try stage.world.run(on: workload.client.machine.process.next(), limit: .hours(1)) {
      try await self.play()
    }
    stage.tally.note("seconds", Int(stage.now.uptimeNanoseconds / 1_000_000_000))
    if hasEnded == nil { judge.report(.service, "a command hangs") }
    for text in witness.violations.map(\.text) + [stage.violation?.description].compactMap({ $0 }) {
      judge.report(.invariant, text)
    }
    if !judge.breaches.isEmpty { throw Breaches(all: judge.breaches) }
  }

  func finish() {}

  private func play() async throws {
    try await open()
    if mix.has(.steadyTraffic) { keepPublishing() }
    var previous: Task<Void, Never>?
    for step in mix.steps {
      if step.awaitsPrevious { await previous?.value }
      try await pause(for: TimeAmount.milliseconds(Int64(step.delayMs)))
      previous = begin(step)
    }
    while runningSteps > 0 { try await pause(for: TimeAmount.milliseconds(250)) }
    await heal()
    let remedies = Remedies(sites, commands, repairs, workload)
    try await Ending(sites: sites, judge: judge, workload: workload, commands: commands, remedies: remedies).run()
  }

  private func open() async throws {
    for region in sites.members {
      if mix.has(.partitions), region == sites.members[0] {
        try await commands.send(
          "PUT", AdminClient.path(of: Mix.topics[1]) + "/partitions", body: Array("2".utf8), in: region)
      }
      guard mix.has(.secondNamespace) else { continue }
      let policies: NamespacePolicies = Mix(
        features: mix.features.intersection([.deduplication, .sharedCredentials]), steps: []
      ).policies(for: sites.members)
      try await commands.send(
        "PUT", "/admin/v2/namespaces/\(Mix.foreignTopic.namespace)", body: PolicyJSON.encode(policies), in: region)
    }
    for namespace in mix.namespaces where mix.has(.policySync) || mix.has(.sharedCredentials) {
      try await commands.enableReplication(of: namespace)
    }
    for region in sites.members { try await repairs.setUp(region) }
    if !mix.has(.allActive) {
      try await commands.repeating { try await commands.failOver(to: sites.members[0], sharesIDs: mix.has(.sharedIDs)) }
    }
    try await commands.repeating(commands.enableElections)
    if mix.has(.sharedAddress) {
      try await commands.repeating { try await commands.setSharedAddress(isOn: true) }
      balanced.start()
    }
    for partition in Mix.topics.prefix(2).flatMap(mix.partitions) { try await workload.subscribe(to: partition) }
    for topic in mix.has(.manyTopics) ? Mix.fillers : [] { workload.publish(to: topic, entries: 1) }
  }

  private func keepPublishing() {
    guard isPublishing else { return }
    if workload.isIdle(Mix.topics[0]) { workload.publish(to: Mix.topics[0], entries: 1) }
    workload.client.execute(after: .milliseconds(900), keepPublishing)
  }

  /// Ends what the steps have left behind on purpose.
  private func heal() async {
    stage.note("the steps have ended")
    isPublishing = false
    balanced.stop()
    for machine in sites.regions.flatMap(\.machines) { machine.process.clockErrorMs = 0 }
    for region in sites.members where mix.has(.backlogQuota) {
      // A region that is still empty gets the policies of another one.
      try? await commands.repeating { try await commands.set("backlogQuota", to: BacklogQuota?.none, in: region) }
    }
  }

  /// The task ends with the step, or when work has waited for too long.
  private func begin(_ step: Mix.Step) -> Task<Void, Never> {
    let region: RegionLife = sites.region(step.role)
    let (ends, end) = AsyncStream.makeStream(of: Never.self)
    stage.note("STEP \(step.action.name) in \(region.name), topic \(step.topic), for \(step.lengthMs) ms")
    if step.action.isWork {
      stage.after(.milliseconds(Int64(step.lengthMs) + 10_000)) { end.finish() }
    } else {
      runningSteps += 1
    }
    workload.client.machine.run { [self] in
      do {
        if step.action.isWork {
          try await run(step, in: region)
        } else {
          try await sites.disturb { try await run(step, in: region) }
        }
        stage.tally.note("mix \(step.action.name)")
      } catch {
        stage.note("STEP \(step.action.name) has failed: \(error)")
      }
      if !step.action.isWork { runningSteps -= 1 }
      end.finish()
    }
    return Task(on: workload.client.machine.process.next()) { for await _ in ends {} }
  }

  private func run(_ step: Mix.Step, in region: RegionLife) async throws {
    let (topic, time): (TopicName, TimeAmount) = (Mix.topics[step.topic], .milliseconds(Int64(step.lengthMs)))
    switch step.action {
    case .work(let work): return try await workload.run(work, on: topic, for: time)
    case .operation(let operation): return try await run(operation, on: topic, in: region, for: time)
    case .mistake(let mistake):
      return try await StandbyMistakes(sites: sites, judge: judge, commands: commands).make(
        mistake, on: topic, in: region, for: time)
    case .killCommands: return commands.killAll()
    case .fault(let fault): fault.inject(into: sites.mesh, region, for: time)
    case .outage(let outage): stage.after(time, outage.begin(in: region, of: sites.mesh))
    case .hangingStores:
      StoreFault.hangingStore.inject(into: region, for: time)
      region.vault.begin(.hangingBucket, for: time, in: region.name)
    }
    try await pause(for: time)
  }

  private func run(_ operation: Action.Operation, on topic: TopicName, in region: RegionLife, for time: TimeAmount)
    async throws
  {
    let restores = Restores(sites: sites, judge: judge, commands: commands, repairs: repairs, workload: workload)
    let others: [String] = sites.members.filter { $0 != region.name }
    switch operation {
    case .plannedFailover, .forcedFailover:
      try await commands.failOver(to: region.name, isForced: operation == .forcedFailover)
    case .cleanStop:
      for broker in sites.active.brokers { broker.handOverAndStop() }
      try await pause(for: time)
    case .toggleElections:
      try await commands.disableElections()
      try await pause(for: time)
      try await commands.enableElections()
    case .toggleAddress:
      try await commands.setSharedAddress(isOn: false)
      try await pause(for: time)
      try await commands.setSharedAddress(isOn: true)
    case .addRegion: try await repairs.addRegion()
    case .meshApply:
      let file: String = try await commands.exportMesh()
      try await pause(for: time)
      try await commands.apply(file)
    case .compact: try await commands.send("PUT", AdminClient.path(of: topic) + "/compaction", in: region.name)
    case .pauseLink:
      try await pauseLink(from: region === sites.active ? others[0] : sites.active.name, to: region.name, for: time)
    case .rebuild: try await repairs.rebuild(region)
    case .refill: try await repairs.refill(region.name)
    case .refillWithout: try await repairs.refill(region.name, without: others.suffix(1))
    case .cancelRefill:
      workload.client.machine.run { [repairs] in
        // The cancellation makes it fail.
        try? await repairs.refill(region.name)
      }
      try await sites.wait(.seconds(3)) { sites.policies(of: Mix.namespace, in: region)?.refill != nil }
      try await repairs.cancelRefill()
    case .replace: try await repairs.replace(topic, in: region.name)
    case .restoreDisks: try await restores.restoreDisks(of: region, age: time)
    case .restoreMetadata: try await restores.restoreMetadata(of: region, age: time)
    case .restoreTopic: try await restores.restore(topic)
    }
  }

  private func pauseLink(from: String, to: String, for time: TimeAmount) async throws {
    // A request that fails may have taken effect, so the link is resumed anyway.
    try? await commands.setPaused(true, from: from, to: to)
    try await pause(for: time)
    try await commands.repeating { try await commands.setPaused(false, from: from, to: to) }
  }
}
