import AdminAPI
import Bytes
import Catalog
import JSONCoding
import TestSupport
import Testing

@testable import MeshOperations

@Suite("Comparing the policies of regions", .oneCore)
struct PolicyComparisonTests {
  private func report(
    _ values: NameMap<JSONValue>, overrides: [String] = [], hasHistory: Bool = false, topic: NameMap<JSONValue>? = nil
  ) -> PolicySyncReport {
    PolicySyncReport(
      regions: [], values: values, overrides: overrides, hasHistory: hasHistory,
      topics: topic.map { ["persistent://a/b/c": .init(values: $0, overrides: [])] })
  }

  @Test("A region where nothing was set takes the values of the other")
  func blank() {
    let comparison = PolicyComparison([("eu", report([:])), ("us", report(["messageTTL": .integer(5)]))])
    #expect(comparison.conflicts.isEmpty && comparison.naturalSource == "us")
    #expect(comparison.differences.map(\.values) == [["eu": .null, "us": .integer(5)]])
  }

  @Test("Global topic policies are compared, and the source's replace them")
  func global() throws {
    let blank = TopicPolicyEntry(topic: "persistent://a/b/c", local: TopicPolicies())
    var (expiring, removed) = (blank, blank)
    expiring.global.messageTTLInSeconds = 5
    removed.isGlobalRemoved = true
    let namespace = try NamespaceName("a/b")
    let policies = try GlobalPolicyComparison(["us": [], "eu": [expiring], "ap": [removed]])
    #expect(policies.conflicts.map(\.key) == ["messageTTL"])
    let comparison = PolicyComparison([
      ("us", policies.added(to: report([:], hasHistory: true), of: "us")),
      ("eu", policies.added(to: report([:], hasHistory: true), of: "eu")),
    ])
    #expect(comparison.conflicts.map(\.key) == ["global messageTTL"])
    let changes = try policies.changes(copying: "us", in: namespace)
    #expect(changes.map(\.region) == ["eu"])
    let sent = try PolicyJSON.decode([TopicPolicyEntry].self, from: changes.first?.body ?? [], what: "body")
    #expect(sent == [blank])
    #expect(try policies.changes(copying: "eu", in: namespace).map(\.region) == ["ap"])
  }

  @Test("A region whose only grant was revoked is not blank")
  func revoked() {
    let comparison = PolicyComparison([
      ("us", report([:], hasHistory: true)), ("eu", report(["grant/shop": .array([.string("consume")])])),
    ])
    #expect(comparison.conflicts.map(\.key) == ["grant/shop"])
  }

  @Test("Different values conflict, on topics too, unless they are overridden or about to be set")
  func conflicts() {
    let us = report(["retention": .integer(1), "messageTTL": .integer(1)], topic: ["retention": .integer(1)])
    let eu = report(["retention": .integer(2), "messageTTL": .integer(2)], overrides: ["messageTTL"])
    let conflicts = PolicyComparison([("us", us), ("eu", eu)], ignoring: "retention").conflicts
    #expect(conflicts.map(\.topic) == ["persistent://a/b/c"] && conflicts.map(\.key) == ["retention"])
    #expect(PolicyComparison([("us", us), ("eu", eu)]).conflicts.count == 2)
  }
}
