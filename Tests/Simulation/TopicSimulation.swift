import Catalog
import EventLoops

/// Two to five whole regions in one thread from one seed: the real brokers, bookies, links and clients, over simulated networks,
/// disks and metadata. Applications publish and consume under faults; then the faults stop, and everything must finish.
public final class TopicSimulation {
  let stage: Stage
  let history: History
  let shape: MeshShape
  private(set) var archivist: Archivist?
  private let internet: Internet
  private var trace: RelayTrace = RelayTrace()

  /// The mesh of a seed. With `isVerbose` it prints its log.
  public convenience init(seed: UInt64, isVerbose: Bool = false) {
    let stage = Stage(seed: seed, isVerbose: isVerbose)
    guard !Mix.seeds.contains(seed) else {
      self.init(MeshShape(Mix(Dice(~seed))), stage)
      return
    }
    let backup: BackupPlot? = BackupPlot(seed: seed, stage.dice)
    let plot: UInt64 = backup?.storySeed ?? seed
    let story: Story? =
      Story.seeds.contains(plot)
      ? Story(seed: plot, stage.dice)
      : TransactionPlot.story(seed: plot, stage.dice) ?? SeriesPlot.story(seed: plot, stage.dice)
        ?? ElectionPlot(seed: plot, stage.dice).map(Story.init)
    var shape: MeshShape =
      story.map { MeshShape($0, stage.dice) }
      ?? (backup == nil ? MeshShape(seed: seed, stage.dice) : MeshShape(stage.dice))
    shape.backup =
      story?.series?.hasBackups == true ? BackupPlot(seed: BackupPlot.seeds.lowerBound + 1, stage.dice) : backup
    shape.isCrowded = seed % 5 == 2
    self.init(shape, stage)
  }

  /// Runs a ``Mix`` from its text. The seed decides only the workload's details and the timing.
  public convenience init(mix text: String, seed: UInt64, isVerbose: Bool = false) throws {
    self.init(MeshShape(try Mix(text)), Stage(seed: seed, isVerbose: isVerbose))
  }

  init(_ shape: MeshShape, _ stage: Stage) {
    self.shape = shape
    self.stage = stage
    internet = Internet(stage, roundTrip: shape.roundTrip)
    internet.limitsRetransmission = shape.links.isResentSoon
    history = History(stage, shape)
  }

  /// The pairs of features that can meet in a ``Mix``.
  public static var possiblePairs: [String] { Mix.possiblePairs }

  /// The text of its ``Mix``, if it has one.
  public var mix: String? { shape.mix?.description }

  /// Sums up the log.
  public var digest: UInt64 { stage.digest }
  /// What happened how often; a fault or a milestone that never came counts 0.
  public var counts: [String: Int] {
    if shape.mix != nil { return stage.tally.counts }
    let required: [String] =
      shape.backup != nil && shape.story?.series == nil
      ? BackupPlot.milestones
      : shape.story?.milestones
        ?? Fault.allCases.map(\.rawValue) + Milestone.allCases.map(\.rawValue)
    return stage.tally.counts.merging(required.map { ($0, 0) }, uniquingKeysWith: +)
  }

  var regions: [RegionLife] { history.lives.filter { !$0.isLost } }

  /// Throws the first rule that is broken.
  public func run() throws {
    if let layout = shape.layout {
      stage.tally.note("layout \(layout) of \(shape.regions.count)")
      stage.note(
        "MESH \(layout) of \(shape.regions), plot \(shape.plot?.rawValue ?? "none"), retention \(shape.keepsEverything)"
      )
    }
    do {
      try play()
      try archivist?.finish()
    } catch {
      if stage.isVerbose { trace.printChanges(in: regions) }
      throw error
    }
  }

