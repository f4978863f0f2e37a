import Catalog
import Statistics
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct BackupHealthTests {
  private static let nowMs: Int64 = 1_800_000_000_000

  private func backup(_ namespace: String = "a/b", age: Int64?, problem: String? = nil) -> BackupStatus {
    var status = BackupStatus(
      namespace: namespace, to: "s3://vault", series: "s", keepMs: 1000, asOfMs: Self.nowMs,
      enabledAtMs: Self.nowMs - 600_000)
    (status.windowEndMs, status.problem) = (age.map { Self.nowMs - $0 * 1000 }, problem)
    return status
  }

  private func status(_ backups: [BackupStatus]) -> RegionStatus {
    var status = RegionStatus(
      report: LagReport(region: "us", incarnation: 1, asOfMs: Self.nowMs, links: [], namespaces: []))
    status.backups = BackupReport.listed(backups)
    return status
  }

  private func lag(_ backups: BackupStatus...) -> MeshLag {
    MeshView(MeshReports(local: status(backups)), at: "").lag(asOfMs: Self.nowMs)
  }

  @Test func theAgeDecidesTheVerdict() {
    let ages: [Int64?] = [119, 120, 299, 300, 3600, nil]
    #expect(ages.map { lag(backup(age: $0)).verdict() } == [.ok, .ok, .ok, .warning, .critical, .ok])
    #expect(
      ages.map { lag(backup(age: $0, problem: "down")).verdict() } == [
        .ok, .warning, .warning, .warning, .critical, .warning,
      ])
    var idle = backup(age: 3600)
    idle.unchangedThroughMs = Self.nowMs
    #expect(lag(idle).verdict() == .ok)
  }

  @Test func otherRegionsSeeOnlyReplicatedNamespaces() {
    var own = status([backup("a/b", age: 1), backup("a/local", age: 1)])
    own.restoring = ["a/local"]
    own.namespaces = [NamespaceState(namespace: "a/b")]
    #expect(own.forOtherRegions.backups?.map(\.namespace) == ["a/b"])
    #expect(own.forOtherRegions.restoring == nil)
  }

  @Test func holesAndDamageAreReportedWhateverTheAge() {
    var recent = backup(age: 1)
    func row() -> DoctorRow? { DoctorRow.all(in: HealthFacts(lag(recent))).first { $0.check == "backup" } }
    #expect(row()?.status == .ok && row()?.found == "the backup of a/b in us is 1.00s behind")
    recent.problem = "the base cannot read a ledger"
    #expect(row()?.status == .notice)
    recent.problem = nil
    recent.holes = [.init(fromMs: Self.nowMs - 9000, untilMs: nil, reason: "disk full")]
    #expect(row()?.status == .fail)
    recent.holes[0].untilMs = Self.nowMs
    #expect(row()?.status == .notice && row()?.found.hasSuffix("until 2027-01-15T08:00:00.000Z: disk full") == true)
    recent.damage = "packs/1 is missing"
    #expect(lag(recent).verdict() == .critical && row()?.found.contains("packs/1") == true)
  }

  @Test func onlyTheSelectedNamespaceCounts() {
    let all = lag(backup(age: 1), backup("a/late", age: 400))
    let screen = LagScreen(lag: all, verdict: all.verdict(), style: .init(color: false, unicode: false))
    #expect(screen.summary == "WARN  the backup of a/late in us is 6m40s behind")
    #expect(screen.lines.contains("BACKUP: the backup of a/b in us is 1.00s behind."))
    #expect(all.filtered(link: nil, namespace: "a/b").verdict(onlyNamespaces: true) == .ok)
    #expect(all.filtered(link: ("us", "eu"), namespace: nil).verdict() == .ok)
  }

  @Test func aSilentRegionIsNeverShownAsRecent() throws {
    let health = BackupHealth(region: "us", isCurrent: false, report: BackupReport(backup(age: 0)))
    #expect(
      health.finding.text.hasSuffix("unknown state; at the last report, its window ended at 2027-01-15T08:00:00.000Z"))
    let json = String(decoding: try PolicyJSON.encode(health), as: UTF8.self)
    #expect(json.contains(#""verdict":"UNKNOWN""#) && json.contains(#""windowEndMs":1800000000000"#))
  }

  @Test func aTenantSeesItsOwnWithoutTheErrors() throws {
    let reports = MeshReports(
      local: status([backup(age: 400, problem: "10.0.0.1 refused"), backup("other/b", age: 400)]))
    let overview = MeshOverview(reports, tenants: ["a"])
    let json = String(decoding: try PolicyJSON.encode(overview), as: UTF8.self)
    #expect(overview.verdict == "WARN" && overview.backups?.count == 1)
    #expect(!json.contains("10.0.0.1") && !json.contains("other"))
  }

  @Test func aTruncatedReportKeepsTheWorst() throws {
    let many = (0..<900).map { backup("a/n\($0)", age: $0 == 899 ? 400 : 1) }
    let received = try RegionStatus(decoding: status(many).encoded())
    #expect(received.isTruncated && received.backups?.first?.namespace == "a/n899")
    #expect(throws: PolicyError.self) { try RegionStatus(decoding: status([backup("a/b; x", age: 1)]).encoded()) }
  }
}
