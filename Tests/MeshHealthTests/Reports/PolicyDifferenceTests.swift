import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct PolicyDifferenceTests {
  private func counts(
    _ policies: [String: String], overrides: [String] = [], ageMs: Int64 = 0, exists: Bool = true
  ) -> [Int?] {
    var (us, eu) = (Fixture.status("us", to: ["eu"]), Fixture.status("eu", to: ["us"]))
    us.namespaces[0].setPolicies(["retention": "1"], overrides: [])
    eu.namespaces[0].setPolicies(policies, overrides: overrides)
    eu.namespaces[0].exists = exists
    return PolicyDifference.find(in: us.namespaces, others: [RelayedStatus(status: eu, ageMs: ageMs, via: "eu")])
      .map(\.count)
  }

  @Test func countsWhatDiffersWithoutAnOverride() {
    #expect(counts(["retention": "1"]) == [0])
    #expect(counts(["messageTTL": "1"]) == [2])
    #expect(counts(["retention": "2", "grant/app": "[1]"], overrides: ["retention"]) == [1])
  }

  @Test func isUnknownWithoutACurrentReport() {
    #expect(counts(["retention": "1"], ageMs: 60_000) == [nil])
    #expect(counts([:], exists: false) == [nil])
  }
}
