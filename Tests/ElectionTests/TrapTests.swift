import TestSupport
import Testing

@testable import Election

/// Schedules that random faults rarely hit. Tools/simulate/election_mistakes.py has the mistake that each one finds.
@Suite(.oneCore) struct TrapTests {
  /// The standby stays eligible and stands for election, but the witness keeps renewing the lease.
  private func worldWithCutLink() -> World {
    let world = World { $0.continuesAlone = false }
    world.cuts = ["ab", "ba"]
    world.run(seconds: 12)
    return world
  }

  /// The active region has acknowledged messages that the standby lacks.
  private func worldContinuingAlone() -> World {
    let world = World()
    world.isolate("b")
    world.run(seconds: 8)
    return world
  }

  @Test func aLeaseCountsFromTheRenewal() {
    let world = World()
    world.delays = ["ba": 60...60, "ca": 60...60]
    world.run(seconds: 2)
    world.cuts = ["ab", "ac"]
    world.run(seconds: 18)
    #expect(world.server == "b" && world.violation == nil)
  }

  @Test func aLeaseEndsBeforeThePromiseDespiteDrift() {
    let world = worldWithCutLink()
    (world.a.rate, world.a.borrowerRate, world.b.rate, world.c.rate) = (95, 95, 105, 105)
    world.isolate("a")
    world.run(seconds: 10) { world.permits(world.a).isEmpty }
    #expect(world.c.disk["n0"]?.promised == world.a.disk["n0"]?.promised)
    world.run(seconds: 1)
    #expect(world.c.disk["n0"]?.promised == world.a.disk["n0"]?.promised)
    world.run(seconds: 5)
    #expect(world.server == "b" && world.violation == nil)
  }

  @Test func aRestartedWitnessKeepsItsPromise() {
    let world = worldWithCutLink()
    world.isolate("a")
    world.restart(world.c)
    world.run(seconds: 15)
    #expect(world.server == "b" && world.violation == nil)
  }

  @Test func aPromiseOutlastsItsSession() {
    let bench = Bench(voter: "c")
    bench.renew(from: "a", claiming: bench.first, at: 20_000)
    bench.renew(from: "a", generation: 1, at: 21_000)
    #expect(!bench.votes(for: "b", at: 29_999))
    #expect(bench.votes(for: "b", at: 30_000))
  }

  @Test func aWinnerKeepsAPromiseThatItMadeMeanwhile() {
    let world = World { $0.continuesAlone = false }
    world.cuts = ["ab", "ac"]
    world.run(seconds: 12) { world.c.write != nil }
    world.delays["cb"] = 25...25
    world.cuts = ["ac", "ca"]
    world.run(seconds: 2.5)
    #expect(!world.permits(world.a).isEmpty)
    world.delays = [:]
    world.isolate("a")
    world.run(seconds: 16)
    #expect(world.server == "b" && world.violation == nil)
  }

  @Test func aVoterRefusesAnOldTerm() {
    let bench = Bench(voter: "c")
    #expect(bench.votes(for: "b", at: 10_000))
    #expect(bench.renew(from: "a", claiming: bench.first, at: 10_001)?.accepted == [:])
  }

  @Test func aGrantDoesNotCoverANamespaceThatTheVoterHasDropped() {
    let bench = Bench(voter: "c")
    let before = bench.renew(from: "a", claiming: bench.first, at: 0)
    #expect(bench.renew(from: "a", at: 1000)?.session == before?.session)
    #expect(bench.votes(for: "b", at: 11_000))
    #expect(bench.renew(from: "a", at: 11_001)?.session != before?.session)
  }

  @Test func aHolderDoesNotUseANewSessionForWhatItHasNotClaimed() {
    let world = World(namespaces: 3) { $0.continuesAlone = false }
    world.isolate("a")
    world.run(seconds: 14)
    world.cuts = ["ab", "ba"]
    world.run(seconds: 4)
    #expect(world.permits(world.a).isEmpty && world.violation == nil)
  }

  @Test func aCandidateVotesForItselfLast() {
    let world = worldWithCutLink()
    #expect(world.b.disk["n0"]?.promised == world.a.disk["n0"]?.promised)
    world.heal()
    world.crash(world.c)
    world.run(seconds: 12) { world.permits(world.a).isEmpty }
    #expect(world.isFlowing && world.violation == nil)
  }

  @Test func aVoteIsNoLease() {
    let bench = Bench(voter: "c")
    #expect(bench.votes(for: "b", at: 10_000))
    #expect(!bench.votes(for: "a", term: 30, at: 12_999))
    #expect(bench.votes(for: "a", term: 30, at: 13_000))
  }

  @Test func aVoteIsDurableBeforeItIsSent() {
    let bench = Bench(voter: "c")
    let actions = bench.elector.handle(bench.ask(from: "b", term: 7), at: BootTime(milliseconds: 10_000))
    #expect(actions == [.store(["n": StoredVote(promised: 7, mandate: bench.first)])])
    #expect(bench.elector.handle(.tick, at: BootTime(milliseconds: 12_000)).isEmpty)
  }

