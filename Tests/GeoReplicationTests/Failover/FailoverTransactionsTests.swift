import Catalog
import Failover
import PulsarWire
import TestSupport
import Testing
import TopicLog
import Transactions

@testable import Topics

/// What a drain waits for, and what a forced failover leaves of transactions.
@Suite(.oneCore) struct FailoverTransactionsTests {
  private func id(_ number: UInt64) -> TransactionID { TransactionID(coordinator: 0, number: number) }

  private func part(isAtomic: Bool, epoch: Int = 2, _ change: (inout TransactionPart) -> Void = { _ in }) throws
    -> TransactionPart
  {
    var part = TransactionPart(id: id(1), topic: try GeoMesh.topic("t"), region: "us", epoch: epoch, isLocal: true)
    part.begin = .init(role: "", openedAtMs: 0, deadlineMs: 1, isAtomic: isAtomic, isSynchronous: false)
    part.messages = 1
    change(&part)
    return part
  }

  private func judge(_ part: TransactionPart, targetHasTransactions: Bool = true) -> FailoverTransactions {
    FailoverTransactions(parts: [part], lastUndrainedEpoch: 2, targetHasTransactions: targetHasTransactions)
  }

  @Test func onlyATransactionThatIsReplicatedAfterItsCommitHoldsTheDrain() throws {
    #expect(try judge(part(isAtomic: false)).drainObstacle?.contains("0:1 holds replication back: commit") == true)
    #expect(try judge(part(isAtomic: true), targetHasTransactions: false).drainObstacle?.contains("cancel") == true)
    #expect(try judge(part(isAtomic: true)).drainObstacle == nil)
    #expect(try judge(part(isAtomic: false) { $0.messages = 0 }).drainObstacle == nil)
  }

  @Test func theTargetWaitsOnlyForWhatAnEarlierFailoverHasLeft() throws {
    #expect(try judge(part(isAtomic: true, epoch: 1)).targetObstacle(active: "ap")?.contains("if ap has it") == true)
    #expect(try judge(part(isAtomic: true)).targetObstacle(active: "ap") == nil)
    #expect(try judge(part(isAtomic: false, epoch: 1)).targetObstacle(active: "ap") == nil)
  }

  @Test func theFactsSayWhatTheTargetCanAdopt() throws {
    let parts = try [
      part(isAtomic: true), part(isAtomic: true) { $0.hasIntents = true }, part(isAtomic: false),
      part(isAtomic: true, epoch: 1),
      part(isAtomic: true) { $0.marker = .init(outcome: .committed, epoch: 2, region: "us", participants: 2) },
    ]
    #expect(
      parts.flatMap { judge($0).facts.map(\.kind) } == [.sending, .unadoptable, .holdsReplication, .leftOver, .ending])
  }

  private func message(_ number: UInt64?, _ disposition: TransactionDisposition) -> DivergenceTally.Entry {
    DivergenceTally.Entry(
      position: Position(ledgerID: 1, entryID: 9), messages: 2, bytes: 10, transaction: number.map(id),
      disposition: disposition)
  }

  private func marker(_ number: UInt64, _ outcome: TransactionOutcome, isImmediate: Bool = true)
    -> DivergenceTally.Entry
  {
    DivergenceTally.Entry(
      position: Position(ledgerID: 1, entryID: 10), transaction: id(number),
      disposition: outcome == .committed ? .committed(isAtomic: true) : .hidden(isAtomic: true),
      marker: .init(
        outcome: outcome, isImmediate: isImmediate, participants: [:], entries: 1,
        first: Position(ledgerID: 1, entryID: 0)))
  }

  private func tally(_ topic: String = "a", _ entries: [DivergenceTally.Entry]) -> TopicDivergence? {
    var tally = DivergenceTally(TopicDivergence(topic: topic, cut: .earliest), confirmed: .earliest)
    for entry in entries { tally.add(entry) }
    return tally.result
  }

  @Test func onlyPlainAndCommittedMessagesOutsideAtomicTransactionsAreLate() throws {
    let found = try #require(
      tally(
        "a",
        [
          message(nil, .committed(isAtomic: false)), message(1, .committed(isAtomic: false)),
          message(2, .hidden(isAtomic: false)), message(3, .undecided(isAtomic: false)),
          message(4, .committed(isAtomic: true)), marker(4, .committed),
        ]))
    #expect([found.messages, found.pendingMessages, found.bytes, found.undecidedMessages] == [4, 4, 20, 2])
    #expect(
      found.transactions == [.init(id: "0:4", state: .committed, messages: 2, first: Position(ledgerID: 1, entryID: 0))]
    )
    #expect(tally("a", [message(2, .hidden(isAtomic: false))]) == nil)
    #expect(tally("a", [message(nil, .committed(isAtomic: false))])?.transactions == nil)
  }

  @Test func bothSidesOfTheCutMakeOneList() throws {
    var verdicts = TransactionVerdicts()
    for id in ["0:1", "0:2", "0:7"] { verdicts.void[id] = .init(topics: ["b"], topicCount: 1, messages: 5) }
    verdicts.open = ["0:5"]
    let alone = DivergentTransaction.all(verdicts, [])
    #expect(
      alone.map(\.id) == ["0:1", "0:2", "0:7"] && alone.allSatisfy { $0.wasCommitted == nil && $0.messages == 5 })
    let entries = [
      message(1, .committed(isAtomic: true)), marker(1, .committed),
      // Aborted, although the active region has voided it.
      message(2, .hidden(isAtomic: true)), marker(2, .aborted),
      // The active region has never heard of it.
      message(3, .undecided(isAtomic: true)),
      // Committed there with the marker of another topic.
      marker(4, .committed),
      // Adopted and still open, and adopted and committed.
      message(5, .undecided(isAtomic: true)), message(6, .committed(isAtomic: true)),
      // Its commit may have waited for the quorum in vain.
      marker(7, .committed, isImmediate: false),
    ]
    let all = DivergentTransaction.all(verdicts, [try #require(tally("a", entries))])
    #expect(all.map(\.id) == ["0:1", "0:3", "0:7"])
    #expect(all.map(\.wasCommitted) == [true, false, nil])
    #expect(all.map(\.messages) == [7, 2, 5] && all.map(\.topics) == [["a", "b"], ["a"], ["a", "b"]])
  }
}
