import Catalog
import EventLoops
import TestSupport
import Testing
import TopicLog

@testable import Election
@testable import Topics

private func at(_ entry: Int64) -> Position { entry < 0 ? .earliest : Position(ledgerID: 7, entryID: entry) }

/// A gate of a namespace that needs a lease. Each event returns a `+` for each receipt and a `!` for each error.
private final class FencedGate {
  var gate: ReceiptGate
  var head: Int64
  var now: NIODeadline = .uptimeNanoseconds(0)

  init(regions: Int = 2, lag: Int64 = 0, remotes: Set<String> = ["eu"], head: Int64 = -1, saved: QuorumRecord? = nil) {
    self.head = head
    gate = ReceiptGate(
      ReplicationQuorum(regions: regions, maxLagMs: lag), regions: remotes, saved: saved, head: at(head),
      hasLocalEntries: head >= 0, now: now)
    gate.apply(QuorumFence(permit: nil), now: now)
  }

  var stalled: [String] { gate.stalledRegions(now: now) }

  func wait(_ ms: Int64) { now = now + .milliseconds(ms) }

  func verdicts() -> String {
    var text = ""
    while let verdict = gate.next() { text += verdict == .release ? "+" : "!" }
    return text
  }

  @discardableResult
  func permit(term: Term = 3, _ awaited: [String], without excluded: [String] = []) -> String {
    gate.apply(QuorumFence(permit: Permit(term: term, awaited: awaited, excluded: excluded, backers: [])), now: now)
    return verdicts()
  }

  @discardableResult
  func store(to: [String]? = nil) -> String {
    head += 1
    let audience = gate.copies.audience(of: to)
    gate.hold(.init(position: at(head), sender: .init("p"), sequence: head, audience: audience), now: now)
    return verdicts()
  }

  func resend() -> String {
    gate.hold(.init(kind: .duplicate, sender: .init("p"), sequence: head), now: now)
    return verdicts()
  }

  @discardableResult
  func confirm(_ region: String, _ entry: Int64, promised: Term? = 3) -> String {
    var progress = ReplicatorProgress(region: region, passed: at(entry), watermark: at(entry))
    progress.promised = promised
    gate.update(progress, head: at(head), now: now)
    return verdicts()
  }
}

@Suite(.oneCore) struct QuorumFenceTests {
  @Test(arguments: [Term?.some(4), nil])
  func aStandbyThatMayHaveVotedReleasesNeitherAReceiptNorItsDuplicate(promised: Term?) {
    let bench = FencedGate()
    bench.permit(["eu"])
    #expect(bench.store() + bench.confirm("eu", 0) == "+")
    #expect(bench.store() + bench.resend() + bench.confirm("eu", 1, promised: promised) == "")
    #expect(bench.gate.awaitedRegions == ["eu"])
    #expect(bench.gate.record?.settled == at(0))
  }

  @Test func theLastConfirmationIsJudgedAgainInANewTerm() {
    let bench = FencedGate()
    bench.permit(["eu"])
    #expect(bench.store() + bench.confirm("eu", 0, promised: 4) == "")
    #expect(bench.permit(term: 6, ["eu"]) == "+")
  }

  @Test func nothingIsReleasedWithoutAPermit() {
    let bench = FencedGate(lag: 5000)
    #expect(bench.store() + bench.store(to: ["__local__"]) + bench.confirm("eu", 1) + bench.resend() == "")
    bench.wait(60_000)
    #expect(bench.stalled == [])
    #expect(bench.permit(["eu"]) == "+++")
  }

  @Test func continuingAloneDoesNotLowerTheSavedQuorum() {
    let bench = FencedGate()
    bench.permit(["eu"])
    #expect(bench.store() == "")
    #expect(bench.permit([], without: ["eu"]) + bench.store() + bench.resend() == "+++")
    #expect(bench.gate.record?.quorum == ReplicationQuorum(regions: 2))
    #expect(bench.permit(["eu"]) + bench.store() + bench.confirm("eu", 1) == "")
    #expect(bench.confirm("eu", 2) == "+")
  }