  private func play() throws {
    try start()
    if shape.mix == nil { archivist = shape.backup.map { Archivist(self, $0) } }
    let scenario = shape.scenario?.make(in: self)
    stage.afterStep = { [self] in
      scenario?.check()
      archivist?.check()
      if stage.isVerbose, RelayTrace.isContinuous { trace.printChanges(in: regions) }
    }
    try scenario?.start()
    guard scenario?.hasFaults != false else { return }
    let calm = scheduleStorm(scenario)
    try stage.run(atMost: .seconds(60)) { stage.now < calm ? "the faults go on" : nil }
    stage.note("the faults have stopped")
    try scenario?.endChanges()
    try stage.run(atMost: .seconds(60)) { unready }
    try scenario?.recover()
    // Each region takes and sends messages again.
    for region in regions { stage.after(.zero) { region.application?.publish(.plain) } }
    stage.world.run()
    if shape.topics.contains(.stuck) {
      try stage.run(atMost: .seconds(60)) { history.missing.map { "R9, beside a stuck topic: \($0)" } ?? unexplained }
      endRefusal()
    }
    try stage.run(atMost: .seconds(60)) { history.missing ?? unsettled ?? history.policies.divergence(of: regions) }
    try stage.run(atMost: .seconds(30)) { leak }
    try scenario?.finish()
    guard archivist == nil else { return }
    if scenario == nil, stage.dice.percent(30) { try FailedLedgerDrill.run(in: self) }
    if scenario == nil, stage.dice.percent(30) { try LostDiskDrill.run(in: self) }
    if scenario == nil || shape.scenario == .unloading, stage.dice.percent(50) { try ProtectionDrill.run(in: self) }
    stage.tally.note("turns", stage.world.turns)
    stage.tally.note("seconds", Int(stage.now.uptimeNanoseconds / 1_000_000_000))
  }

  /// Brings up all regions with their applications.
  func start() throws {
    for name in shape.regions { _ = RegionLife(name, shape, internet, history) }
    try stage.run(atMost: .seconds(10)) { regions.first { !$0.isSetUp }.map { "\($0.name) is not set up" } }
    for region in regions { region.application = Application(region) }
    try stage.run(atMost: .seconds(10)) { unready }
  }

  /// Returns when the last fault ends.
  private func scheduleStorm(_ scenario: (any Scenario)?) -> NIODeadline {
    let dice = stage.dice
    let selective = shape.scenario == nil ? 10 : 25
    let bursts = (0..<dice.number(6...12)).map { _ in stage.milliseconds(0...shape.stormMs) }
    for time in bursts {
      stage.after(time) { [self] in
        guard scenario?.burst() != true else { return }
        let (region, kind) = (dice.pick(regions), dice.pick(shape.topics))
        for _ in 0..<dice.number(1...3) {
          region.application?.publish(kind, only: dice.percent(selective) ? [dice.pick(shape.regions)] : nil)
        }
      }
    }
    let isFlooded: Bool = shape.isCrowded && scenario == nil
    for step: Int64 in 0..<(isFlooded ? 40 : 0) {
      stage.after(.milliseconds(1500 + 50 * step)) { [self] in regions.first?.application?.publish(.plain, only: nil) }
    }
    if isFlooded {
      // The link returns with a backlog while those publishes go on.
      stage.after(.milliseconds(1500)) { [self] in
        disconnect(regions[0], from: regions[1].name, for: .milliseconds(600))
      }
    }
    for _ in 0..<(shape.syncsPolicies ? dice.number(8...16) : 0) {
      stage.after(dice.percent(50) ? dice.pick(bursts) : stage.milliseconds(0...shape.stormMs)) { [self] in
        history.policies.change(in: dice.pick(regions))
      }
    }
    var end = TimeAmount.milliseconds(Int64(shape.stormMs))
    for _ in 0..<dice.number(3...7) {
      // Mostly while a message is on its way to the bookies, here or there.
      let way = dice.pick([0, shape.roundTrip.nanoseconds / 2])
      let time =
        dice.percent(70)
        ? dice.pick(bursts) + .nanoseconds(way) + stage.microseconds(0...4000) : stage.milliseconds(0...shape.stormMs)
      let length = stage.milliseconds(100...3000)
      stage.after(time) { [self] in dice.pick(Fault.allCases).inject(into: self, dice.pick(regions), for: length) }
      end = max(end, time + length)
    }
    return stage.now + end
  }

