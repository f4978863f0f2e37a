import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct OutcomeEvictionTests {
  func key(_ number: UInt64) -> TransactionKey { TransactionKey(TransactionID(coordinator: 0, number: number)) }

  @Test func anEvictedDenialMakesNoTransactionForgotten() {
    var outcomes = OutcomeStore(maximumRuns: 4)
    for number in UInt64(1)...20 { outcomes.insert(key(1000 * number).denial, .aborted, atMs: Int64(number)) }
    #expect(outcomes.runCount < 20 && !outcomes.mayHaveForgotten(key(1 << 47 | 5).id))
  }

  @Test func aRegionCannotEvictOutcomesByAsking() throws {
    let active = NamespaceStanding(activeRegion: "us")
    let (asked, other) = (CoordinatorBench.a.namespace, CoordinatorBench.other.namespace)
    let bench = CoordinatorBench(active) { $0.maximumOutcomeRanges = 20 }
    bench.standings[other] = active
    let id = try bench.open()
    bench.send(.end(id, commits: true))
    let ids = (UInt64(0)..<100).map { key(CoordinatorBench.foreign.number + 2 * $0).id }
    let void = RegionAnswer.Status.ended(.void, isFinished: true, isVerdict: true)
    bench.handle(.question(1, RegionQuestion(coordinator: 0, namespace: asked, epoch: 0, body: .status(ids, .judge))))
    let statuses: [RegionAnswer.Status] = ids.indices.map { $0 < 5 ? void : .pending }
    #expect(bench.take { $0 } == [.respond(1, .statuses(statuses))])
    bench.handle(
      .question(2, RegionQuestion(coordinator: 0, namespace: other, epoch: 0, body: .status([ids[99]], .judge))))
    #expect(bench.take { $0 } == [.respond(2, .statuses([void]))])
    bench.reload()
    #expect(bench.result(bench.send(.end(id, commits: true))) == .done(id))
    #expect(bench.state.outcome(of: ids[0]) == .void)
  }

  @Test func aFullStoreKeepsItsCommitsAmongDenialsAndVoidOutcomes() {
    var store = OutcomeStore(maximumRuns: 10)
    let commits = (UInt64(1)...10).map { key(2 * $0) }
    for commit in commits { store.insert(commit, .committed, atMs: 0) }
    for number in UInt64(1)...100 {
      store.insert(key(100 * number).denial, .aborted, atMs: Int64(number))
      store.insert(key(100 * number), .void, atMs: Int64(number))
    }
    #expect(commits.allSatisfy { store[$0] == .committed })
    #expect(store.runCount <= 30)
  }
}
