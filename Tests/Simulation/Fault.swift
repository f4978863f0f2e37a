import Broker
import Catalog
import Ownership
import EventLoops

/// Everything that goes wrong in a ``TopicSimulation``. Each fault ends by itself.
enum Fault: String, CaseIterable {
  case partition, oneWayCut, lossAndDelay, isolation, resets
  case brokerCrash, brokerRestart, bookieCrash, applicationCrash, powerLoss, standstill, unloading
  case bundleMove, bundleSplit, drain
  case failedSync, fullDisk, slowDisk
  case leaseLoss, twoOwners, metadataOutage, lostMetadataAnswers, unansweredAdds
  case clockJump, clockDrift
  case rebuiltRegion, intruder

  /// Lets it happen in `region`, for `time`.
  func inject(into mesh: TopicSimulation, _ region: RegionLife, for time: TimeAmount) {
    let (stage, dice) = (mesh.stage, mesh.stage.dice)
    guard !region.machines.isEmpty else { return }
    let other = dice.pick(mesh.regions.filter { $0 !== region })
    let broker = (dice.percent(80) ? region.owner(of: region.shape.targets[0]) : nil) ?? dice.pick(region.brokers)
    let bookie = dice.pick(region.bookies)
    let machine = (dice.percent(50) ? broker.machine : nil) ?? dice.pick(region.machines)
    stage.tally.note(rawValue)
    stage.note(
      "FAULT \(rawValue) for \(time.nanoseconds / 1_000_000) ms: \(broker.name), \(bookie.name), \(machine.name) or \(other.name)"
    )

    func set<Root, Value>(
      _ root: Root, _ path: ReferenceWritableKeyPath<Root, Value>, to value: Value, then usual: Value
    ) {
      root[keyPath: path] = value
      stage.after(time) { root[keyPath: path] = usual }
    }

    switch self {
    case .partition: mesh.cut(region.name, other.name, for: time)
    case .oneWayCut: mesh.trouble(from: region.name, to: other.name, for: time).isCut = true
    case .isolation: mesh.cut(machine.name, nil, for: time)
    case .lossAndDelay:
      let trouble = mesh.trouble(from: dice.pick([region.name, machine.name]), to: nil, for: time)
      (trouble.loss, trouble.jitterMs) = (dice.number(0...40), dice.number(0...300))
    case .resets: for wire in machine.wires where dice.percent(70) { wire.sever() }

    case .brokerCrash: broker.crash(for: time, losesPower: dice.percent(30))
    case .brokerRestart: broker.stop()
    case .bookieCrash: bookie.crash(for: time, losesPower: dice.percent(30))
    case .applicationCrash:
      region.application?.machine.crash(losesPower: dice.percent(30))
      region.application = Application(region)
    case .powerLoss:
      for broker in region.brokers { broker.crash(for: time, losesPower: true) }
      for bookie in region.bookies { bookie.crash(for: time, losesPower: true) }
    case .standstill:
      machine.process.isStopped = true
      stage.after(time) { machine.process.isStopped = machine.isDead }
    case .unloading:
      guard let core = broker.core else { return }
      for topic in broker.topics {
        broker.machine?.run { await core.broker.operations.unloadNamespace(topic.name.namespace) }
      }

    case .bundleMove, .bundleSplit, .drain:
      let (asked, kind) = (dice.pick(region.brokers), dice.pick(region.shape.targets))
      guard let core = asked.core else { return }
      asked.machine?.run {
        await stage.logger("operator").attempt(rawValue) {
          try await operate(core.broker, TopicName(kind.topic), draining: broker.name)
        }
      }
    case .failedSync:
      // A write is torn or a sync fails, and so does everything behind it.
      bookie.disk.diesAt = bookie.disk.changes + dice.number(1...4)
      stage.after(time) { if bookie.disk.isDead { bookie.crash(for: .zero) } else { bookie.disk.diesAt = nil } }
    case .fullDisk: set(bookie.disk, \.capacity, to: max(1, bookie.disk.totalBytes), then: .max)
    case .slowDisk: set(bookie, \.latency, to: stage.milliseconds(50...1500), then: .microseconds(500))

    case .leaseLoss: region.metadata.expireLeases(of: machine)
    case .twoOwners:
      // Another broker takes the topics, and this one cannot find out.
      guard let client = broker.metadata else { return }
      set(client, \.isCut, to: true, then: false)
      region.metadata.expireLeases(of: client.machine)
    case .metadataOutage: for client in region.metadata.clients { set(client, \.isCut, to: true, then: false) }
    case .lostMetadataAnswers: for client in region.metadata.clients { set(client, \.failures, to: 30, then: 0) }
    case .unansweredAdds:
      // A writer that cannot close its failed ledger has it recovered, and finds entries there that nobody has confirmed.
      guard let writer = broker.machine, let client = broker.metadata else { return }
      for bookie in region.bookies { mesh.trouble(from: bookie.name, to: writer.name, for: time).isCut = true }
      set(client, \.failures, to: 50, then: 0)
      stage.after(stage.milliseconds(2...30)) {
        for wire in region.bookies.flatMap({ $0.machine?.wires ?? [] }) { wire.sever() }
      }

    case .clockJump:
      let jump: Int64 = Int64(dice.pick([-1, 1]) * dice.pick([300, 10_000, 3_600_000]))
      machine.process.clockErrorMs += jump
      region.clockErrorMs += abs(jump)
      if jump <= -10_000 { region.hasClockGoneBack = true }
    case .clockDrift:
      let step = Int64(dice.number(-30...30))
      region.clockErrorMs += 1 + abs(step) * time.nanoseconds / 100_000_000
      for tick in 0..<time.nanoseconds / 100_000_000 {
        stage.after(.milliseconds(100 * tick)) { machine.process.clockErrorMs += step }
      }

    case .rebuiltRegion: if region.shape.allowsRebuilds { mesh.rebuild(region) }
    case .intruder: Intruder.visit(region, as: other)
    }
  }

  private func operate(_ broker: Broker, _ topic: TopicName, draining name: String) async throws {
    let bundle = BundleName(topic.namespace, broker.policies.bundles(of: topic.namespace).range(of: topic.bundleHash))
    guard self != .drain else {
      try await broker.ownership?.drain(name)
      try await broker.ownership?.undrain(name)
      return
    }
    if self == .bundleSplit { try await broker.policies.split(bundle, at: [topic.bundleHash]) }
    try await broker.ownership?.unload(bundle, to: nil)
  }
}
