import Broker
import Catalog
import EventLoops
import Topics

/// Three to five regions with relays. A drill precedes the faults, or the mesh changes during them.
final class RelayScenario: Scenario, @unchecked Sendable {
  private let mesh: TopicSimulation
  private let plot: RelayPlot
  private let steps: RelayOperator
  /// No path depends on this region.
  private let last: RegionLife
  /// Completes the change after the faults.
  private var conclude: () throws -> Void = {}
  /// The origins that have stored a policy which excludes ``last``.
  private var excluding: [RegionLife] = []

  init(_ mesh: TopicSimulation, _ plot: RelayPlot) {
    (self.mesh, self.plot, steps, last) = (mesh, plot, RelayOperator(mesh), mesh.regions[mesh.regions.count - 1])
  }

  private var stage: Stage { mesh.stage }
  private var history: History { mesh.history }
  private var someTime: TimeAmount { stage.milliseconds(0...mesh.shape.stormMs - 500) }

  var hasFaults: Bool { ![.pin, .restoredOrigin, .wrongSurvivor].contains(plot) }

  func start() throws {
    stage.tally.note("relay \(plot)")
    if let drill = RelayDrills(mesh, steps).drill(of: plot) {
      try steps.warmUp()
      try drill()
      if hasFaults { try stage.run(atMost: .seconds(30)) { mesh.unready ?? history.missing } }
      return stage.note("the drill has ended")
    }
    if plot == .lostOrigin || plot == .refill || stage.dice.percent(30) { try steps.warmUp() }
    switch plot {
    case .linkDown: takeLinkDown()
    case .upgrade: try upgrade()
    case .newTopology: changeTopology()
    case .residency, .newDestination: try excludeAndAdmit()
    case .lostOrigin: loseOrigin()
    case .refill: refill()
    default: break
    }
  }

  /// A region list can depend on one link, so these plots use only lists that need none.
  func burst() -> Bool {
    guard plot == .linkDown || plot == .newTopology else { return false }
    let region = stage.dice.pick(mesh.regions)
    for _ in 0..<stage.dice.number(1...3) {
      region.application?.publish(.plain, only: stage.dice.percent(15) ? [region.name] : nil)
    }
    return true
  }

  func check() {
    for origin in excluding where history.exclusions[origin.name] == .possible {
      let isKnown = origin.brokers.allSatisfy {
        $0.core?.broker.policies.replicationPlan(of: RelayOperator.topic)?.remoteClusters.contains(last.name) == false
      }
      if isKnown, steps.inspect(origin, { $0.policies.plan.remoteClusters.contains(self.last.name) }) == false {
        history.exclusions[origin.name] = .inForce
      }
    }
  }

  func endChanges() throws {
    try steps.finishChanges()
    try conclude()
  }

  func finish() throws { try SteadyState(mesh, steps).check(from: stage.dice.pick(mesh.regions)) }

  // MARK: Changes

  /// Every message must arrive, and every lag must reach 0, before the link returns.
  private func takeLinkDown() {
    stage.after(stage.milliseconds(0...1000)) { [self] in
      steps.cut(mesh.regions[0], from: last, isSilent: stage.dice.percent(50))
    }
    conclude = { [self] in
      try stage.run(atMost: .seconds(60)) { mesh.unready }
      try steps.warmUp()
      steps.heal()
    }
  }

  /// Relays are enabled region by region. One region runs the previous release, sometimes until the end.
  private func upgrade() throws {
    let (old, topology) = (stage.dice.pick(mesh.regions), mesh.shape.relay)
    try steps.setRelays(nil, in: mesh.regions)
    try steps.downgrade(old)
    for region in mesh.regions where region !== old {
      steps.begin("enable relays", in: region, after: someTime) { $0.relay = topology }
    }
    if stage.dice.percent(50) { stage.after(someTime) { self.steps.beginUpgrade(old) } }
  }

