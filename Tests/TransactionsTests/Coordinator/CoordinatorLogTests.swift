import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct CoordinatorLogTests {
  func records(_ dice: inout CoordinatorDice) -> [CoordinatorRecord] {
    func number() -> UInt64 { dice.next() >> (dice.next() % 64) }
    func time() -> Int64 { Int64(truncatingIfNeeded: number()) }
    let (topic, id) = (CoordinatorBench.a, TransactionID(coordinator: number(), number: number() / 2))
    let key = TransactionKey(id, in: number() % 2 == 0 ? nil : topic.namespace)
    let outcome = [TransactionOutcome.committed, .aborted, .void][Int(number() % 3)]
    let void = VoidTransaction(
      id: id, namespace: topic.namespace, region: "us", epoch: Int(time()),
      cause: VoidTransaction.Cause.allCases[Int(number() % 3)],
      atMs: time(), topics: [topic], topicCount: Int(time()), messages: Int(time()))
    let all: [CoordinatorRecord] = [
      .reserved(number()),
      .opened(key, TransactionTerms(role: "rôle \(number())", openedAtMs: time(), deadlineMs: time())),
      .joined(key, epoch: Int(time()), isAtomic: number() % 2 == 0, topics: [topic, CoordinatorBench.other]),
      .left(key, topic), .delegated(id, topic.namespace, region: "eu", epoch: Int(time())), .adopted(key),
      .counted(key, topic.namespace, participants: ["eu": Int(time()), "ap": 1]),
      .decided(
        key, TransactionDecision(outcome, isImmediate: number() % 2 == 0, isFinal: number() % 2 == 0), atMs: time()),
      .effective(key, outcome, atMs: time()), .finished(key),
      .ended(key, following: number() / 2, outcome, atMs: time()),
      .forgot(number()), .voided(void),
    ]
    return all.shuffled(using: &dice)
  }

  @Test func recordsSurviveCodingAndDamageNeverCrashes() throws {
    for seed in UInt64(0)..<200 {
      var dice = CoordinatorDice(seed: seed)
      let records = records(&dice)
      var entry = try #require(CoordinatorLog.entries(of: records).first)
      #expect(try CoordinatorLog.records(in: entry) == records, "seed \(seed)")
      #expect(throws: CoordinatorLog.Unreadable.self) { try CoordinatorLog.records(in: entry.dropLast()) }
      #expect(throws: CoordinatorLog.Unreadable.self) { try CoordinatorLog.records(in: [2] + entry.dropFirst()) }
      entry[Int(dice.next() % UInt64(entry.count))] ^= 1 << (dice.next() % 8)
      guard let damaged = try? CoordinatorLog.records(in: entry) else { continue }
      #expect(damaged != records, "seed \(seed)")
      var state = CoordinatorState(settings: CoordinatorSettings(number: 0, region: "us", tag: 0))
      for record in damaged { state.replay(record) }
      _ = state.handle(.tick, nowMs: 1_800_000_000_000) { _ in NamespaceStanding() }
    }
  }

  @Test func theFormatIsStable() {
    let key = TransactionKey(TransactionID(coordinator: 3, number: 300))
    let entries = CoordinatorLog.entries(of: [.effective(key, .void, atMs: 5), .finished(key)])
    #expect(entries == [[1, 9, 3, 0xac, 2, 0, 2, 5, 10, 3, 0xac, 2, 0]])
  }

  @Test func aLargeCheckpointFitsInEntries() throws {
    let bench = CoordinatorBench()
    let topics = try (0..<300).map { try TopicName("bank/ledger/\($0)" + String(repeating: "x", count: 1000)) }
    let id = try bench.open(topics)
    let entries = CoordinatorLog.entries(of: bench.state.checkpoint())
    #expect(entries.allSatisfy { $0.count < 2 * CoordinatorLog.entryBytes })
    #expect(CoordinatorLog.entries(of: bench.state.checkpoint() + bench.log).count == 2)
    bench.log = try entries.flatMap { try CoordinatorLog.records(in: $0) }
    bench.reload()
    #expect(bench.state.view(of: id)?.topics == topics.sorted())
  }

  @Test func outcomeRangesAgreeWithADictionary() {
    for seed in UInt64(0)..<100 {
      var dice = CoordinatorDice(seed: seed)
      var store = OutcomeStore(maximumRuns: seed % 2 == 0 ? 1000 : 8)
      var expected: [UInt64: TransactionOutcome] = [:]
      func key(_ number: UInt64) -> TransactionKey { TransactionKey(TransactionID(coordinator: 0, number: number)) }
      for atMs in Int64(0)..<40 {
        let (first, following) = (dice.next() % 60, dice.next() % 4)
        let outcome = [TransactionOutcome.committed, .aborted, .void][Int(dice.next() % 3)]
        store.insert(key(first), following: following, outcome, atMs: atMs)
        for number in first...first + following { expected[number] = outcome }
      }
      let wrong = (UInt64(0)..<70).filter {
        store[key($0)] != expected[$0]
          && !(seed % 2 == 1 && store[key($0)] == nil && store.mayHaveForgotten(key($0).id))
      }
      #expect(wrong == [], "seed \(seed)")
      #expect(store.runCount == store.checkpoint(coordinator: 0).count { if case .ended = $0 { true } else { false } })
    }
  }

  @Test func denialsDoNotEvictCommits() {
    var store = OutcomeStore(maximumRuns: 10)
    func key(_ number: UInt64) -> TransactionKey { TransactionKey(TransactionID(coordinator: 0, number: number)) }
    store.insert(key(1), .committed, atMs: 0)
    for number in UInt64(1)...100 { store.insert(key(10 * number).denial, .void, atMs: Int64(number)) }
    #expect(store[key(1)] == .committed)
  }

  @Test func consecutiveOutcomesShareARange() {
    var store = OutcomeStore(maximumRuns: 10)
    for number: UInt64 in [1, 3, 2, 5, 4] {
      store.insert(TransactionKey(TransactionID(coordinator: 0, number: number)), .committed, atMs: 0)
    }
    #expect(store.runCount == 1)
  }
}