  @Test func anExcludedStandbyDoesNotStandInForAnEligibleOne() {
    let bench = FencedGate(remotes: ["eu", "ap"])
    bench.permit(["eu"], without: ["ap"])
    #expect(bench.store() + bench.confirm("ap", 0) == "")
    #expect(bench.gate.awaitedRegions == ["eu"])
    #expect(bench.confirm("eu", 0) + bench.store(to: ["ap"]) == "++")
  }

  @Test func aQuorumOfThreeNeedsOnlyTheStandbysThatAreLeft() {
    let bench = FencedGate(regions: 3, remotes: ["eu", "ap"])
    bench.permit(["eu", "ap"])
    #expect(bench.store() + bench.confirm("eu", 0) == "")
    #expect(bench.permit(["eu"], without: ["ap"]) == "+")
  }

  @Test func aRegionThatIsNoVoterCountsOnlyWhereNoStandbyCan() {
    let bench = FencedGate(remotes: ["eu", "sa"])
    bench.permit(["eu"])
    #expect(bench.store() + bench.confirm("sa", 0) == "")
    #expect(bench.confirm("eu", 0) + bench.store(to: ["sa"]) == "+")
    #expect(bench.confirm("sa", 1) == "+")
  }

  @Test func aTopicThatIsStillCatchingUpHoldsReceiptsToo() {
    let bench = FencedGate(head: 9)
    bench.permit(["eu"])
    #expect(bench.gate.record == nil)
    #expect(bench.store() + bench.confirm("eu", 5) == "")
    #expect(bench.confirm("eu", 10) == "+")
  }

  @Test func aNewOwnerDoesNotTrustTheSavedWatermark() {
    let bench = FencedGate(head: 1, saved: QuorumRecord(quorum: ReplicationQuorum(regions: 2), settled: at(0)))
    bench.permit(["eu"])
    bench.gate.inherit([.init(position: at(1), sender: .init("p"), sequence: 1)], through: at(1))
    #expect(bench.confirm("eu", 1, promised: nil) + bench.resend() == "")
    #expect(bench.gate.holdsMessages(of: .init("q")))
    #expect(bench.confirm("eu", 1) == "+")
  }

  @Test func aStallCountsFromWhenTheStandbyIsAwaited() {
    let bench = FencedGate()
    bench.store()
    bench.wait(60_000)
    bench.permit(["eu"])
    bench.wait(4999)
    #expect(bench.stalled == [])
    bench.wait(1)
    #expect(bench.stalled == ["eu"])
  }

  @Test func withAMaximumLagOnlyAHeldReceiptIsAStall() {
    let bench = FencedGate(lag: 1000)
    bench.permit(["eu"])
    #expect(bench.store() == "+")
    bench.wait(60_000)
    #expect(bench.stalled == [])
    #expect(bench.store() + bench.confirm("eu", 1, promised: 4) == "")
    bench.wait(5000)
    #expect(bench.stalled == ["eu"])
  }

  @Test func withoutALeaseEveryConfirmationCounts() {
    let bench = FencedGate()
    #expect(bench.store() + bench.confirm("eu", 0, promised: nil) == "")
    bench.gate.apply(QuorumFence(NamespaceLease.Terms(needsLease: false)), now: bench.now)
    #expect(bench.verdicts() == "+")
  }

  @Test func aResendWaitsForALogThatHasNoRecord() {
    let bench = FencedGate(head: 9)
    bench.permit(["eu"])
    #expect(bench.resend() + bench.confirm("eu", 8) + bench.confirm("eu", 9, promised: 4) == "")
    #expect(bench.gate.holdsMessages(of: .init("q")) && bench.gate.record == nil)
    #expect(bench.confirm("eu", 9) == "+")
    #expect(!bench.gate.holdsMessages(of: .init("q")) && bench.gate.record?.settled == at(9))
  }

  @Test func aLogWithoutARecordHoldsNothingOutsideTheHolder() {
    let bench = FencedGate(head: 9)
    #expect(bench.gate.holdingSince == nil)
    bench.permit(["eu"])
    bench.gate.apply(QuorumFence(NamespaceLease.Terms(needsLease: false)), now: bench.now)
    #expect(bench.resend() == "+" && bench.gate.holdingSince == nil)
  }
}
