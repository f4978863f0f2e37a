import Catalog
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Topics

private func at(_ entry: Int64) -> Position { Position(ledgerID: 7, entryID: entry) }

@Suite(.oneCore) struct QuorumAuditTests {
  /// `eu` stores the entries up to 5 without entry 3, and `ap` those up to 1.
  private func audit() -> QuorumAudit {
    var audit = QuorumAudit()
    audit.setRegions(["eu", "ap"])
    let gap = ReplicationGap(from: at(2), through: at(3), recordedAtMs: 0, reason: .skipped)
    audit.update(ReplicatorProgress(region: "eu", passed: at(9), watermark: at(5), gaps: [gap]))
    audit.update(ReplicatorProgress(region: "ap", passed: at(1), watermark: at(1)))
    audit.update(ReplicatorProgress(region: "removed", passed: at(9), watermark: at(9)))
    return audit
  }

  private func released(_ rule: ReplicationQuorum?, excluded: [String] = [], by audit: QuorumAudit) -> [Int64] {
    var audit = audit
    return (0...6).filter { audit.releasing(at($0), under: rule, excluded: excluded) == nil }
  }

  @Test func aReceiptNeedsItsCopies() {
    #expect(released(ReplicationQuorum(regions: 2), by: audit()) == [0, 1, 2, 4, 5])
    #expect(released(ReplicationQuorum(regions: 3), by: audit()) == [0, 1])
    #expect(audit().confirming(recordAt: at(1), under: ReplicationQuorum(regions: 3), excluded: []) == nil)
    #expect(
      audit().confirming(recordAt: at(2), under: ReplicationQuorum(regions: 3), excluded: [])
        == "entry \(at(2)) was about to be confirmed with 1 of 2 remote copies")
  }

  @Test(arguments: [nil, ReplicationQuorum(regions: 3, maxLagMs: 100)])
  func onlyASynchronousQuorumPromisesCopies(rule: ReplicationQuorum?) {
    #expect(released(rule, by: audit()) == Array(0...6))
  }

  @Test func anExcludedStandbyIsNotNeeded() {
    #expect(released(ReplicationQuorum(regions: 3), excluded: ["ap"], by: audit()) == [0, 1, 2, 4, 5])
    #expect(released(ReplicationQuorum(regions: 3), excluded: ["ap", "eu"], by: audit()) == Array(0...6))
  }

  @Test func aMessageNeedsOnlyTheRegionsThatItLists() {
    var audit = audit()
    for (entry, regions) in [(Int64(-1), ["ap"]), (2, ["eu"]), (4, ["ap"]), (6, [])] {
      audit.restrict(at(entry), to: regions)
    }
    audit.failing(at(-1))
    #expect(released(ReplicationQuorum(regions: 3), by: audit) == [0, 1, 2, 6])
  }

  @Test func aRegionThatReturnsToThePolicyMustReportAgain() {
    var audit = audit()
    audit.setRegions(["ap"])
    audit.setRegions(["ap", "eu"])
    #expect(released(ReplicationQuorum(regions: 2), by: audit) == [0, 1])
  }
}
