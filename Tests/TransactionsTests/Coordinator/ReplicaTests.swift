import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct ReplicaTests {
  let a = CoordinatorBench.a
  let b = CoordinatorBench.b
  let id = CoordinatorBench.foreign
  let standby = NamespaceStanding(activeRegion: "us")

  func part(_ topic: TopicName, _ marker: TransactionOutcome?, _ change: (inout TransactionPart) -> Void = { _ in })
    -> TransactionPart
  {
    CoordinatorBench.part(topic, marker, change)
  }

  func step(
    _ parts: [TransactionPart], _ standing: NamespaceStanding, _ change: (inout ReplicaRules) -> Void = { _ in }
  ) -> ReplicaRules.Step {
    var rules = ReplicaRules(parts: parts, standing: standing, region: "eu", nowMs: 1_800_000_000_000, isSurveyed: true)
    change(&rules)
    return rules.step
  }

  func judge(_ entry: NamespaceStanding.Entry) -> NamespaceStanding {
    NamespaceStanding(epoch: 1, activeRegion: "eu", entry: entry)
  }

  @Test func aStandbyReleasesOnlyWhatIsComplete() {
    let whole = [part(a, .committed), part(b, .committed)]
    #expect(step(whole, standby) == .end(.committed, .lost))
    #expect(step([whole[0]], standby) == .wait)
    #expect(step([whole[0], part(b, nil)], standby) == .wait)
    #expect(step([whole[0], part(b, .committed) { $0.contents = .awaited }], standby) == .wait)
    #expect(step([whole[0], part(b, .committed) { $0.awaitsInputs = true }], standby) == .wait)
    #expect(step([part(b, nil) { $0.contents = .broken }], standby) == .end(.void, .lost))
    #expect(step([part(a, .aborted)], standby) == .end(.aborted, .failover))
    var frozen = standby
    frozen.isFrozen = true
    #expect(step(whole, frozen) == .wait)
    frozen.isTarget = true
    #expect(step(whole, frozen) == .end(.committed, .lost))
    #expect(step(whole, NamespaceStanding(epoch: 1, activeRegion: "ap")) == .ask("ap", .judge))
    #expect(step([whole[0]], NamespaceStanding(epoch: 1)) == .followMarkers)
  }

  @Test(arguments: [NamespaceStanding.Entry.forced, .drained], [false, true])
  func topicsLearnThatAVerdictWasForgotten(entry: NamespaceStanding.Entry, isForgotten: Bool) {
    let bench = CoordinatorBench(region: "ap", judge(entry))
    let whole = [part(a, .committed), part(b, .committed)]
    let status: RegionAnswer.Status = isForgotten ? .forgotten : .ended(.committed, isFinished: true, isVerdict: true)
    let order = ParticipantOrder.resolve(id, .committed, isUnjudged: isForgotten && entry == .forced ? true : nil)
    bench.handle(.reported(whole))
    bench.answer { _ in .statuses([status]) }
    #expect(bench.reply(.applied) == [order, order])
    // A topic has missed the order.
    bench.reload()
    bench.handle(.reported([whole[1]]))
    #expect(bench.reply(.applied) == [order])
  }

  @Test(arguments: [false, true]) func withoutAnActiveRegionOnlyOwnOutcomesCanBeForgotten(isForgotten: Bool) {
    var standing = NamespaceStanding(epoch: 2)
    standing.lastForcedEpoch = 1
    let bench = CoordinatorBench(region: "ap", standing)
    if isForgotten { bench.state.replay(.forgot(id.number)) }
    bench.handle(.reported([part(a, .committed)]))
    #expect(bench.reply(.applied) == [.resolve(id, .committed, isUnjudged: isForgotten ? true : nil)])
  }

  @Test func theActiveRegionJudges() {
    let (open, half) = ([part(a, nil), part(b, nil)], [part(a, .committed), part(b, nil)])
    #expect(
      step([part(a, .committed), part(b, .committed)], judge(.forced)) { $0.isSurveyed = false } == .verdict(.committed)
    )
    #expect(step(open, judge(.drained)) { $0.isSurveyed = false } == .survey)
    #expect(step([part(a, .aborted) { $0.enteredEpoch = 0 }], judge(.forced)) { $0.isSurveyed = false } == .survey)
    #expect(step(open, judge(.forced)) == .verdict(.void))
    #expect(step(half, judge(.forced)) == .verdict(.void))
    for entry in [NamespaceStanding.Entry.collected, .drained] {
      #expect(step(open, judge(entry)) == .adopt)
      #expect(step(half, judge(entry)) == .verdict(.committed))
      #expect(step([half[0]], judge(entry)) == .verdict(.void))
      #expect(step([part(a, nil) { $0.hasIntents = true }], judge(entry)) == .verdict(.void))
      #expect(step([part(a, nil) { $0.begin = nil }], judge(entry)) == .verdict(.void))
      #expect(step(open, judge(entry)) { $0.nowMs += 3_600_000 } == .verdict(.void))
    }
    #expect(step([part(a, nil) { $0.begin?.isSynchronous = false }], judge(.collected)) == .verdict(.void))
  }

  @Test func aJudgeKeepsItsOwnCompleteCommit() {
    let own = part(a, .committed) {
      ($0.region, $0.isLocal) = ("eu", true)
      $0.marker = .init(outcome: .committed, epoch: 0, region: "eu", participants: TransactionLimits.participants + 1)
    }
    #expect(step([own], judge(.forced)) { $0.isSurveyed = false } == .survey)
    #expect(step([own], judge(.forced)) == .verdict(.committed))
  }

  @Test func aJudgeKeepsWhatItsPredecessorMadeVoid() {
    var standing = judge(.drained)
    standing.previousRegion = "ap"
    let whole = [part(a, .committed), part(b, .committed)]
    #expect(step(whole, standing) == .ask("ap", .predecessor))
    #expect(step(whole, standing) { $0.told = .ended(.void, isFinished: true, isVerdict: true) } == .verdict(.void))
    #expect(step(whole, standing) { $0.told = .open } == .verdict(.committed))
  }

  @Test(arguments: [(1, "us", true), (2, "sa", true), (2, "eu", false), (3, "sa", false)])
  func aMissingPartIsHistoryUnlessThisRegionMayHaveBeenActive(epoch: Int, previous: String, isReleased: Bool) {
    var standing = NamespaceStanding(epoch: epoch, activeRegion: "ap", entry: .forced)
    standing.previousRegion = previous
    let result = step([part(a, .committed)], standing) {
      ($0.told, $0.arrival) = (.ended(.committed, isFinished: true, isVerdict: false), .delivered(lastGapMs: nil))
    }
    #expect(result == (isReleased ? .end(.committed, .lost) : .end(.void, .failover)))
  }

  @Test func aFailbackDoesNotVoidACommitThatHasComeAsHistory() {
    func result(_ entry: NamespaceStanding.Entry, emptyIn epoch: Int?) -> ReplicaRules.Step {
      let parts = [a, b].map {
        part($0, .committed) { ($0.contents, $0.emptyInEpoch, $0.messages, $0.begin) = (.awaited, epoch, 0, nil) }
      }
      return step(parts, judge(entry))
    }
    #expect(result(.drained, emptyIn: 0) == .verdict(.committed))
    #expect(result(.drained, emptyIn: nil) == .verdict(.void))
    #expect(result(.collected, emptyIn: 0) == .verdict(.void))
  }

  @Test func whatATopicOfARebuiltRegionLacksIsHistory() {
    var standing = NamespaceStanding(epoch: 2, activeRegion: "us", entry: .forced)
    standing.previousRegion = "eu"
    func result(_ topics: [TopicName], emptyIn epoch: Int?) -> ReplicaRules.Step {
      let parts = topics.map { part($0, .committed) { ($0.contents, $0.emptyInEpoch) = (.awaited, epoch) } }
      return step(parts, standing) {
        ($0.told, $0.arrival) = (.ended(.committed, isFinished: true, isVerdict: true), .delivered(lastGapMs: nil))
      }
    }
    #expect(result([a, b], emptyIn: 2) == .end(.committed, .lost))
    #expect(result([a, b], emptyIn: 1) == .end(.void, .failover))
    #expect(result([a, b], emptyIn: nil) == .end(.void, .failover))
    // The other topic may have stored its whole part as late.
    #expect(result([a], emptyIn: 2) == .end(.void, .failover))
  }

  @Test func anArrivalCheckCountsAfterItWasRepeated() {
    let bench = CoordinatorBench(region: "eu", standby)
    let parts = [part(a, .committed) { $0.contents = .awaited }]
    bench.handle(.reported(parts))
    bench.pass(ms: ReplicaRules.patienceMs)
    bench.answer { _ in .statuses([.ended(.committed, isFinished: true, isVerdict: false)]) }
    bench.pass(ms: 31_000)
    let checks = bench.take { if case .checkArrival(let check) = $0 { check } else { nil } }
    #expect(checks.count == 2)
    for (check, result) in zip(checks, [ArrivalCheck.Result.delivered(lastGapMs: nil), .pending]) {
      bench.handle(.checked(check, result))
    }
    bench.survey(parts)
    #expect(bench.reply(.applied) == [.resolve(id, .committed)])
  }

  /// A gap that seems to precede the transaction by seconds may have been recorded on a slow clock.
  @Test(arguments: [(0 as Int64, true), (30_000, true), (120_000, false)])
  func aPartThatNeverComesIsLostOnlyAfterAGap(ageMs: Int64, hasGap: Bool) {
    let bench = CoordinatorBench(region: "eu", standby)
    let parts = [part(a, .committed) { $0.contents = .awaited }]
    bench.handle(.reported(parts))
    bench.pass(ms: ReplicaRules.patienceMs)
    #expect(
      bench.answer { _ in .statuses([.ended(.committed, isFinished: true, isVerdict: false)]) }.map(\.region) == ["us"])
    for check in bench.take({ if case .checkArrival(let check) = $0 { check } else { nil } }) {
      bench.handle(.checked(check, .delivered(lastGapMs: bench.nowMs - ageMs)))
    }
    #expect(bench.reply(.applied) == [])
    bench.survey(parts)
    #expect(bench.reply(.applied) == [.resolve(id, hasGap ? .void : .committed, isUnjudged: hasGap ? true : nil)])
    bench.reload()
    #expect(bench.state.view().void.map(\.messages) == (hasGap ? [3] : []))
    bench.handle(.reported([part(b, nil)]))
    #expect(bench.reply(.applied) == [.resolve(id, hasGap ? .void : .committed, isUnjudged: hasGap ? true : nil)])
  }

  @Test func anEndWaitsForTheAdoption() {
    let bench = CoordinatorBench(region: "eu", judge(.drained))
    let end = bench.send(.end(id, commits: true))
    bench.survey(nil)
    bench.pass(ms: 500)
    bench.survey([part(a, nil)])
    #expect(bench.reply(.applied) == [.mark(id, .committed, epoch: 1, isImmediate: true, participants: ["us": 1])])
    #expect(bench.answers[end] == .done(id))
  }

  @Test(arguments: [Int64(-7_200_000), 0, 7_200_000]) func aTimeoutCountsFromTheArrivalHere(skewMs: Int64) {
    let bench = CoordinatorBench(region: "eu", judge(.drained))
    let nowMs = bench.nowMs
    let parts = [(a, Int64(1000)), (b, 4000)].map { topic, ageMs in
      part(topic, nil) {
        $0.begin?.openedAtMs = nowMs + skewMs - 4000
        $0.begin?.deadlineMs = nowMs + skewMs + 6000
        $0.arrivedAtMs = nowMs - ageMs
      }
    }
    #expect(step(parts, judge(.drained)) { $0.nowMs += 5999 } == .adopt)
    #expect(step(parts, judge(.drained)) { $0.nowMs += 6000 } == .verdict(.void))
    bench.handle(.reported(parts))
    bench.survey(parts)
    let adopted = bench.state.view(of: id)
    #expect(adopted?.status == .adopted)
    #expect(adopted?.terms == TransactionTerms(role: "app", openedAtMs: nowMs - 4000, deadlineMs: nowMs + 6000))
  }

  @Test func aVerdictThatACrashCutsShortIsNoAdoption() {
    let bench = CoordinatorBench(region: "eu", judge(.forced))
    bench.handle(.reported([part(a, nil)]))
    bench.survey([part(a, nil)])
    #expect(bench.reply(.retry(reason: "")) == [.mark(id, .void, epoch: 1, isImmediate: true, participants: ["us": 1])])
    bench.log = Array(bench.log.prefix { if case .decided = $0 { false } else { true } })
    bench.reload()
    #expect(bench.state.view().open == [])
  }

  @Test func anIDThatTheJudgeHasNeverSeenIsVoidAfterASurvey() {
    let bench = CoordinatorBench(region: "eu", judge(.forced))
    let question = RegionQuestion(coordinator: 0, namespace: a.namespace, epoch: 1, body: .status([id], .judge))
    bench.handle(.question(1, question))
    bench.survey([])
    bench.writesAtOnce = false
    bench.handle(.question(2, question))
    #expect(bench.take { $0 } == [.respond(1, .statuses([.pending]))])
    bench.write()
    #expect(bench.take { $0 } == [.respond(2, .statuses([.ended(.void, isFinished: true, isVerdict: true)]))])
  }

  @Test func anOperatorMakesAStuckPartVoid() {
    let bench = CoordinatorBench(region: "eu", standby)
    bench.handle(.reported([part(a, .committed)]))
    bench.handle(.abort(99, id))
    #expect(bench.answers[99] == .done(id) && bench.reply(.applied) == [.resolve(id, .void)])
    #expect(bench.state.view().void.map(\.cause) == [.operator])
  }

  @Test func memoryIsBounded() {
    let bench = CoordinatorBench(region: "eu", standby) {
      ($0.maximumParts, $0.maximumVoid, $0.maximumOutcomeRanges) = (10, 5, 20)
    }
    let ids = (0..<100).map { TransactionID(coordinator: 0, number: id.number + 2 * $0) }
    bench.handle(.reported(ids.map { CoordinatorBench.part(a, nil, id: $0) }))
    #expect(bench.state.view().undecidedCount == 10)
    bench.pass(ms: 61_000)
    #expect(!bench.state.needsTicks)
    for id in ids { bench.handle(.reported([CoordinatorBench.part(a, .void, id: id)])) }
    #expect(bench.state.view().void.count == 5 && bench.state.view().outcomeRanges <= 20)
  }
}
