import TestSupport
import Testing

@testable import Election

@Suite(.oneCore) struct OperationTests {
  @Test func aSecondMoveNeedsAnOutageOfThirtySeconds() {
    let world = World()
    world.isolate("a")
    world.run(seconds: 14)
    world.heal()
    world.run(seconds: 10)
    world.isolate("b")
    world.run(seconds: 15)
    #expect(world.decisions(of: "a").last == .withheld(.silence, .damped))
    world.heal()
    world.run(seconds: 10)
    #expect(world.server == "b" && world.isFlowing)
    world.isolate("b")
    let lost = world.now
    world.run(seconds: 600) { world.server == "a" }
    #expect((29_000...34_000).contains(world.now - lost))
    #expect(world.a.elector?.status(of: "n0").map { $0.dampedFor > 1_190_000 } == true)
    #expect(world.violation == nil)
  }

  @Test func dampingDoublesUpToALimitAndIsForgottenWhenCalm() {
    let start = BootTime(milliseconds: 0)
    let series = Array(sequence(first: Damping()) { $0.afterMove }.dropFirst().prefix(10))
    #expect(series.map { ($0.nextMove(seenAt: start) - start) / 600_000 } == [1, 2, 4, 8, 16, 32, 64, 128, 128, 128])
    let calm = series[1].relaxation(seenAt: start)!.to
    #expect(calm.nextMove(seenAt: start) < start && calm.afterMove == series[2])
    #expect(calm.relaxation(seenAt: start)?.to == Damping())
  }

  @Test func failbackWaitsForTenHealthyMinutes() {
    let world = World { $0.failsBack = true }
    world.isolate("a")
    world.run(seconds: 30)
    world.heal()
    let healed = world.now
    #expect(world.run(seconds: 620) { world.server == "a" } < 3.5)
    #expect((600_000...606_000).contains(world.now - healed))
    #expect(world.decisions(of: "b").contains(.failingBack(to: "a")) && world.violation == nil)
  }

  @Test(arguments: Shape.allCases) func aSickRegionHandsOverAfterItsLoansHaveEnded(shape: Shape) {
    let world = World(shape)
    world.a.isSick = true
    #expect(world.run(seconds: 14.5) <= 1)
    world.a.loanDelay = 20_000
    #expect(world.run(seconds: 16) <= 13)
    #expect(world.decisions(of: "b").contains(.promoted(from: "a", .sickness)) && world.violation == nil)
  }

  @Test func aSickRegionStaysWithoutAHealthyStandby() {
    let world = World()
    (world.a.isSick, world.b.isSick) = (true, true)
    #expect(world.run(seconds: 35) <= 1)
    #expect(world.decisions(of: "a").last == .withheld(.sickness, .noStandby))
  }

  @Test func aStalledStandbyIsExcluded() {
    let world = World()
    world.confirms = false
    world.run(seconds: 5)
    world.handle(.report(namespace: "n0", .stalled(standby: "b")), at: world.a)
    world.run(seconds: 1.5)
    #expect(world.isFlowing && world.decisions(of: "a").last == .excluded(standby: "b", .stalled))
  }

  @Test func anIncompleteStandbyIsIneligibleUntilItHasCaughtUp() {
    let world = World()
    world.handle(.report(namespace: "n0", .incomplete(standby: "b")), at: world.a)
    #expect(world.a.elector?.status(of: "n0")?.vote.mandate.eligibleStandbys == [])
    world.run(seconds: 8)
    #expect(world.decisions(of: "a").suffix(2) == [.excluded(standby: "b", .incomplete), .restored(standby: "b")])
  }

  @Test(arguments: Shape.allCases) func aPlannedFailoverWaitsForNoPromise(shape: Shape) {
    let world = World(shape)
    world.failOver(from: world.a, to: world.b)
    #expect(world.run(seconds: 6) <= 4)
    #expect(world.server == "b" && world.violation == nil)
    #expect(world.mandate(at: world.c)?.home == 2 && world.mandate(at: world.c)?.damping == Damping())
  }

  @Test func aRegionServesAgainIfItsSuccessorIsLost() {
    let world = World(namespaces: 3)
    world.crash(world.b)
    world.failOver(from: world.a, to: world.b)
    #expect(world.run(seconds: 16) <= 14)
    #expect(world.server == "a" && world.isFlowing && world.violation == nil)
  }

