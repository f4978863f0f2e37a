import EventLoops

/// Makes a writer recover its own ledger, and find an entry there that no bookie has confirmed to it.
///
/// That needs lost answers and a failed close at the same moment, which random faults seldom produce.
enum FailedLedgerDrill {
  static func run(in mesh: TopicSimulation) throws {
    let stage: Stage = mesh.stage
    let region: RegionLife = stage.dice.pick(mesh.regions)
    guard let owner = region.owner(), let metadata = owner.metadata else { return }
    stage.tally.note(.failedLedger)
    stage.note("FAULT \(owner.name) gets no answers from its bookies, and cannot close its ledger")
    let time: TimeAmount = .milliseconds(1500)
    for bookie in region.bookies { mesh.trouble(from: bookie.name, to: owner.name, for: time).isCut = true }
    metadata.refusesWrites = true
    stage.after(time) { metadata.refusesWrites = false }
    stage.after(.zero) { region.application?.publish(.plain) }
    stage.world.run()
    try stage.run(atMost: .seconds(60)) { mesh.history.missing ?? mesh.unsettled }
  }
}
