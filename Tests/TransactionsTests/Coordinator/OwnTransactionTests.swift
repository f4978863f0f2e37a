import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct OwnTransactionTests {
  let a = CoordinatorBench.a
  let b = CoordinatorBench.b
  let other = CoordinatorBench.other
  let active = NamespaceStanding(activeRegion: "us")

  @Test func nothingLeavesBeforeItsRecord() throws {
    let bench = CoordinatorBench(active)
    bench.writesAtOnce = false
    let first = bench.send(.open(timeoutMs: 1000))
    #expect(bench.answers[first] == nil, "its ID is not reserved yet")
    bench.write()
    let id = try bench.open()
    let add = bench.send(.add(id, topics: [a, b]))
    #expect(
      bench.reply(.enrolled(destinations: ["eu"]), except: [b: .enrolled(destinations: ["ap", "eu"])]).count == 2)
    #expect(bench.answers[add] == nil)
    bench.write()
    #expect(bench.answers[add] == .done(id))
    let (end, repeated) = (bench.send(.end(id, commits: true)), bench.send(.end(id, commits: true)))
    #expect(bench.reply(.applied) == [])
    bench.write()
    let mark = ParticipantOrder.mark(id, .committed, epoch: 0, isImmediate: true, participants: ["eu": 2, "ap": 1])
    #expect(bench.reply(.applied) == [mark, mark])
    #expect(bench.answers[end] == .done(id) && bench.answers[repeated] == .done(id))
  }

  @Test func outcomesAnswerRepeatedRequestsForADay() throws {
    let bench = CoordinatorBench()
    let (committed, aborted) = (try bench.open(), try bench.open())
    bench.send(.end(committed, commits: true))
    bench.send(.end(aborted, commits: false))
    bench.nowMs += 23 * 3_600_000
    bench.reload()
    #expect(bench.result(bench.send(.end(committed, commits: true))) == .done(committed))
    #expect(bench.refusal(bench.send(.end(committed, commits: false))) == .invalidStatus)
    #expect(bench.refusal(bench.send(.add(committed, topics: [a]))) == .invalidStatus)
    #expect(bench.refusal(bench.send(.end(aborted, commits: true))) == .notFound)
    #expect(bench.result(bench.send(.end(aborted, commits: false))) == .done(aborted))
    bench.pass(ms: 2 * 3_600_000)
    #expect(bench.state.view().outcomeRanges == 0)
    #expect(bench.refusal(bench.send(.end(committed, commits: true))) == .notFound)
    #expect(bench.refusal(bench.send(.end(TransactionID(coordinator: .max, number: .max), commits: true))) == .notFound)
  }

  @Test func anIDIsNeverIssuedTwice() throws {
    let bench = CoordinatorBench()
    let first = try bench.open()
    bench.nowMs -= 5000
    bench.reload()
    let second = try bench.open()
    bench.log = []
    bench.nowMs += 10_000
    bench.reload()
    let third = try bench.open()
    #expect(first < second && second < third && third.number >> 47 == 1)
  }

  @Test func aCoordinatorThatLosesItsLogIssuesNoIDAgainInTheSameSecond() throws {
    let bench = CoordinatorBench()
    var ids: [TransactionID] = []
    for stepMs: Int64 in [0, 1, 998, 1] {
      bench.log = []
      bench.nowMs += stepMs
      bench.reload()
      ids += [try bench.open(), try bench.open()]
    }
    #expect(zip(ids, ids.dropFirst()).allSatisfy { $0 < $1 })
  }

  @Test(arguments: ["waits", "expires", "is displaced"])
  func aStandbyFromBeforeTheDelegationFollowsTheActiveRegionsCommit(fate: String) throws {
    let bench = CoordinatorBench(region: "eu", active) { $0.maximumOpen = 1 }
    let id = try bench.open()
    let snapshot = bench.log
    bench.send(.add(id, topics: [a, b]))
    #expect(bench.answer { _ in .added }.count == 1)
    bench.log = snapshot
    if fate == "expires" { bench.nowMs += 60_000 }
    bench.reload()
    if fate == "is displaced" { bench.send(.open(timeoutMs: 60_000), by: "another") }
    #expect((bench.state.view(of: id) != nil) == (fate == "waits"))
    bench.handle(.reported([a, b].map { CoordinatorBench.part($0, .committed, id: id) }))
    #expect(bench.reply(.applied) == [.resolve(id, .committed), .resolve(id, .committed)])
  }

  @Test(arguments: [RegionAnswer.ended(.committed), .ended(.aborted), .unknown], [false, true])
  func aReloadedStandbyAsksTheActiveRegionBeforeItEndsAnEmptyTransaction(told: RegionAnswer, commits: Bool) throws {
    let bench = CoordinatorBench(region: "eu", active)
    let id = try bench.open()
    bench.reload()
    let end = bench.send(.end(id, commits: commits))
    #expect(bench.answers[end] == nil)
    #expect(bench.answer { _ in told }.map(\.region) == ["us"])
    let succeeds = told == .unknown || (told == .ended(.committed)) == commits
    #expect(succeeds ? bench.answers[end] == .done(id) : bench.refusal(end) != nil)
    #expect(bench.state.view(of: id) == nil && (bench.state.outcome(of: id) != nil) == (told == .unknown))
  }

  @Test func aStandbyFromBeforeTheDelegationStillAddsTopics() throws {
    let bench = CoordinatorBench(region: "eu", active)
    let id = try bench.open()
    bench.reload()
    bench.handle(.reported([CoordinatorBench.part(a, nil, id: id)]))
    #expect(bench.state.view(of: id)?.status == .delegated)
    let add = bench.send(.add(id, topics: [b]))
    bench.answer { _ in .added }
    #expect(bench.answers[add] == .done(id))
  }

  @Test func timeoutsAreDurableAndLimited() throws {
    let bench = CoordinatorBench()
    #expect(bench.refusal(bench.send(.end(try bench.open(timeoutMs: 0), commits: true))) == .notFound)
    for timeoutMs in [-1, 86_400_001, .max] as [Int64] {
      #expect(bench.refusal(bench.send(.open(timeoutMs: timeoutMs))) == .notAllowed)
    }
    let id = try bench.open([a])
    bench.nowMs += 60_000
    bench.reload()
    bench.reply(.enrolled(destinations: []))
    #expect(bench.reply(.applied) == [.mark(id, .aborted, epoch: 0, isImmediate: true, participants: [:])])
    #expect(bench.state.view().counters.timedOut == 1 && !bench.state.needsTicks)
  }

  @Test func rolesOwnTransactionsAndHaveLimits() throws {
    let bench = CoordinatorBench { ($0.maximumOpen, $0.maximumOpenPerRole) = (2, 1) }
    let id = try bench.open()
    #expect(bench.refusal(bench.send(.open(timeoutMs: 1000))) == .notAllowed)
    #expect(bench.refusal(bench.send(.open(timeoutMs: 1000), by: "second")) == nil)
    #expect(bench.refusal(bench.send(.add(id, topics: [a]), by: "second")) == .notAllowed)
    #expect(bench.refusal(bench.send(.end(id, commits: false), by: "second")) == .notAllowed)
    let topics = try (0..<1000).map { try TopicName("bank/ledger/t\($0)") }
    #expect(bench.refusal(bench.send(.add(id, topics: topics + [a]))) == .notAllowed)
    #expect(bench.result(bench.send(.end(id, commits: false), by: "root", isSuperuser: true)) == .done(id))
    #expect(bench.refusal(bench.send(.open(timeoutMs: 1000))) == nil)
  }

  @Test func aTopicThatRefusesIsNotCounted() throws {
    let bench = CoordinatorBench(active)
    let id = try bench.open()
    let (add, end) = (bench.send(.add(id, topics: [a, b])), bench.send(.end(id, commits: true)))
    #expect(
      bench.reply(.enrolled(destinations: ["eu"]), except: [b: .refused(TransactionError(.notAllowed, "no"))]).count
        == 2)
    #expect(bench.refusal(add) == .notAllowed)
    #expect(bench.reply(.applied) == [.mark(id, .committed, epoch: 0, isImmediate: true, participants: ["eu": 1])])
    #expect(bench.answers[end] == .done(id))
  }

  @Test func aDecisionOutlivesItsRequestAndItsCoordinator() throws {
    let bench = CoordinatorBench(NamespaceStanding(activeRegion: "us", hasSynchronousQuorum: true))
    let id = try bench.open([a])
    let end = bench.send(.end(id, commits: true))
    let marks = bench.reply(.retry(reason: "no quorum"))
    #expect(marks == [.mark(id, .committed, epoch: 0, isImmediate: false, participants: ["eu": 1])])
    bench.pass(ms: 100_000)
    if case .unavailable = bench.answers[end] {} else { Issue.record("the request still waits") }
    bench.log = bench.state.checkpoint()
    bench.reload()
    bench.writesAtOnce = false
    #expect(bench.reply(.held) == marks)
    #expect(bench.reply(.applied) == [])
    bench.write()
    #expect(bench.reply(.applied) == [.resolve(id, .committed)])
    #expect(bench.state.outcome(of: id) == .committed && bench.state.view(of: id) == nil)
  }

  @Test(arguments: [TransactionOutcome.committed, .aborted], [false, true])
  func aDecisionThatTheLogHasLostIsTakenFromTheMarkers(outcome: TransactionOutcome, isExpired: Bool) throws {
    let bench = CoordinatorBench(NamespaceStanding(activeRegion: "us", hasSynchronousQuorum: true))
    let id = try bench.open([a, b])
    if isExpired { bench.nowMs += 60_000 }
    bench.reload()
    let end = bench.send(.end(id, commits: outcome != .committed))
    bench.reply(.enrolled(destinations: ["eu"]), except: [b: .retry(reason: "loading")])
    #expect(bench.reply(.held) == [])
    bench.pass(ms: 250)
    bench.reply(.decided(outcome, destinations: ["eu"]))
    let mark = ParticipantOrder.mark(id, outcome, epoch: 0, isImmediate: false, participants: ["eu": 2])
    #expect(bench.reply(.held) == [mark, mark])
    #expect(bench.reply(.applied) == [.resolve(id, outcome), .resolve(id, outcome)])
    #expect(bench.refusal(end) == (outcome == .committed ? .invalidStatus : .notFound))
  }

  @Test func withoutAQuorumAForeignIDIsUnknownUnlessAReachablePeerKnowsOfAFailover() {
    var standing = active
    standing.peers = ["eu"]
    let bench = CoordinatorBench(standing)
    let unreachable = bench.send(.end(CoordinatorBench.foreign, commits: true))
    #expect(bench.result(unreachable) == nil)
    bench.answer { _ in .unavailable(reason: "cut off") }
    #expect(bench.refusal(unreachable) == .notFound)
    let silent = bench.send(.end(CoordinatorBench.foreign, commits: true))
    bench.pass(ms: 3000)
    #expect(bench.refusal(silent) == .notFound)

    let end = bench.send(.end(CoordinatorBench.foreign, commits: true))
    bench.answer { _ in .statuses([.pending]) }
    bench.pass(ms: 5000)
    bench.answer { _ in .unavailable(reason: "cut off") }
    #expect(bench.result(end) == nil)
    bench.standing = NamespaceStanding(epoch: 1, activeRegion: "eu", entry: .forced)
    bench.pass(ms: 250)
    bench.answer { _ in .ended(.committed) }
    #expect(bench.result(end) == .done(CoordinatorBench.foreign))
  }

  @Test func anUnknownLocalPartIsAborted() {
    let bench = CoordinatorBench(active)
    bench.handle(.reported([CoordinatorBench.part(a, nil) { $0.isLocal = true }]))
    let id = CoordinatorBench.foreign
    #expect(bench.reply(.applied) == [.mark(id, .aborted, epoch: 0, isImmediate: true, participants: ["us": 1])])
    bench.handle(.reported([CoordinatorBench.part(b, nil) { $0.isLocal = true }]))
    #expect(bench.reply(.applied) == [.resolve(id, .aborted)])
  }

  @Test(arguments: [false, true]) func onlyADecisionInEffectOutranksTheVerdict(isInEffect: Bool) throws {
    let bench = CoordinatorBench(active)
    let id = try bench.open([a, b])
    let end = bench.send(.end(id, commits: true))
    bench.standing = NamespaceStanding(epoch: 1, activeRegion: "eu", entry: .forced)
    bench.reply(.superseded(epoch: 1), except: isInEffect ? [a: .applied] : [:])
    let calls = bench.answer {
      if case .status = $0 { .statuses([.ended(.void, isFinished: true, isVerdict: true)]) } else { .ended(.void) }
    }
    #expect(calls.count == (isInEffect ? 0 : 2))
    #expect(Set(bench.reply(.applied)) == [.resolve(id, isInEffect ? .committed : .void)])
    #expect(isInEffect ? bench.answers[end] == .done(id) : bench.refusal(end) == .notFound)
  }

  @Test func otherNamespacesFollowTheVerdict() throws {
    let bench = CoordinatorBench(active)
    let id = try bench.open([a, other])
    bench.standing.isFrozen = true
    let end = bench.send(.end(id, commits: true))
    #expect(bench.reply(.applied) == [])
    bench.standing = NamespaceStanding(epoch: 1, activeRegion: "eu")
    bench.pass(ms: 250)
    bench.answer {
      if case .status = $0 {
        .statuses([.ended(.committed, isFinished: true, isVerdict: true)])
      } else {
        .ended(.committed)
      }
    }
    bench.survey([])
    #expect(bench.reply(.held) == [.mark(id, .committed, epoch: 0, isImmediate: false, participants: ["eu": 1])])
    #expect(bench.reply(.applied) == [.resolve(id, .committed), .resolve(id, .committed)])
    #expect(bench.answers[end] == .done(id))
  }

  @Test func aStandbyDelegates() throws {
    let bench = CoordinatorBench(region: "eu", active)
    let id = try bench.open()
    let add = bench.send(.add(id, topics: [a]))
    #expect(bench.answer { _ in .added }.map(\.region) == ["us"])
    #expect(bench.answers[add] == .done(id))
    bench.reload()
    #expect(bench.refusal(bench.send(.add(id, topics: [other]))) == .notAllowed)
    let end = bench.send(.end(id, commits: true))
    #expect(
      bench.answer { _ in .ended(.committed) }.map(\.question.body) == [
        .end(id, commits: true, by: TransactionCaller(role: "app"))
      ])
    #expect(bench.answers[end] == .done(id) && !bench.state.needsTicks)
  }

  @Test(arguments: [Int64(-3_600_000), 3_600_000])
  func aDelegatedTransactionKeepsItsTimeoutOnAnotherClock(aheadMs: Int64) throws {
    let (standby, home) = (CoordinatorBench(region: "eu", active), CoordinatorBench(active))
    home.nowMs += aheadMs
    let id = try standby.open(timeoutMs: 10_000)
    standby.pass(ms: 4000)
    for (number, topic) in [(UInt64(1), a), (2, b)] {
      standby.send(.add(id, topics: [topic]))
      let call = try #require(standby.answer { _ in .added }.first)
      home.handle(.question(number, call.question))
      home.reply(.enrolled(destinations: ["eu"]))
      #expect(home.take { $0 } == [.respond(number, .added)])
      home.pass(ms: 2900)
    }
    #expect(home.state.view(of: id)?.status == .open)
    home.pass(ms: 200)
    #expect(home.state.view(of: id)?.status == .aborting)
  }

  @Test(arguments: [false, true]) func aRegionThatContinuesAloneEndsAnUnknownID(commits: Bool) {
    var standing = NamespaceStanding(activeRegion: "us", hasSynchronousQuorum: true)
    (standing.peers, standing.holdsLease) = (["eu"], true)
    let bench = CoordinatorBench(standing)
    let end = bench.send(.end(CoordinatorBench.foreign, commits: commits))
    bench.answer { _ in .statuses([.pending]) }
    #expect(bench.answers[end] == nil, "A peer that knows of a failover outranks the lease.")
    let alone = CoordinatorBench(standing)
    let last = alone.send(.end(CoordinatorBench.foreign, commits: commits))
    alone.answer { _ in .unavailable(reason: "lost") }
    #expect(commits ? alone.refusal(last) == .notFound : alone.answers[last] == .done(CoordinatorBench.foreign))
  }

  @Test func aDelegatedTransactionObeysTheActiveRegionsMaximumTimeout() throws {
    let standby = CoordinatorBench(region: "eu", active)
    let home = CoordinatorBench(active) { $0.maximumTimeoutMs = 5000 }
    let id = try standby.open(timeoutMs: 10_000)
    standby.send(.add(id, topics: [a]))
    let call = try #require(standby.answer { _ in .added }.first)
    home.handle(.question(1, call.question))
    let error = TransactionError(.notAllowed, "a transaction's timeout must be at most 5000 ms in us")
    #expect(home.take { $0 } == [.respond(1, .refused(error))])
  }

  @Test func aRegionCannotSpoilAnIDByAskingAboutIt() throws {
    let bench = CoordinatorBench(NamespaceStanding(activeRegion: "us"))
    let next = TransactionID(coordinator: 0, number: try bench.open().number + 1)
    bench.handle(
      .question(7, RegionQuestion(coordinator: 0, namespace: a.namespace, epoch: 0, body: .status([next], .origin))))
    #expect(bench.take { $0 } == [.respond(7, .statuses([.ended(.void, isFinished: true, isVerdict: false)]))])
    #expect(try bench.open() == next)
    #expect(bench.state.outcome(of: next) == nil)
  }

  @Test func aRegionCannotEndATransactionThroughAnotherNamespace() throws {
    let bench = CoordinatorBench(active)
    let id = try bench.open([other])
    let body = RegionQuestion.Body.end(id, commits: false, by: TransactionCaller(role: "app"))
    bench.handle(.question(7, RegionQuestion(coordinator: 0, namespace: a.namespace, epoch: 0, body: body)))
    #expect(bench.take { $0 } == [.respond(7, .unknown)])
    #expect(bench.state.view(of: id)?.status == .open)
  }

  @Test(arguments: [0, 2]) func aDelegationFromBeforeAFailbackOpensNothing(askedInEpoch: Int) {
    let bench = CoordinatorBench(NamespaceStanding(epoch: 2, activeRegion: "us"))
    let terms = TransactionTerms(role: "app", openedAtMs: bench.nowMs, deadlineMs: bench.nowMs + 60_000)
    let body = RegionQuestion.Body.add(CoordinatorBench.foreign, terms, topics: [a])
    bench.handle(.question(7, RegionQuestion(coordinator: 0, namespace: a.namespace, epoch: askedInEpoch, body: body)))
    bench.reply(.enrolled(destinations: ["eu"]))
    let answers = bench.take { if case .respond(7, let answer) = $0 { answer } else { nil } }
    #expect(answers.map { $0 == .added } == [askedInEpoch == 2])
    #expect(bench.state.view().openCount == (askedInEpoch == 2 ? 1 : 0))
  }

  @Test func withAQuorumAnIDIsUnknownOnlyIfAPeerKnowsOfNoFailover() {
    var standing = NamespaceStanding(activeRegion: "us", hasSynchronousQuorum: true)
    standing.peers = ["eu"]
    let bench = CoordinatorBench(standing)
    let end = bench.send(.end(CoordinatorBench.foreign, commits: true))
    bench.answer { _ in .unavailable(reason: "cut off") }
    #expect(bench.answers[end] == nil)
    bench.pass(ms: 250)
    bench.answer { _ in .statuses([]) }
    #expect(bench.refusal(end) == .notFound)
  }
}
