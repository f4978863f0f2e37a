import Catalog
import EventLoops
import TestSupport
import Testing
import TopicLog

@testable import Topics

private func at(_ entry: Int64) -> Position { entry < 0 ? .earliest : Position(ledgerID: 7, entryID: entry) }

/// The gate of a region that is active in epoch 1. Each entry has its position as its sequence ID.
private final class Bench {
  var gate: ReceiptGate
  let remotes: Set<String>
  let sender = ReceiptGate.Sender("p")
  private let now = NIODeadline.uptimeNanoseconds(0)

  /// - Parameter inherited: the last entry of an earlier owner.
  init(regions: Int = 2, remotes: Set<String> = ["eu"], inherited: Int64 = -1) {
    self.remotes = remotes
    let quorum = ReplicationQuorum(regions: regions)
    gate = ReceiptGate(
      quorum, regions: remotes, saved: QuorumRecord(quorum: quorum, settled: .earliest), head: at(inherited),
      hasLocalEntries: inherited >= 0, now: now)
    gate.apply(RegionCopies.Standing(epoch: 1))
  }

  /// `+` and `!` for receipts, `?` for an unvouched one, and `Y` and `N` for records.
  func verdicts() -> String {
    var text = ""
    while let verdict = gate.next() { text += verdict == .release ? "+" : verdict == .fail ? "!" : "?" }
    while let record = gate.nextRecord() { text += record.isVouched ? "Y" : "N" }
    return text
  }

  /// `t` for a transactional message, `p` for a plain one, `r` for a record, and `d` for a duplicate of the first.
  func store(_ entries: String) {
    for (index, kind) in entries.enumerated() {
      let number = Int64(index)
      switch kind {
      case "r": gate.hold(recordAt: at(number), ticket: number, now: now)
      case "d": gate.hold(.init(kind: .duplicate, sender: sender, sequence: 0), now: now)
      default:
        gate.hold(
          .init(round: kind == "t" ? gate.round : 0, position: at(number), sender: sender, sequence: number), now: now)
      }
    }
  }

  func report(_ region: String, stored: Int64, vouched: Int64, _ change: (inout VouchedRange) -> Void = { _ in })
    -> String
  {
    var progress = ReplicatorProgress(region: region, passed: at(stored), watermark: at(stored))
    (progress.vouched.through, progress.vouched.epoch) = (at(vouched), 1)
    change(&progress.vouched)
    gate.update(progress, head: at(stored), now: now)
    return verdicts()
  }

  func apply(_ quorum: ReplicationQuorum) -> String {
    gate.apply(quorum, regions: remotes, head: at(9), now: now)
    return verdicts()
  }
}

@Suite(.oneCore) struct VouchTests {
  @Test func onlyTheTargetVouchesDuringAFailover() {
    var home = NamespaceHome()
    home.epoch = 3
    #expect(Vouch(by: "ap", under: home).epoch == 3)
    home.transition = .init(to: "eu", step: .draining, sinceMs: 0)
    #expect(Vouch(by: "eu", under: home).epoch == 3 && Vouch(by: "ap", under: home) == .withheld)
  }

  @Test func storingIsNotEnoughForATransactionalEntry() {
    let bench = Bench()
    bench.store("ptpr")
    #expect(bench.report("eu", stored: 3, vouched: -1) == "+")
    #expect(bench.gate.awaitedRegions == ["eu"] && bench.gate.awaitedVouch != nil)
    #expect(bench.report("eu", stored: 3, vouched: 3) == "++Y")
    #expect(bench.gate.holdingSince == nil && bench.gate.awaitedVouch == nil)
  }

  @Test func aRecordHoldsNoReceiptBackButNamesTheRegionThatItWaitsFor() {
    let bench = Bench()
    bench.store("rp")
    #expect(bench.report("eu", stored: 1, vouched: -1) == "+")
    #expect(bench.gate.stalledRegions(now: .uptimeNanoseconds(0) + .seconds(600)) == ["eu"])
  }

  @Test func anEntryThatNobodyCanVouchForFailsAndFreesLaterReceipts() {
    let causes: [(inout VouchedRange) -> Void] = [{ $0.epoch = 2 }, { $0.isUnsupported = true }, { $0.after = at(3) }]
    for cause in causes {
      let bench = Bench()
      bench.store("tdpr")
      #expect(bench.report("eu", stored: 3, vouched: -1, cause) == "?!+N")
    }
  }

  @Test func aMissedRecordIsWorthRepeatingOnlyIfACopyCouldBeVouchedFor() {
    let bench = Bench()
    _ = bench.report("eu", stored: 3, vouched: 3) { $0.after = at(1) }
    #expect([1, 2, 4].map { bench.gate.hasMissed(recordAt: at($0)) } == [true, false, false])
    _ = bench.report("eu", stored: 3, vouched: -1) { $0.isUnsupported = true }
    #expect(!bench.gate.hasMissed(recordAt: at(1)))
  }

  @Test func theTargetsVouchMakesOtherConfirmationsCount() {
    let bench = Bench(regions: 3, remotes: ["eu", "ap"])
    bench.store("tr")
    #expect(bench.report("ap", stored: 1, vouched: -1) == "")
    #expect(bench.report("eu", stored: 1, vouched: 1) == "")
    bench.gate.apply(RegionCopies.Standing(epoch: 1, target: "ap"))
    #expect(bench.verdicts() == "")
    bench.gate.apply(RegionCopies.Standing(epoch: 1, target: "eu"))
    #expect(bench.verdicts() == "+Y")
  }

  @Test func aVouchOfALaterEpochDoesNotCountOnceTheSenderIsThereToo() {
    let bench = Bench()
    bench.store("tr")
    bench.gate.apply(RegionCopies.Standing(epoch: 2))
    #expect(bench.report("eu", stored: 1, vouched: 1) { $0.epoch = 2 } == "?N")
  }

  @Test func aWeakerQuorumFailsWhatWaitsAndAStricterOneDoesNot() {
    let bench = Bench(remotes: ["eu", "ap"])
    bench.store("tr")
    #expect(bench.apply(ReplicationQuorum(regions: 3)) == "")
    #expect(bench.apply(ReplicationQuorum(regions: 2, maxLagMs: 1000)) == "?N")
    #expect(bench.gate.round == 0)
  }

  @Test func aRemovedQuorumConfirmsNoTransactionalMessage() {
    let bench = Bench()
    bench.store("tdp")
    #expect(bench.gate.dissolve(hasTransactions: true) == [.unvouched, .unvouched, .release])
  }

  @Test func aDuplicateWaitsUntilItsInheritedOriginalIsVouchedFor() {
    let bench = Bench(inherited: 1)
    // The second entry is a record.
    bench.gate.inherit([.init(round: bench.gate.round, position: at(0), sender: bench.sender)], through: at(1))
    bench.store("d")
    #expect(bench.report("eu", stored: 1, vouched: -1) == "")
    #expect(bench.report("eu", stored: 1, vouched: 0) == "+")
  }
}
