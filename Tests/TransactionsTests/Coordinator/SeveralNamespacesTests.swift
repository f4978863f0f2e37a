import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct SeveralNamespacesTests {
  let bench = CoordinatorBench()
  let a = CoordinatorBench.a
  let other = CoordinatorBench.other

  func reaches(_ orders: [ParticipantOrder]) -> [TransactionReach] {
    orders.compactMap { if case .enrol(_, _, _, _, _, _, let reach) = $0 { reach } else { nil } }
  }

  @Test(arguments: [nil, "us", "eu"]) func thePolicyRefusesThemInAnyOrder(active: String?) throws {
    for topic in [a, other] { bench.standings[topic.namespace] = NamespaceStanding(activeRegion: active) }
    bench.standing.refusesOtherNamespaces = true
    for (first, second) in [([a], [other]), ([other], [a]), ([], [a, other])] {
      #expect(bench.refusal(bench.send(.add(try bench.open(first), topics: second))) == .notAllowed)
    }
    #expect(bench.refusal(bench.send(.add(try bench.open([a]), topics: [CoordinatorBench.b]))) == nil)
    #expect(bench.state.view().crossedAtMs == nil)
  }

  @Test func theirUseIsRememberedForEightDays() throws {
    _ = try bench.open([a, other])
    bench.log = try CoordinatorLog.entries(of: bench.state.checkpoint()).flatMap { try CoordinatorLog.records(in: $0) }
    bench.reload()
    #expect(bench.state.view().crossedAtMs == ["bank/ledger": bench.nowMs, "bank/audit": bench.nowMs])
    bench.pass(ms: TransactionLimits.crossingMemoryMs)
    #expect(bench.state.view().crossedAtMs == nil)
  }

  @Test func aStandbyNoticesThem() {
    let standby = CoordinatorBench(region: "eu", NamespaceStanding(activeRegion: "us"))
    standby.handle(.reported([CoordinatorBench.part(a, nil), CoordinatorBench.part(other, nil)]))
    #expect(standby.state.view().crossedAtMs?.count == 2)
  }

  @Test func everyTopicKnowsANamespaceBeforeItIsAdded() throws {
    let (id, both) = (try bench.open([a]), TransactionReach([a.namespace, other.namespace]))
    let add = bench.send(.add(id, topics: [other]))
    #expect(reaches(bench.reply(.enrolled(destinations: []), except: [a: .retry(reason: "busy")])) == [both, both])
    #expect(bench.result(add) == nil)
    bench.pass(ms: 250)
    bench.reply(.enrolled(destinations: []))
    #expect(bench.result(add) == .done(id))
    bench.handle(.reported([CoordinatorBench.part(a, nil, id: id) { ($0.isLocal, $0.lacksReach) = (true, true) }]))
    #expect(reaches(bench.reply(.enrolled(destinations: []))) == [both])
  }
}