  @Test func regionsJudgeByTheNewerMandate() {
    // Only the witness knows that the standby is eligible again.
    let world = worldContinuingAlone()
    world.heal()
    world.run(seconds: 10) { world.a.elector?.status(of: "n0")?.vote.mandate.eligible == ["a", "b"] }
    world.cuts = ["ab"]
    world.run(seconds: 1)
    #expect(world.mandate(at: world.b)?.eligible == ["a"])
    world.isolate("a")
    world.run(seconds: 18)
    #expect(world.server == "b" && world.violation == nil)
  }

  @Test func aRegionAcknowledgesAloneOnlyAfterAVoterHasStoredThat() {
    let world = World()
    world.isolate("a")
    world.run(seconds: 6)
    #expect(world.mandate(at: world.a)?.eligible == ["a"])
    #expect(world.permits(world.a).first?.awaited == ["b"])
    world.run(seconds: 9)
    #expect(world.server == "b" && world.violation == nil)
  }

  @Test func aStandbyThatIsNotEligibleIsNotElected() {
    let world = worldContinuingAlone()
    world.cuts = []
    world.isolate("a")
    world.run(seconds: 18)
    #expect(world.server == "a" && world.violation == nil)
    #expect(world.decisions(of: "b").last == .withheld(.silence, .notEligible))
  }

  @Test func aStandbyIsAwaitedAndCatchesUpBeforeItIsEligible() {
    let world = worldContinuingAlone()
    world.confirms = false
    world.heal()
    world.run(seconds: 2)
    world.handle(.report(namespace: "n0", .close(standby: "b")), at: world.a)
    world.run(seconds: 3)
    #expect(world.permits(world.a).map(\.awaited) == [["b"], ["b"]])
    #expect(world.mandate(at: world.a)?.eligible == ["a"])
    // What it had caught up with before it stalled again proves nothing.
    let ticket = world.a.catchUps[0].ticket
    world.handle(.report(namespace: "n0", .stalled(standby: "b")), at: world.a)
    world.handle(.report(namespace: "n0", .caughtUp(standby: "b", ticket)), at: world.a)
    world.run(seconds: 2)
    #expect(world.mandate(at: world.a)?.eligible == ["a"] && world.isFlowing)
  }

  @Test func anEmptyWitnessNeedsBothRegions() {
    let world = worldContinuingAlone()
    world.cuts = []
    world.isolate("a")
    world.restart(world.c, losingDisk: true)
    world.run(seconds: 25)
    #expect(world.c.disk.isEmpty && world.server == "a" && world.violation == nil)
  }

  @Test func aVoteThatTheWitnessHasForgottenDoesNotCount() {
    let bench = Bench(voter: "b")
    let ask = bench.stand(at: 10_000)
    bench.note(.enrol(run: 9), from: "c", at: 10_001)
    bench.note(.vote(ask!.ticket), from: "c", at: 10_002)
    #expect(bench.elector.status(of: "n")?.vote.mandate.holder == "a")
  }

  @Test func aCandidateAndAnEmptyWitnessRaiseNoStorm() {
    let world = World()
    world.duplicates = true
    world.isolate("a")
    world.restart(world.c, losingDisk: true)
    world.run(seconds: 25)
    #expect(world.violation == nil)
  }

  @Test func oldConfirmationsDoNotCountAfterAClockHasStopped() {
    let world = World()
    (world.a.isPaused, world.a.clockStops, world.clocksHaveStopped) = (true, true, true)
    world.run(seconds: 15)
    // Only replication reaches the region that wakes up.
    world.isolate("a")
    world.run(seconds: 0.2)
    (world.a.inbox, world.a.isPaused) = ([], false)
    world.run(seconds: 0.5)
    #expect(world.server == "b" && !world.permits(world.a).isEmpty)
    world.cuts = []
    world.receive(.entries(namespace: 0, count: world.a.logs[0][0]), from: world.a, at: world.b)
    world.isolate("a")
    world.run(seconds: 1)
    #expect(world.violation == nil)
  }

  @Test func aHolderWinsBackAVoterWithoutStopping() {
    let world = World { $0.continuesAlone = false }
    let ask = Message.Ask(
      ticket: ElectionTicket(run: 1), term: 7, cause: .silence, mandate: world.mandate(at: world.c)!)
    world.cuts = ["ac"]
    world.run(seconds: 11)
    world.handle(.received(.notes([.init(namespace: "n0", body: .ask(ask))]), from: "b"), at: world.c)
    world.heal()
    world.run(seconds: 6) { world.permits(world.a).isEmpty }
    #expect(world.decisions(of: "a").contains(.elected(term: 9, .reelection)))
    #expect(world.c.disk == world.a.disk && world.isFlowing)
  }
}
