import Access
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Subscriptions

private func at(_ entry: Int) -> Position { Position(ledgerID: 7, entryID: Int64(entry)) }
private func transaction(_ number: Int) -> TransactionID { TransactionID(coordinator: 0, number: UInt64(number)) }
private let (us, eu) = (OriginKey(region: "us", incarnation: 1), OriginKey(region: "eu", incarnation: 1))

/// Every entry is a batch of four, and message `m` is in entry `m / 4`.
private func randomClaim(_ random: inout SeededGenerator) -> (claim: AcknowledgementClaim, messages: Set<Int>) {
  var claim = AcknowledgementClaim()
  let entry = Int.random(in: 0..<12, using: &random)
  switch Int.random(in: 0..<8, using: &random) {
  case 0:
    claim.entries.insert(after: .earliest, through: at(entry))
    claim.cumulativeEnd = at(entry)
    return (claim, Set(0..<4 * entry + 4))
  case 1..<4:
    claim.insert(at(entry))
    return (claim, Set(4 * entry..<4 * entry + 4))
  default:
    let index = Int.random(in: 0..<4, using: &random)
    claim.insert(at(entry), BatchPart([1 << Int64(index)], size: 4))
    return (claim, [4 * entry + index])
  }
}

private func report(_ entries: [Int]) -> SubscriptionReport.Progress {
  var set = MessageSet()
  for entry in entries { set.insert(us, after: at(entry - 1), through: at(entry)) }
  return SubscriptionReport.Progress(
    generation: SubscriptionGeneration(in: "us", startedAtMs: 1), start: [:], acknowledged: set)
}

@Suite(.oneCore) struct PendingAcknowledgementsTests {
  @Test func javasAckSetsNameOneMessageAlthoughTheirLastWordsAreCut() {
    #expect(BatchPart(ackSet: [0b1101], size: 4).words == [0b0010])
    #expect(BatchPart(ackSet: [-1], size: 65).words == [0, 1])
    #expect(BatchPart(ackSet: [-1], size: 65).complement.words == [-1, 0])
    #expect(BatchPart(ackSet: [0], size: .max).size == BatchPart.maximumSize)
  }

