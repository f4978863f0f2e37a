import TestSupport
import Testing

@testable import Election

/// The times are from receipt to receipt, with a round trip of 200 ms, writes of 200 ms, and replication once a second.
@Suite(.oneCore) struct SingleFaultTests {
  @Test(arguments: Shape.allCases, [0, 1, 2] as [UInt64]) func aLostRegionIsReplaced(shape: Shape, seed: UInt64) {
    let world = World(shape, seed: seed)
    world.isolate("a")
    #expect(world.run(seconds: 20) <= 14)
    #expect(world.server == "b" && world.isFlowing && world.violation == nil)
    #expect(world.decisions(of: "b").contains(.promoted(from: "a", .silence)))
    #expect(!world.decisions(of: "c").contains { if case .elected = $0 { true } else { false } })
  }

  @Test func aDeafRegionLetsGoOfTheVotes() {
    let world = World()
    world.cuts = ["ba", "ca"]
    #expect(world.run(seconds: 22) <= 17)
    #expect(world.server == "b" && world.isFlowing && world.violation == nil)
  }

  @Test(arguments: [["ab"], ["ba"], ["ab", "ba"], ["ab", "ba", "bc", "cb"]])
  func theActiveRegionContinuesAlone(cuts: [String]) {
    let world = World()
    world.cuts = Set(cuts)
    #expect(world.run(seconds: 16) <= 6.5)
    #expect(world.decisions(of: "a").contains(.excluded(standby: "b", .silent)))
    world.heal()
    #expect(world.run(seconds: 8) <= 1.5)
    #expect(world.mandate(at: world.c)?.eligible == ["a", "b"])
    #expect(world.referees[0].moves == 0 && world.violation == nil)
  }

  @Test func receiptsWaitUnlessTheRegionMayContinueAlone() {
    let world = World { $0.continuesAlone = false }
    world.isolate("b")
    #expect(world.run(seconds: 14) >= 13)
    #expect(world.permits(world.a).map(\.awaited) == [["b"], ["b"]])
    #expect(world.mandate(at: world.a)?.eligible == ["a", "b"])
  }

  @Test(arguments: Shape.allCases) func theThirdVoterIsNotMissed(shape: Shape) {
    let world = World(shape)
    world.crash(world.c)
    #expect(world.run(seconds: 15) <= 1)
    #expect(world.a.elector?.status(of: "n0")?.silentVoters == ["c"])
  }

  @Test func theSecondStandbyStandsLater() {
    let world = World(.threeRegions)
    world.b.isSick = true
    world.isolate("a")
    let wait = world.run(seconds: 20)
    #expect(wait > 13.5 && wait <= 16)
    #expect(world.server == "c" && world.violation == nil)
    #expect(world.decisions(of: "b").contains(.withheld(.silence, .sick)))
  }

  @Test func aNewLeaderBrokerNeedsNoElection() {
    let world = World()
    let version = world.mandate(at: world.a)?.version
    world.crash(world.a)
    world.run(seconds: 3)
    #expect(world.permits(world.a).count == 1)
    world.restart(world.a)
    #expect(world.a.elector?.leases.permit(for: "n0", at: world.a.clock) == nil)
    world.run(seconds: 3)
    #expect(world.permits(world.a).count == 2 && world.isFlowing)
    #expect(world.mandate(at: world.a)?.version == version)
  }

  @Test func aWitnessWithoutItsDiskIsEnrolledAndVotesAgain() {
    let world = World()
    world.restart(world.c, losingDisk: true)
    world.run(seconds: 5)
    #expect(world.c.disk == world.a.disk)
    world.isolate("a")
    world.run(seconds: 16)
    #expect(world.server == "b" && world.violation == nil)
  }
}