  // MARK: For faults

  func trouble(from: String?, to: String?, for time: TimeAmount) -> Internet.Trouble {
    let trouble = Internet.Trouble(from: from, to: to)
    internet.troubles.append(trouble)
    stage.after(time) { self.internet.troubles.removeAll { $0 === trouble } }
    return trouble
  }

  func cut(_ one: String?, _ other: String?, for time: TimeAmount) {
    trouble(from: one, to: other, for: time).isCut = true
    trouble(from: other, to: one, for: time).isCut = true
  }

  /// Cuts two regions apart and resets their connections, so that no data in flight arrives later.
  func disconnect(_ region: RegionLife, from other: String, for time: TimeAmount) {
    stage.note("FAULT \(region.name) is disconnected from \(other) for \(time.nanoseconds / 1_000_000) ms")
    for wire in region.machines.flatMap(\.wires) where wire.other?.machine.region == other { wire.sever() }
    cut(region.name, other, for: time)
  }

  /// The region loses everything, and is set up again under its name unless it stays empty.
  func rebuild(_ region: RegionLife, staysEmpty: Bool = false) {
    region.lose()
    let next = RegionLife(region.name, shape, internet, history)
    next.isSetUp = staysEmpty
    next.application = Application(next)
  }

  /// Ends all regions and applications permanently.
  func destroy() {
    for region in regions { region.lose() }
    for name in internet.hosts.keys.sorted() { internet.hosts[name]?.crash() }
  }

  private func endRefusal() {
    history.isRefusing = false
    guard let broker = regions.first(where: { $0.name == shape.regions.last })?.owner(), let core = broker.core else {
      return stage.after(.milliseconds(100)) { self.endRefusal() }
    }
    broker.machine?.run { [stage] in
      await stage.logger("operator").attempt("let the stuck topic in") {
        try await core.broker.policies.updateNamespace(TopicName(MeshShape.Kind.stuck.topic).namespace) {
          $0.residencyDeny = []
        }
      }
    }
  }

  // MARK: What is waited for

  var unready: String? {
    regions.first { !$0.isSetUp || $0.application?.isReady != true }.map { "\($0.name) does not serve" }
  }

  private var unexplained: String? {
    regions.first {
      history.isStuck($0) && $0.owner()?.lag?.namespaces.contains { $0.reason.contains("residencyDeny") } != true
    }
    .map { "R6: \($0.name) does not say why its topic is stuck" }
  }

  private var leak: String? {
    for host in regions.flatMap(\.brokers) {
      guard let broker = host.core?.broker else { continue }
      let held: [Int] = [
        broker.unstoredBytes, broker.frameBytes, broker.storage.openCost, broker.storage.readMemory.bytesInUse,
      ]
      if held != [0, 0, 0, 0] {
        return "R21: \(host.name) still counts \(held) for writes, frames, storage requests and reads"
      }
    }
    return nil
  }

  var unsettled: String? {
    for region in regions {
      guard let broker = region.owner(), let links = broker.lag?.links else { return "\(region.name) has no broker" }
      if let link = links.first(where: { $0.behindMessages != 0 && regions.map(\.name).contains($0.to) }) {
        return "\(region.name) still reports a lag towards \(link.to): \(link.reason)"
      }
      for topic in region.brokers.flatMap(\.topics) {
        guard let backlog = topic.log.cursors[Application.subscription]?.backlogEntries, backlog != 0 else { continue }
        return "\(topic.name) has a backlog of \(backlog) in \(region.name), though everything is acknowledged"
      }
    }
    return nil
  }
}
