import Catalog
import MeshHealth
import Statistics
import TestSupport
import Testing

@testable import Admin
@testable import GeoReplication

@Suite(.oneCore) struct NamespaceDirectoryTests {
  /// What `us` shows of a namespace that `eu` replicates.
  private static func shown(to: String, observes: Bool, _ policies: PolicyStore) throws -> String {
    var link = LinkLag(to: to, state: .behind, reason: "", sinceMs: 0, connected: true)
    link.pauses = [ReplicationPause(.init(topic: try TopicName("secret")), sinceMs: 0, reason: "private note")]
    let lag = NamespaceLag(
      namespace: "public/default", to: to, behindSeconds: 9, behindMessages: 1, behindBytes: 1,
      worstTopic: "persistent://public/default/secret", phase: .streaming, reason: "", topics: 1, blockedTopics: 0)
    let eu = RegionStatus(report: LagReport(region: "eu", incarnation: 1, asOfMs: 0, links: [link], namespaces: [lag]))
    let directory = NamespaceDirectory(
      MeshView(MeshReports(local: eu), at: "").members, policies: policies, observes: observes)
    let details = try #require(directory.details(of: .publicDefault))
    let rows = directory.rows(from: nil, to: nil) { _ in true }
    return String(decoding: try PolicyJSON.encode(details) + PolicyJSON.encode(rows), as: UTF8.self)
  }

  @Test func aTenantAdminSeesNeitherANamesakeNorAnOperatorsNote() async throws {
    try await AdminFixture.run { api in
      let observed = try Self.shown(to: "ap", observes: true, api.policies)
      let namesake = try Self.shown(to: "ap", observes: false, api.policies)
      let received = try Self.shown(to: "us", observes: false, api.policies)
      #expect(observed.contains("secret") && observed.contains("private note"))
      #expect(!namesake.contains("secret"))
      #expect(received.contains("secret") && !received.contains("private note"))
    }
  }
}