  @Test func anOperatorCannotTakeOverFromALiveRegion() {
    let world = World()
    world.command(world.b, .takeOver(acceptsLoss: true))
    #expect(world.run(seconds: 31) <= 1)
    #expect(world.decisions(of: "b").last == .refused(.noMajority))
  }

  @Test func anOperatorMustAcceptTheLossToPromoteAStandbyThatIsNotEligible() {
    let world = World()
    world.isolate("b")
    world.run(seconds: 8)
    world.command(world.a, .handOver(to: "b", isDrained: false))
    #expect(world.decisions(of: "a").last == .refused(.notEligible))
    world.cuts = []
    world.isolate("a")
    world.run(seconds: 12)
    world.command(world.b, .takeOver(acceptsLoss: false))
    #expect(world.decisions(of: "b").last == .refused(.notEligible))
    world.command(world.b, .takeOver(acceptsLoss: true))
    world.run(seconds: 4)
    #expect(world.server == "b" && world.mandate(at: world.c)?.eligible == ["b"])
    #expect(world.violation == "region 1 serves without an acknowledged message")
  }

  @Test func overrulingNeedsNoMajorityAndEndsTheOldMandate() {
    let world = World()
    world.isolate("b")
    world.command(world.b, .overrule)
    world.run(seconds: 1)
    #expect(world.mandate(at: world.b)?.isDisabled == true)
    world.heal()
    world.run(seconds: 4)
    #expect(world.permits(world.a).isEmpty && world.a.disk == world.b.disk)
  }

  @Test(arguments: [false, true]) func aStricterPolicyMakesStandbysCatchUpAgain(wasObserving: Bool) {
    let world = World { ($0.allowsLoss, $0.continuesAlone) = (true, false) }
    var policy = world.policy
    policy.mode = wasObserving ? .observing : .enforcing
    world.command(world.a, .configure(policy))
    world.run(seconds: 2)
    #expect(world.mandate(at: world.a)?.eligible == ["a", "b"])
    world.isolate("b")
    (policy.mode, policy.allowsLoss) = (.enforcing, false)
    world.command(world.a, .configure(policy))
    world.run(seconds: 2)
    #expect(world.mandate(at: world.c)?.eligible == ["a"])
    world.heal()
    world.run(seconds: 15)
    #expect(world.mandate(at: world.c)?.eligible == ["a", "b"])
  }

  @Test func disablingTakesAMajority() {
    let world = World()
    var off = world.policy
    off.mode = .off
    world.command(world.b, .configure(off))
    #expect(world.decisions(of: "b").last == .refused(.notHolder))
    world.isolate("a")
    world.command(world.a, .configure(off))
    world.run(seconds: 2)
    world.command(world.a, .forget)
    #expect(world.mandate(at: world.a)?.needsLease == true && world.decisions(of: "a").last == .refused(.stillEnabled))
    world.heal()
    world.run(seconds: 4)
    world.isolate("a")
    world.run(seconds: 15)
    #expect(
      world.machines.allSatisfy { world.mandate(at: $0)?.isDisabled == true && world.mandate(at: $0)?.holder == "a" })
    world.command(world.c, .enable(Mandate(holder: "a", policy: world.policy, home: 1)))
    #expect(world.decisions(of: "c").last == .refused(.oldTerm))
    for machine in world.machines { world.command(machine, .forget) }
    world.run(seconds: 1)
    #expect(world.machines.allSatisfy { $0.disk.isEmpty })
  }

  @Test func anObserverOnlyReportsAndOnlyOnce() {
    let world = World { $0.mode = .observing }
    let (disks, decisions) = (world.machines.map(\.disk), world.audit.count)
    world.isolate("a")
    world.a.isSick = true
    world.run(seconds: 35)
    #expect(world.machines.map(\.disk) == disks && world.mandate(at: world.a)?.needsLease == false)
    #expect(
      world.audit.dropFirst(decisions).map(\.decision) == [
        .observed(.excluded(standby: "b", .silent)), .observed(.elected(term: 7, .silence)),
        .withheld(.sickness, .noStandby),
      ])
    world.heal()
    world.a.isSick = true
    world.run(seconds: 3)
    #expect(world.decisions(of: "a").last?.description.hasPrefix("only observed: hands over to b: ") == true)
  }

  @Test func aNewerHomeReachesTheVoters() {
    let world = World()
    for home in [5, 4] { world.handle(.report(namespace: "n0", .homeChanged(home)), at: world.a) }
    world.run(seconds: 2)
    #expect(world.mandate(at: world.c)?.home == 5)
  }
}
