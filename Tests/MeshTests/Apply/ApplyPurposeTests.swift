import Catalog
import MeshOperations
import TestSupport
import Testing

@Suite(.oneCore) struct ApplyPurposeTests {
  private func file(_ keys: String) -> String { StoringMesh.file("a/b: { \(keys) }") }

  @Test(arguments: [
    "retentionTime: 1h", "policies: { messageTTL: 1h }", "policies: { protection: off }",
    "policies: { protection: { keep: 1h } }", "topicPolicies: { t: { messageTTL: 1h } }",
  ])
  func containersSkipWhatDiscardsStoredMessages(keys: String) async throws {
    let mesh = StoringMesh(purpose: .containers)
    #expect(try await mesh.plan(file(keys), prunes: false).skipped == [])
    try await mesh.apply(file("retentionTime: 1d, policies: { protection: { keep: 1d } }"), prunes: false)
    let plan = try await mesh.plan(file("\(keys), grants: { shop: [consume] }"), prunes: false)
    #expect(plan.skipped.count == 2)
    #expect(plan.steps.map { $0.split(separator: " ")[2] } == ["grant/shop", "grant/shop"])
  }

  @Test func aNewRegionDoesNotSpreadASkippedValue() async throws {
    let mesh = StoringMesh(purpose: .containers)
    try await mesh.apply(file("regions: [us], retentionTime: 1d"), prunes: false)
    let plan = try await mesh.plan(file("retentionTime: 1h, syncPolicies: true"), prunes: false)
    #expect(plan.skipped.map { $0.prefix(8) } == ["us: set ", "us: sync", "eu: sync"])
  }

  @Test(arguments: ["sendTo: [us]", "regions: [us]"])
  func onlyALocalMeshEndsReplicationWithoutPruning(keys: String) async throws {
    var mesh = StoringMesh(purpose: .containers)
    try await mesh.apply(file(""), prunes: false)
    #expect(try await mesh.plan(file(keys), prunes: false).steps == [])
    mesh.purpose = .localMesh
    #expect(try await mesh.plan(file(keys), prunes: false).steps == ["us: stop replicating a/b to eu"])
  }

  @Test func pruningSparesPoliciesThatOlderFilesCannotHave() async throws {
    let mesh = StoringMesh()
    try await mesh.apply(file("policies: { lagTarget: 2s, singleNamespaceTransactions: true }"))
    #expect(try await mesh.plan(file("policies: {}")).steps == [])
    let steps = try await mesh.plan(file("policies: { lagTarget: off }")).steps
    #expect(steps.map { $0.prefix(20) } == ["us: remove lagTarget", "eu: remove lagTarget"])
  }
}
