import Catalog
import EventLoops
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Topics

private func at(_ entry: Int64) -> Position { entry < 0 ? .earliest : Position(ledgerID: 7, entryID: entry) }

/// A gate with a log and a clock. Entries count from 0, and each has its number as its sequence ID.
private final class Bench {
  var gate: ReceiptGate
  var head: Int64
  var now: NIODeadline = .uptimeNanoseconds(0)
  let remotes: Set<String>
  let sender = ReceiptGate.Sender("p")

  init(regions: Int = 2, lag: Int64 = 0, remotes: Set<String> = ["eu"], head: Int64 = -1, saved: QuorumRecord? = nil) {
    (self.head, self.remotes) = (head, remotes)
    gate = ReceiptGate(
      ReplicationQuorum(regions: regions, maxLagMs: lag), regions: remotes, saved: saved, head: at(head),
      hasLocalEntries: head >= 0, now: .uptimeNanoseconds(0))
    if saved == nil { for region in remotes { report(region, -1) } }
  }

  /// `+` for each receipt and `!` for each error that is due.
  func verdicts() -> String {
    var text = ""
    while let verdict = gate.next() { text += verdict == .release ? "+" : "!" }
    return text
  }

  func wait(_ ms: Int64) { now = now + .milliseconds(ms) }

  @discardableResult
  func store(to: [String]? = nil, _ kind: ReceiptGate.Entry.Kind = .message, sequence: Int64? = nil) -> String {
    head += 1
    let audience = gate.copies.audience(of: to)
    gate.hold(
      .init(kind: kind, position: at(head), sender: sender, sequence: sequence ?? head, audience: audience), now: now)
    return verdicts()
  }

  func resend(_ sequence: Int64) -> String {
    gate.hold(.init(kind: .duplicate, sender: sender, sequence: sequence), now: now)
    return verdicts()
  }

  @discardableResult
  func report(_ region: String, _ passed: Int64, watermark: Int64? = nil, skipped: [Int64] = []) -> String {
    let gaps = skipped.map { ReplicationGap(from: at($0 - 1), through: at($0), recordedAtMs: 0, reason: .skipped) }
    let mark = watermark ?? passed
    gate.update(
      ReplicatorProgress(region: region, passed: at(passed), watermark: mark < 0 ? nil : at(mark), gaps: gaps),
      head: at(head), now: now)
    return verdicts()
  }

  func apply(regions: Int, remotes: Set<String>? = nil) -> String {
    gate.apply(ReplicationQuorum(regions: regions), regions: remotes ?? self.remotes, head: at(head), now: now)
    return verdicts()
  }

  /// The next owner, from the record as it is stored.
  func reloaded(lag: Int64 = 0, remotes: Set<String>? = nil) -> Bench {
    var properties: [String: Int64] = [:]
    QuorumRecord.write(gate.record, into: &properties)
    let next = Bench(
      lag: lag, remotes: remotes ?? self.remotes, head: head, saved: QuorumRecord(properties: properties))
    if let after = next.gate.nextInheritance {
      let entries = (after.entryID + 1...head).map { ReceiptGate.Entry(position: at($0), sender: sender, sequence: $0) }
      next.gate.inherit(entries, through: at(head))
    }
    return next
  }
}

@Suite(.oneCore) struct ReceiptGateTests {
  @Test func theFirstWaitingMessageIsKnownToEachOwner() {
    let bench = Bench()
    #expect(bench.gate.firstWaiting == nil)
    #expect(bench.store() + bench.resend(0) + bench.store() + bench.store() == "")
    #expect(bench.gate.firstWaiting == at(0))
    #expect(bench.report("eu", 0) == "++" && bench.gate.firstWaiting == at(1))
    let next = bench.reloaded()
    #expect(next.gate.firstWaiting == at(1))
    next.report("eu", 2)
    #expect(next.gate.firstWaiting == nil)
  }

  @Test func aNewTopicHoldsItsFirstReceiptUntilEnoughRegionsStoreIt() {
    let bench = Bench(regions: 3, remotes: ["eu", "ap"])
    #expect(bench.store() + bench.store() == "")
    #expect(bench.report("eu", 1) == "")
    #expect(bench.gate.awaitedRegions == ["ap"])
    #expect(bench.report("ap", 0) == "+")
    #expect(bench.report("ap", 1) == "+")
  }

  /// So a failover to `eu` may find the last acknowledged message in `ap` only.
  @Test func twoOfThreeDoesNotSayWhichRegionHasTheCopy() {
    let bench = Bench(remotes: ["eu", "ap"])
    bench.store()
    #expect(bench.report("ap", 0) == "+")
    #expect(bench.gate.copies.awaited(for: at(0), audience: nil) == ["eu"])
  }

  @Test func aDuplicateWaitsForItsFirstCopy() {
    let bench = Bench()
    #expect(bench.store() + bench.resend(0) == "")
    #expect(bench.report("eu", 0) == "++")
    #expect(bench.resend(0) == "+")
  }

  @Test func aRegionCountsOnlyForEntriesThatAreForIt() {
    let bench = Bench(remotes: ["eu", "ap"])
    #expect(bench.store(to: ["__local__"]) == "+")
    #expect(bench.store(to: ["ap"]) + bench.store() == "")
    #expect(bench.report("eu", 2) == "")
    #expect(bench.report("ap", 1) == "++")
  }

