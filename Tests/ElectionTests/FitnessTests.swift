import Testing

@testable import Election

/// Voters that are sick, behind or stopping, but not gone.
@Suite(.oneCore) struct FitnessTests {
  private func report(_ report: ElectionReport<Int>, at machine: Machine, _ world: World) {
    world.handle(.report(namespace: "n0", report), at: machine)
  }

  @Test func aStallOfTenSecondsMovesNothingAndSicknessWaitsForNoLease() {
    let world = World()
    world.a.isSick = true
    world.run(seconds: 10)
    world.a.isSick = false
    world.run(seconds: 10)
    #expect(world.server == "a")
    world.a.isSick = true
    world.run(seconds: 20)
    #expect(world.server == "b" && world.violation == nil)
  }

  @Test func dampingEndsAfterThirtySecondsOfSickness() {
    let world = World()
    world.isolate("a")
    world.run(seconds: 14)
    world.heal()
    world.run(seconds: 10)
    world.b.isSick = true
    world.run(seconds: 29)
    #expect(world.decisions(of: "b").last == .withheld(.sickness, .damped))
    world.run(seconds: 6)
    #expect(world.server == "a" && world.violation == nil)
  }

  @Test func aSickVoterIsReportedAndStaysEligible() {
    let world = World()
    (world.b.isSick, world.c.isSick) = (true, true)
    world.run(seconds: 5)
    #expect(world.a.elector?.status(of: "n0")?.sickVoters == ["b", "c"])
    world.crash(world.a)
    world.run(seconds: 15)
    #expect(world.server == "a")
    (world.b.isSick, world.c.isSick) = (false, false)
    world.run(seconds: 5)
    #expect(world.server == "b")
  }

  @Test func aLeavingRegionIsExcludedAtOnceAndReturnsAfterItsRestart() {
    let world = World()
    world.handle(.leaving, at: world.a)
    world.failOver(from: world.a, to: world.b)
    world.run(seconds: 4.5)
    #expect(world.mandate(at: world.c)?.eligible == ["b"] && world.mandate(at: world.c)?.damping == Damping())
    world.crash(world.a)
    #expect(world.run(seconds: 3) <= 1)
    world.restart(world.a)
    world.run(seconds: 12)
    #expect(world.mandate(at: world.c)?.eligible == ["a", "b"] && world.violation == nil)
  }

  @Test(arguments: [MoveReason.shutdown, .deadAddress]) func onlyADeadAddressCountsTowardDamping(reason: MoveReason) {
    let world = World()
    report(.moving(to: "b", reason), at: world.a, world)
    world.failOver(from: world.a, to: world.b)
    world.run(seconds: 6)
    #expect(world.server == "b" && world.mandate(at: world.c)?.damping.isWaiting == (reason == .deadAddress))
  }

  @Test func aLaggingStandbyIsExcludedOnlyBesideAnEligibleOne() {
    let world = World(.threeRegions)
    for standby in ["b", "c"] { report(.lagging(standby: standby), at: world.a, world) }
    #expect(world.a.elector?.status(of: "n0")?.vote.mandate.eligibleStandbys == ["c"])
  }

  @Test func aBlockedWinnerGivesWayOnce() throws {
    let world = World(.threeRegions)
    world.crash(world.a)
    for machine in [world.b, world.c] {
      world.run(seconds: 20) { world.mandate(at: machine)?.holder == machine.name }
      let mandate = try #require(world.mandate(at: machine))
      #expect(mandate.holder == machine.name && mandate.takeover != nil)
      report(.blocked(term: mandate.version.term), at: machine, world)
    }
    world.run(seconds: 8)
    #expect(world.server == "c" && world.violation == nil)
  }

  @Test(arguments: [false, true]) func aWitnessFromACopyIsDetectedAtTheFirstContact(isRestored: Bool) {
    let world = World()
    let copy = world.c.disk
    world.isolate("a")
    world.run(seconds: 15)
    world.crash(world.c)
    if isRestored { world.c.disk = copy }
    world.cuts = []
    world.isolate("b")
    world.restart(world.c)
    world.run(seconds: 5)
    world.heal()
    world.run(seconds: 8)
    #expect(world.decisions(of: "a").contains(.overlapped(with: "b")) == isRestored)
    #expect(world.permits(world.a).isEmpty)
  }
}
