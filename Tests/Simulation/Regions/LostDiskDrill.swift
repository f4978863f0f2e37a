import EventLoops
import Ledgers
import Members
import Region

/// Destroys the disks of one bookie after another, each as soon as `ok-to-stop` allows it, and replaces them in place.
enum LostDiskDrill {
  static func run(in mesh: TopicSimulation) throws {
    let stage: Stage = mesh.stage
    let region: RegionLife = stage.dice.pick(mesh.regions)
    let machine = Machine("\(region.name)-repair", in: region.name, region.internet)
    let step = NIOLockedValueBox<String?>("the repair has not started")
    machine.run { await replaceBookies(of: region, from: machine, step) }
    try stage.run(atMost: .seconds(180)) { step.withLockedValue { $0 } }
    try stage.run(atMost: .seconds(60)) { mesh.history.missing ?? mesh.unsettled }
  }

  // Swift 6.3 crashes when it optimizes this function.
  @_optimize(none) @inline(never)
  private static func replaceBookies(of region: RegionLife, from machine: Machine, _ step: NIOLockedValueBox<String?>)
    async
  {
    let stage: Stage = region.stage
    let metadata = MetadataClient(region.metadata, machine)
    let ledgers = LedgerClient(
      metadata: metadata, group: machine.process, configuration: .init(), logger: stage.logger(machine.name))
    var soon = AutoRecoveryConfiguration()
    soon.openLedgerRereplicationGracePeriod = .seconds(1)
    let repair: AutoRecovery = .start(
      client: ledgers, metadata: metadata, name: machine.name, configuration: soon, logger: stage.logger(machine.name)
    )
    let (survey, operations) = (MemberSurvey(store: .success(metadata), etcd: nil), LedgerOperator(client: ledgers))
    @_optimize(none) @inline(never)
    func wait(_ what: String, until isDone: () async throws -> Bool) async throws {
      step.withLockedValue { $0 = what }
      while try await !isDone() { try await pause(for: .milliseconds(250)) }
    }
    do {
      for bookie in [stage.dice.pick(region.bookies), stage.dice.pick(region.bookies)] {
        try await wait("\(bookie.name) may not stop") {
          try await survey.judgeStop(of: [bookie.name], oneAtATime: false).ok
        }
        stage.after(.zero) { destroy(bookie, in: region) }
        try await wait("\(bookie.name) is not missed") {
          try await survey.list().member(named: bookie.name)?.state == .missing
        }
        try await operations.replace(bookie.name, allowsLoss: false)
        // The first start may be interrupted at any write.
        if stage.dice.percent(50) { bookie.disk.diesAt = bookie.disk.changes + stage.dice.number(1...14) }
        try await wait("\(bookie.name) does not return") {
          try await survey.list().member(named: bookie.name)?.state != .missing
        }
      }
      try await wait("replicas are not restored") { try await survey.list().members.allSatisfy { $0.state == .up } }
      try await requireReplicas(operations, stage)
    } catch {
      stage.fail("Failed to replace a bookie: \(error)")
    }
    await repair.shutdown()
    step.withLockedValue { $0 = nil }
  }

  private static func destroy(_ bookie: BookieHost, in region: RegionLife) {
    region.stage.tally.note("bookies replaced")
    region.stage.note("FAULT \(bookie.name) loses its disk")
    region.application?.publish(.plain)
    bookie.crash(for: .milliseconds(500))
    bookie.disk.wipe()
  }

  @_optimize(none) @inline(never)
  private static func requireReplicas(_ operations: LedgerOperator, _ stage: Stage) async throws {
    for ledger in try await operations.list().ledgers {
      // A ledger can be trimmed meanwhile.
      guard let found = try? await operations.verify(ledger.ledgerID, marks: false) else { continue }
      if !(found.missing + found.damaged).isEmpty {
        stage.fail("Ledger \(found.ledgerID) lacks replicas after a replacement: \(found)")
      }
    }
  }
}
