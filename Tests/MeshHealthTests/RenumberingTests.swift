import Catalog
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct RenumberingTests {
  private func status(_ region: String, _ reason: String? = nil, epoch: Int = 2, active: String? = "us") -> RegionStatus
  {
    var (status, home) = (Fixture.status(region), NamespaceHome())
    (home.region, home.epoch) = (active, epoch)
    status.namespaces[0].active = .init(home)
    status.namespaces[0].renumbering = reason.map { RenumberingReason(.marked, $0) }
    return status
  }

  private func findings(_ statuses: RegionStatus...) -> [Finding] { Renumbering.all(in: statuses).map(\.finding) }

  @Test func aMarkedStandbyAffectsOnlyFailoversToIt() {
    let found = findings(status("us"), status("eu", "of a gap"), status("ap"))
    #expect(found.map(\.text) == ["a failover of a/b to eu would change its message IDs, because of a gap"])
    #expect(found.verdict() == .warning && found.first?.remedy.contains("--to us --message-ids shared") == true)
  }

  @Test func aMarkedActiveRegionAffectsEveryFailover() {
    let found = findings(status("eu", "of a gap"), status("us", "of a refill"))
    #expect(found.map(\.text) == ["a failover of a/b would change its message IDs, because of a refill"])
  }

  @Test func anOldRecordAndAReleaseCauseNoWarning() {
    #expect(findings(status("us"), status("eu", "of a gap", epoch: 1)).isEmpty)
    #expect(findings(status("us", "of a release", active: nil)).map(\.severity) == [.notice])
  }
}