  @Test func aSkippedEntryFailsAndSoDoesItsDuplicateAfterAReload() {
    let bench = Bench()
    for _ in 0..<3 { bench.store() }
    #expect(bench.report("eu", 2, skipped: [1]) == "+!+")
    #expect(bench.resend(1) + bench.resend(2) == "!+")
    #expect(bench.reloaded().resend(1) == "!")
  }

  @Test func aSkippedChunkFailsTheRestOfItsMessage() {
    let bench = Bench()
    for sequence in [Int64(0), 1] {
      bench.store(.chunk, sequence: sequence)
      bench.store(.lastChunk, sequence: sequence)
    }
    #expect(bench.report("eu", 3, skipped: [0]) == "!!++")
  }

  @Test func aRegionThatStartedLaterDoesNotCountEvenAfterAReload() {
    let bench = Bench()
    bench.store()
    #expect(bench.apply(regions: 2, remotes: ["eu", "ap.1"]) + bench.report("ap.1", 0, watermark: -1) == "")
    #expect(bench.store() + bench.report("ap.1", 1) == "")
    let next = bench.reloaded(remotes: ["eu", "ap.1"])
    #expect(next.report("ap.1", 1) + next.resend(0) == "")
    #expect(next.report("eu", 0) == "+")
  }

  @Test func theMaximumLagCountsFromTheOldestUnsafeEntryAndSurvivesAReload() {
    let bench = Bench(lag: 5000)
    #expect(bench.store() == "+")
    bench.wait(4999)
    #expect(bench.store() == "+")
    bench.wait(1)
    #expect(bench.store() == "")
    #expect(bench.report("eu", 0) == "+")
    let next = bench.reloaded(lag: 5000)
    #expect(next.store() + next.report("eu", 0) == "")
    #expect(next.report("eu", 2) == "+")
  }

  @Test func overABacklogItTakesEffectOnceCaughtUpAndNeverFallsBack() {
    let bench = Bench(head: 99)
    bench.wait(60_000)
    #expect(bench.store() + bench.report("eu", 99) + bench.store() == "++")
    #expect(bench.report("eu", 100) + bench.store() == "")
    #expect(bench.gate.record == nil, "entry 101 is acknowledged and not safe")
    #expect(bench.report("eu", 101) == "")
    #expect(bench.gate.record?.quorum.regions == 2)
    bench.wait(86_400_000)
    #expect(bench.report("eu", 101) + bench.store() + bench.reloaded().store() == "")
  }

  @Test func raisingItKeepsTheEarlierQuorumMeanwhile() {
    let bench = Bench(remotes: ["eu", "ap"])
    #expect(bench.store() + bench.apply(regions: 3) + bench.store() == "")
    #expect(bench.report("eu", 1) == "++")
    #expect(bench.report("ap", 1) + bench.store() + bench.report("eu", 2) == "")
    #expect(bench.apply(regions: 2) == "+")
  }

  @Test func removingARegionReleasesNothing() {
    let bench = Bench()
    #expect(bench.store() + bench.apply(regions: 2, remotes: []) == "")
    #expect(bench.gate.hasTooFewRegions)
  }

  @Test func acknowledgedEntriesAtRiskSpanLessThanTheMaximumLag() {
    for seed in UInt64(0)..<200 { check(seed: seed) }
  }

  private func check(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    let names = ["ap", "eu", "sa"]
    let (regions, lag) = (Int.random(in: 2...4, using: &random), Int64(seed % 2) * 1000)
    let bench = Bench(regions: regions, lag: lag, remotes: Set(names))
    var entries: [(to: [String], time: NIODeadline, copies: Int)] = []
    var (passed, watermarks) = ([-1, -1, -1], [-1, -1, -1])
    var verdicts = ""
    func isSafe(_ index: Int) -> Bool { entries[index].copies >= min(regions - 1, entries[index].to.count) }
    func replicate(_ region: Int) {
      passed[region] += 1
      let entry = passed[region]
      let isSkipped = lag == 0 && Int.random(in: 0..<8, using: &random) == 0
      if !isSkipped, entries[entry].to.contains(names[region]) {
        entries[entry].copies += 1
        watermarks[region] = entry
      }
      verdicts += bench.report(
        names[region], Int64(entry), watermark: Int64(watermarks[region]), skipped: isSkipped ? [Int64(entry)] : [])
    }
    for _ in 0..<100 {
      bench.wait(Bool.random(using: &random) ? 1 : 150)
      let region = Int.random(in: 0..<5, using: &random)
      if region < 3, passed[region] + 1 < entries.count {
        replicate(region)
      } else {
        let to = Bool.random(using: &random) ? names : names.filter { _ in Bool.random(using: &random) }
        entries.append((to, bench.now, 0))
        verdicts += bench.store(to: to == names ? nil : to + ["us"])
      }
      let atRisk = verdicts.enumerated().filter { $0.element == "+" && !isSafe($0.offset) }.map(\.offset)
      if let first = atRisk.first, let last = atRisk.last {
        let span: TimeAmount = entries[last].time - entries[first].time
        #expect(span < TimeAmount.milliseconds(lag), "seed \(seed)")
      }
    }
    for region in 0..<3 { while passed[region] + 1 < entries.count { replicate(region) } }
    let expected: String = entries.indices.map { isSafe($0) ? "+" : "!" }.joined()
    #expect(verdicts == expected, "seed \(seed)")
  }
}
