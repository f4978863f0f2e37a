import Catalog
import TestSupport
import Testing

@testable import Statistics
@testable import MeshHealth

@Suite(.oneCore) struct OverviewTests {
  /// Tenant `a` is healthy, and tenant `secret` blocks the link. All of the latter's metrics are 777.
  static var twoTenants: MeshReports {
    var status = Fixture.status("us", to: ["eu"])
    var (row, state, link) = (status.report.namespaces[0], status.namespaces[0], status.report.links[0])
    status.report.namespaces[0].rates = NamespaceRates(outMessages: 3)
    (row.namespace, state.namespace, state.withheld) = ("secret/n", "secret/n", ["ap": "residency"])
    (row.behindSeconds, row.behindMessages, row.blockedTopics) = (777, 777, 1)
    row.rates = NamespaceRates(outMessages: 777)
    (link.state, link.reason, link.behindSeconds, link.behindMessages) = (.blocked, "secret/n/t", 777, 777)
    (link.warnings, link.history) = (["secret"], [.init(atMs: 0, state: .blocked, reason: "secret")])
    link.pauses = [ReplicationPause(.init(to: "eu"), sinceMs: 0, reason: "for secret")]
    link.wire = WireRate(uncompressedBytesPerSecond: 777, bytesPerSecond: 777)
    let gap = ReplicationGap(fromLedgerId: 1, fromEntryId: 1, throughLedgerId: 1, throughEntryId: 777, recordedAtMs: 0)
    (link.gaps, link.gapRecords) = (1, [TopicGap(topic: "persistent://secret/n/t", gap: gap)])
    status.report.namespaces.append(row)
    status.namespaces.append(state)
    status.report.links = [link]
    return mesh(status, Fixture.status("eu"))
  }

  private static func mesh(_ local: RegionStatus, _ other: RegionStatus, ageMs: Int64 = 100) -> MeshReports {
    var reports = MeshReports(local: local)
    reports.others = [RelayedStatus(status: other, ageMs: ageMs, via: other.region)]
    return reports
  }

  private func json(_ value: some Encodable) throws -> String {
    String(decoding: try PolicyJSON.encode(value), as: UTF8.self)
  }

  @Test func aTenantSeesNothingOfAnother() throws {
    let own = MeshOverview(Self.twoTenants, tenants: ["a"])
    let text = try json(own) + json(MeshFindings(Self.twoTenants, doctor: [], tenants: ["a"]))
    #expect(own.verdict == "OK" && own.links.count == 1 && !text.contains("secret") && !text.contains("777"))
    for tenants: Set<String>? in [nil, ["secret"]] {
      let overview = MeshOverview(Self.twoTenants, tenants: tenants)
      #expect(
        overview.verdict == "CRIT" && overview.risk.hasPrefix("If us fails now, eu lacks at most 777 messages"))
      #expect(MeshFindings(Self.twoTenants, doctor: [], tenants: tenants).gaps.first?.records.first?.through == "1:777")
    }
  }

  @Test func aTenantSeesThatACanaryFailsButNotItsError() throws {
    var (us, canary) = (Fixture.status("us", to: ["eu"]), CanaryStatus(problem: "bookie-7 is full"))
    canary.isFailing = true
    us.report.links[0].canary = canary
    let reports = Self.mesh(us, Fixture.status("eu"))
    let text = try json(MeshOverview(reports, tenants: ["a"])) + json(MeshFindings(reports, doctor: [], tenants: ["a"]))
    #expect(text.contains("test messages do not reach eu") && !text.contains("bookie-7"))
    #expect(try json(MeshOverview(reports, tenants: nil)).contains("bookie-7"))
  }

  @Test func aNamespaceThatATruncatedReportOmitsIsUnknown() {
    var eu = Fixture.status("eu", to: ["us"])
    (eu.isTruncated, eu.namespaces, eu.report.namespaces) = (true, [], [])
    eu.report.links[0].behindMessages = 5
    let overview = MeshOverview(Self.mesh(Fixture.status("us", to: ["eu"]), eu), tenants: ["a"])
    #expect(overview.verdict == "UNKNOWN")
    #expect(overview.risk == "If eu had failed 0.10s ago, us would lack an unknown number of messages.")
  }

  @Test func silentRegionsAreListedAndMakeTheRiskUnknown() {
    var eu = Fixture.status("eu", to: ["us"])
    eu.report.links[0].behindMessages = 5
    let overview = MeshOverview(Self.mesh(Fixture.status("us", to: ["ap", "eu"]), eu, ageMs: 41_000), tenants: nil)
    #expect(overview.verdict == "UNKNOWN" && overview.regions.map(\.isCurrent) == [false, false, true])
    #expect(
      overview.risk.contains("ap (no report) or eu (last report 41.0s ago)") && overview.risk.contains("5 messages"))
  }

  @Test(arguments: [nil, ["a"]] as [Set<String>?])
  func nothingIsLostOnlyIfTheDestinationIsKnownToKeepEverything(tenants: Set<String>?) {
    func risk(_ change: (inout RegionStatus, inout RegionStatus) -> Void) -> String {
      var (us, eu) = (Fixture.status("us", to: ["eu"]), Fixture.status("eu"))
      change(&us, &eu)
      return MeshOverview(Self.mesh(us, eu), tenants: tenants).risk
    }
    #expect(risk { _, _ in }.hasPrefix("A failover would lose nothing"))
    let doubts = [
      risk { _, eu in eu.namespaces[0].hasRetention = false }, risk { _, eu in eu.isComplete = false },
      risk { _, eu in eu.isTruncated = true }, risk { us, _ in us.report.links[0].gaps = 1 },
    ]
    #expect(doubts[0].contains("not kept in eu"))
    for text in doubts { #expect(text.hasPrefix("No region reports a replication backlog")) }
  }

  @Test func theLatestActivationNamesTheActiveRegion() {
    var (us, eu, home) = (Fixture.status("us", to: ["eu"]), Fixture.status("eu", to: ["us"]), NamespaceHome())
    (home.epoch, home.region) = (1, "us")
    us.namespaces[0].active = .init(home)
    (home.epoch, home.region) = (2, "eu")
    eu.namespaces[0].active = .init(home)
    #expect(MeshOverview(Self.mesh(us, eu), tenants: nil).active.map(\.region) == ["eu"])
    #expect(MeshOverview(Self.mesh(us, eu), tenants: ["other"]).active.isEmpty)
  }

  @Test func aPulsarClusterIsNotExpectedToReport() {
    var reports = MeshReports(local: Fixture.status("us", to: ["old"]))
    #expect(MeshOverview(reports, tenants: nil).verdict == "UNKNOWN")
    reports.local.report.links[0].isPulsar = true
    let overview = MeshOverview(reports, tenants: nil)
    #expect(overview.verdict == "OK" && overview.risk.hasSuffix("old (Apache Pulsar) is unknown."))
  }

  @Test func theSizeDoesNotGrowWithNamespaces() throws {
    var reports = Self.twoTenants
    for number in 0..<500 {
      reports.local.namespaces.append(reports.local.namespaces[1])
      reports.local.namespaces[number + 2].namespace = "a/n\(number)"
    }
    let overview = MeshOverview(reports, tenants: nil)
    #expect(overview.problems.count == MeshProblem.maximumCount + 1)
    #expect(try json(overview).count < 5000)
  }
}
