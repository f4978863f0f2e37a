import TestSupport
import Testing
import TopicLog

@testable import Simulation

@Suite("Simulation: the rules of shared message IDs", .allCores) struct SeriesModelTests {
  @Test func noClientMissesAMessage() async {
    await Seeds.simulate("message ID", usual: 500, faults: ["IDs kept"]) { seed, tally in
      let history = ModelHistory(seed: seed)
      try history.run()
      tally.note("IDs kept", history.keptIDs)
    }
  }

  @Test func aWithdrawnMessageCountsAsAnotherRegionsHistory() {
    #expect(throws: Never.self) { try ModelHistory(seed: 504_241_098_528).run() }
  }

  /// Without epoch starts, readers only repeat messages. The next test notices that.
  @Test(.serialized, arguments: SeriesMutant.allCases.filter { $0 != .forgetsEpochStarts })
  func notices(_ mutant: SeriesMutant) {
    Seeds.finds("\(mutant)", from: mutant.firstSeed, atMost: 3000) {
      try ModelHistory(seed: $0, $1 ? mutant : nil).run()
    }
  }

  @Test(arguments: [0, 1], [nil, SeriesMutant.forgetsEpochStarts])
  func aReaderRepeatsOnlyWhatFollowsALateMessage(first: Int, mutant: SeriesMutant?) throws {
    let mesh = ModelMesh(regions: 2, mutant)
    let (old, new) = (mesh.regions[first], mesh.regions[1 - first])
    mesh.failOver(to: old)
    let early = mesh.publish(in: old)
    mesh.drain(to: [new])
    mesh.lose(old)
    let late = mesh.publish(in: old)
    mesh.failOver(to: new, isForced: true)
    let read = mesh.publish(in: new)
    let stored = try lastID(in: new, mesh)
    mesh.revive(old)
    mesh.failOver(to: old)
    #expect(try messages(after: stored, in: old, mesh) == [late, read])
    mesh.lose(new)
    #expect(try messages(after: stored, in: old, mesh) == (mutant == nil ? [late, read] : [early, late, read]))
  }

  @Test(arguments: [0, 1], [false, true]) func theLastIDSurvivesADrillAndALoss(first: Int, isIdle: Bool) throws {
    let mesh = ModelMesh(regions: 2, nil)
    let (home, standby) = (mesh.regions[first], mesh.regions[1 - first])
    mesh.publish(in: home)
    mesh.failOver(to: home)
    mesh.publish(in: home)
    let end = try lastID(in: home, mesh)
    mesh.failOver(to: standby)
    #expect(try lastID(in: standby, mesh) == end)

    if !isIdle { mesh.publish(in: standby) }
    let stored = try lastID(in: standby, mesh)
    mesh.drain(to: [home])
    mesh.lose(standby)
    mesh.failOver(to: home, isForced: true)
    #expect(try lastID(in: home, mesh) == stored)
    let next = mesh.publish(in: home)
    #expect(try messages(after: stored, in: home, mesh) == [next])
  }

  private func lastID(in region: ModelRegion, _ mesh: ModelMesh) throws -> Position {
    try #require(try ModelBroker(region, of: mesh).deliveries.last).id
  }

  private func messages(after id: Position, in region: ModelRegion, _ mesh: ModelMesh) throws -> [Int] {
    try ModelBroker(region, of: mesh).read(from: id).filter { $0.id > id }.map(\.number)
  }
}