  @Test(arguments: 0..<40 as Range<UInt64>) func agreesWithAModel(seed: UInt64) {
    var (random, pending) = (SeededGenerator(seed: seed), PendingAcknowledgements())
    var model: [(owner: Int, ticket: UInt64, messages: Set<Int>, isCumulative: Bool, isFirm: Bool)] = []
    for _ in 0..<150 {
      let owner = Int.random(in: 1...4, using: &random)
      let open = model.firstIndex { $0.owner == owner && !$0.isFirm }
      switch (Int.random(in: 0..<8, using: &random), open) {
      case (0, _):
        pending.end(transaction(owner))
        model.removeAll { $0.owner == owner }
      case (1, let index?): _ = pending.withdraw([model.remove(at: index).ticket], of: transaction(owner))
      case (2, let index?):
        pending.confirm(model[index].ticket, of: transaction(owner))
        model[index].isFirm = true
      default:
        let (claim, messages) = randomClaim(&random)
        let conflicts = model.contains { $0.owner != owner && !$0.messages.isDisjoint(with: messages) }
        // A refusal is an outcome that the model predicts.
        let ticket = try? pending.propose(claim, of: transaction(owner))
        #expect((ticket == nil) == conflicts)
        if let ticket { model.append((owner, ticket, messages, claim.cumulativeEnd != nil, false)) }
      }
      let expected = model.reduce(into: Set<Int>()) { $0.formUnion($1.messages) }
      #expect(Set((0..<48).filter { pending.isPending(at($0 / 4), batchIndex: $0 % 4) }) == expected)
      #expect(
        Set((0..<48).filter { !pending.free(at($0 / 4), of: BatchPart([15], size: 4)).contains($0 % 4) }) == expected)
      #expect(pending.cumulativeOwner == model.first(where: \.isCumulative).map { transaction($0.owner) })
      #expect(pending.summaries.map(\.id) == Set(model.map(\.owner)).sorted().map(transaction))
    }
  }

  @Test(arguments: 0..<40 as Range<UInt64>) func anIntentSurvivesItsCodingAndDamageIsHarmless(seed: UInt64) throws {
    var (random, claim) = (SeededGenerator(seed: seed), AcknowledgementClaim())
    for _ in 0...seed % 6 { claim.formUnion(randomClaim(&random).claim) }
    let body = IntentBody(claim, resetToken: Int64(seed), progress: seed.isMultiple(of: 2) ? report([1, 5]) : nil)
    var bytes = body.encoded
    #expect(try IntentBody(decoding: bytes) == body)
    #expect(throws: InvalidReport.self) { try IntentBody(decoding: bytes + [8, 2]) }
    bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
    // Most damage is refused. What is accepted must be a valid intent.
    if let damaged = try? IntentBody(decoding: bytes) {
      #expect(try IntentBody(decoding: damaged.encoded).claim.individualRanges == damaged.claim.individualRanges)
    }
  }

  @Test(arguments: 0..<60 as Range<UInt64>) func removingASetSplitsItsMessagesExactly(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    func make() -> MessageSet {
      var set = MessageSet()
      for entry in 0..<12 {
        switch Int.random(in: 0..<4, using: &random) {
        case 0: break
        case 1: set.insert(us, batch: at(entry), remaining: [Int64.random(in: 1..<15, using: &random)])
        default: set.insert(us, after: at(entry - 1), through: at(entry))
        }
      }
      return set
    }
    func messages(_ set: MessageSet) -> Set<Int> {
      Set(
        (0..<48).filter { message in
          if set.entries[us]?.contains(at(message / 4)) == true { return true }
          return set.batches[us]?[at(message / 4)].map { !BatchPart($0).contains(message % 4) } ?? false
        })
    }
    let (all, named) = (make(), make())
    var rest = all
    let removed = rest.remove(named)
    #expect(messages(rest) == messages(all).subtracting(messages(named)))
    #expect(messages(removed) == messages(all).intersection(messages(named)))
  }

  @Test func whatAReportLosesToUndecidedIntentsReturnsAsAReport() {
    var intents = ReplicatedIntents()
    for number in 1...3 { intents.store(report([number]), of: transaction(number)) }
    var reported = report([0, 1, 2, 3, 4])
    reported.barrier = ReportBarrier(intents: [:], delivered: [:])
    #expect(intents.filter(reported, from: "us").acknowledged == report([0, 4]).acknowledged)
    intents.commit(report([1]), of: transaction(1), from: "us")
    intents.abort(transaction(2))
    intents.abort(transaction(3))
    let batches = intents.beginApplying().map(\.progress)
    #expect(batches.map(\.acknowledged) == [report([1]).acknowledged, report([1, 2, 3]).acknowledged])
    #expect(batches.map(\.barrier) == [nil, reported.barrier])
    #expect(!intents.isSettled)
    intents.finishApplying()
    #expect(intents.isSettled)
  }

  @Test func aBarrierWaitsForTheSenderAndTheActiveRegion() throws {
    var check = BarrierCheck()
    let barrier = ReportBarrier(intents: [us: at(5)], local: eu, replicated: .earliest)
    func hasArrived(active: String, through entry: Int) -> Bool {
      check.hasArrived(barrier, from: "eu", active: active, local: "ap", watermarks: [us: at(entry)])
    }
    #expect(!hasArrived(active: "us", through: 4))
    #expect(hasArrived(active: "us", through: 5))
    #expect(hasArrived(active: "eu", through: 4))
    // The stream has skipped the intent, and only its origin can say so.
    let skipped = ReportBarrier(intents: [us: at(5)], local: us, replicated: at(6), endsInGap: true)
    #expect(skipped.revealsGap(after: [us: at(4)]) && !skipped.revealsGap(after: [us: at(7)]))
    check.hear(skipped, from: "eu")
    #expect(!hasArrived(active: "us", through: 4))
    check.hear(skipped, from: "us")
    #expect(hasArrived(active: "us", through: 4))
    for sent in [skipped, ReportBarrier(intents: [:], delivered: [:])] {
      var progress = report([1])
      progress.barrier = sent
      let original = SubscriptionReport("s", .progress(progress))
      #expect(try SubscriptionReport(decoding: original.encoded) == original)
    }
  }

  @Test func afterAMissedIntentOnlyARegionThatFoundItVoidIsBelieved() throws {
    var properties: [String: Int64] = [:]
    func miss(_ entry: Int, writtenIn: Int64, by writer: String?, backlog: Int = 0) throws -> MissedIntents {
      MissedIntents(position: at(entry), writtenIn: writtenIn, by: writer, active: "eu", epoch: 3)
        .add(to: &properties, backlog: at(backlog))
      return try #require(MissedIntents(properties: properties))
    }
    let judged = try miss(5, writtenIn: 2, by: nil)
    #expect(!judged.distrusts("eu", backlog: at(4), active: "eu", epoch: 3))
    #expect(judged.distrusts("us", backlog: at(4), active: "eu", epoch: 3))
    #expect(!judged.distrusts("us", backlog: at(5), active: "eu", epoch: 3))
    // After a failback, `us` still has the transaction's acknowledgements.
    #expect(judged.distrusts("us", backlog: at(4), active: "us", epoch: 4))
    #expect(try miss(3, writtenIn: 1, by: "us") == judged)
    #expect(try miss(3, writtenIn: 1, by: "eu").distrusts("eu", backlog: at(4), active: "eu", epoch: 3))
    #expect(try miss(7, writtenIn: 2, by: "us").epoch == 0)
    #expect(try miss(9, writtenIn: 2, by: "us", backlog: 7).epoch == 3)
    let gap = try miss(11, writtenIn: 3, by: nil)
    #expect(gap.distrusts("ap", backlog: at(10), active: "ap", epoch: 4))
  }
}
