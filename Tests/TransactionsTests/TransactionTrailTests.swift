import Bytes
import LogModel
import PulsarWire
import TestSupport
import Testing
import Transactions

@Suite(.oneCore) struct TransactionTrailTests {
  private let id = TransactionID(coordinator: 0, number: 1)

  /// Each word is a topic, in capitals for an orphaned ledger, and then `m` for a message, `c` for a commit or `a` for an abort.
  private func trail(_ script: String, isImmediate: Bool = true, donor: String? = nil) -> TransactionTrail {
    var trail = TransactionTrail(donor: donor.map { Name($0) })
    for (time, word) in script.split(separator: " ").enumerated() {
      let marker = TransactionRecord.Marker(
        outcome: word.last == "c" ? .committed : .aborted, isImmediate: isImmediate, participants: [:], entries: 1,
        first: .earliest)
      trail.add(
        .init(word.last == "m" ? nil : .marker(marker), isLocal: true, storedAtMs: Int64(time), epoch: 3),
        of: Name(word.prefix(1).lowercased()), in: word.first?.isUppercase == true ? .orphaned : .listed)
    }
    return trail
  }

  @Test(arguments: [
    ("Xm Ym Xc Yc", TransactionOutcome?.none), ("Xm Ym", nil), ("Xm Ym Xa", nil), ("Xm Ym Xc", .committed),
    ("xm ym Xc xa ya", .committed), ("xm ym Xa Ya xc yc", .committed), ("xm ym Xm Xa Ya xc yc", .aborted),
  ])
  func allTopicsGetOneOutcome(script: String, outcome: TransactionOutcome?) {
    #expect(trail(script).verdict(on: id, nowMs: 5000)?.outcome == outcome)
  }

  @Test func aTopicWithoutOrphansIsCorrectedToo() {
    #expect(trail("Xm ym zm Xc zc").logs(toCorrectTo: .committed) == [Name("y")])
  }

  @Test(arguments: [("xm Xm Xc", true), ("xm Xc xa", true), ("Xm Xc", false)])
  func aTopicThatGivesItsMarkerAwayIsCorrected(script: String, keepsEntries: Bool) {
    let split = trail(script, donor: "x")
    #expect(split.verdict(on: id, nowMs: 5000)?.outcome == (keepsEntries ? .committed : nil))
    #expect(split.logs(toCorrectTo: .committed) == (keepsEntries ? [Name("x")] : []))
  }

  @Test func aStandbyNeedsACommitAndNoAbortInEveryTopic() {
    let trails = ["Xm ym Xc", "xm Ym Xc Yc xa", "xm Xc", "Xm ym"].map { trail($0) } + [trail("xm Xc", donor: "x")]
    #expect(trails.map { $0.logsAtRiskInStandbys.sorted().map(\.text) } == [["x", "y"], ["x", "y"], [], [], ["x"]])
    #expect(trails.map(\.splitsReplicatedCommit) == [false, false, false, false, true])
  }

  @Test func aCommittedPartWithoutItsBeginMayHaveBeenTrimmed() {
    let starts = ["Xc", "Yc xa", "xc", "xa"].map { trail($0).missingStart(in: Name("x")) }
    #expect(starts == [Position.earliest, Position.earliest, nil, nil])
    var whole = trail("Xc xa")
    let begin = TransactionRecord.Begin(role: "", openedAtMs: 0, deadlineMs: 1, isAtomic: false, isSynchronous: false)
    whole.add(.init(.begin(begin), isLocal: true, storedAtMs: 0, epoch: nil), of: Name("x"), in: .listed)
    #expect(whole.missingStart(in: Name("x")) == nil)
  }

  @Test func aCommitInProgressIsLeftToItsCoordinator() { #expect(trail("xm ym xc").verdict(on: id, nowMs: 10) == nil) }

  @Test func aLostCommitIsNotInProgressWhateverTheClockSays() {
    #expect(trail("xm ym Xc").verdict(on: id, nowMs: 0)?.outcome == .committed)
  }

  @Test func aCommitThatWaitedForAQuorumYieldsToAFailover() {
    #expect(trail("Xm Ym Xc", isImmediate: false).verdict(on: id, nowMs: 5000)?.epoch == 3)
  }

  @Test func onlyATransactionWithoutALostMarkerDependsOnUnreadableLedgers() {
    #expect(
      ["Xm", "Xm xa", "Xm Xa", "Xm Yc", "xm xa"].map { trail($0).mayBeCommitted } == [true, true, false, false, false])
  }
}