  /// A new relay may have trimmed what a region lacks. Without retention, the old links therefore stay until the lag is 0.
  private func changeTopology() {
    let (shape, dice) = (mesh.shape, stage.dice)
    let next = dice.pick([Layout.hub, .chain, .ring]).topology(of: dice.pick(shape.regions.count, of: shape.regions))
    let both = RelayTopology(links: next.links.merging(shape.relay?.links ?? [:]) { Array(Set($0 + $1)) })
    let first = shape.keepsEverything ? next : both
    stage.note("the next topology is \(next.links)")
    for region in mesh.regions { steps.begin("change the topology", in: region, after: someTime) { $0.relay = first } }
    conclude = { [self] in
      try steps.settle()
      try steps.setRelays(next, in: mesh.regions)
    }
  }

  /// Origins exclude the last region, before or during the faults, and admit it later.
  private func excludeAndAdmit() throws {
    let (all, name, isResidency) = (mesh.shape.regions, last.name, plot == .residency)
    let origins = stage.dice.pick(stage.dice.number(1...all.count - 1), of: mesh.regions.dropLast())
    func admit(_ origin: RegionLife) {
      excluding.removeAll { $0 === origin }
      history.exclusions[origin.name] = .possible
      for record in history.records where record.origin === origin { record.denied = [] }
      steps.begin("admit \(name)", in: origin) { ($0.residencyDeny, $0.replicationClusters) = ([], all) }
    }
    history.allowsGapRecords = !mesh.shape.keepsEverything
    for origin in origins {
      history.exclusions[origin.name] = .possible
      steps.begin("exclude \(name)", in: origin, after: isResidency ? stage.milliseconds(0...2000) : .zero) {
        if isResidency { $0.residencyDeny = [name] } else { $0.replicationClusters = all.dropLast() }
      } then: { [self] in
        excluding.append(origin)
        if !isResidency { stage.after(someTime) { admit(origin) } }
      }
    }
    if !isResidency { try steps.finishChanges() }
    conclude = { [self] in
      for origin in excluding { admit(origin) }
      try steps.finishChanges()
      try stage.run(atMost: .seconds(60)) {
        origins.first { steps.inspect($0) { $0.runningReplicators[name] } == nil }.map { "\($0.name) excludes \(name)" }
      }
      history.exclusions = [:]
      guard !mesh.shape.keepsEverything else { return history.records.forEach { $0.gaps = [] } }
      // The origin may retain more history than its relays, and only a refill passes that barrier.
      let order = steps.order(for: name)
      try steps.change("store the refill order", in: mesh.regions) {
        $0.refill = order
        $0.refill?.holdsProducers = false
      }
      try stage.run(atMost: .seconds(60)) { mesh.unready }
      try steps.warmUp()
      try steps.finishRefill(of: name)
    }
  }

  /// The region's last messages reach only some of its neighbors.
  private func strike(_ region: RegionLife, then end: @escaping () -> Void) {
    stage.after(someTime) { [self] in
      let other = stage.dice.pick(mesh.regions.filter { $0 !== region })
      mesh.disconnect(region, from: other.name, for: .seconds(1))
      for _ in 0..<3 {
        region.application?.publish(.plain, only: stage.dice.percent(20) ? [stage.dice.pick(mesh.shape.regions)] : nil)
      }
      stage.after(stage.milliseconds(20...400)) { [self] in
        stage.note("FAULT \(region.name) is lost")
        end()
      }
    }
  }

  private func loseOrigin() {
    strike(last, then: last.lose)
    conclude = { [self] in try stage.run(atMost: .seconds(60)) { mesh.unready ?? history.missing ?? divergence } }
  }

  /// A survivor must get the next message of the lost region if a neighbor has it.
  private var divergence: String? {
    for region in mesh.regions {
      let next = history.records.first {
        $0.origin === last && $0.regions.contains(region.name) && !$0.consumed.contains(region.number)
      }
      for holder in mesh.regions where mesh.shape.relay?.isLinked(holder.name, region.name) == true {
        if let next, next.consumed.contains(holder.number) {
          return "R1: \(holder.name) has \(next), but \(region.name) does not"
        }
      }
    }
    return nil
  }

  private func refill() {
    let old = stage.dice.pick(mesh.regions)
    strike(old) { [self] in steps.beginRefill(rebuilding: old, relay: mesh.shape.relay) }
    conclude = { [self] in
      try steps.finishRefill(of: old.name)
      try steps.checkRefill(of: old)
    }
  }
}
