import EventLoops
import TestSupport
import Testing

@testable import Catalog

@Suite(.oneCore, .virtualTime) struct RelayedPolicyTests {
  private func enableSync(_ mesh: GeoMesh) async throws {
    for region in mesh.regions {
      try await PolicySyncStore(region.policies).enable(mesh.namespace, regions: mesh.names)
    }
  }

  @Test(arguments: [GeoMesh.chain, GeoMesh.triangle]) func policiesConvergeAndARevokedGrantStaysRevoked(links: [String])
    async throws
  {
    try await GeoMesh.with(links) { mesh in
      if links == GeoMesh.triangle { try await mesh.cut("us", "eu") }
      try await enableSync(mesh)
      func all(_ condition: (NamespacePolicies) -> Bool) -> Bool {
        mesh.regions.allSatisfy { $0.policies.cachedPolicies(for: mesh.namespace).map(condition) == true }
      }
      try await mesh["us"].policies.updateNamespace(mesh.namespace) {
        $0.authPolicies = AuthPolicies()
        $0.authPolicies?.namespaceAuth["app"] = ["consume"]
      }
      await eventually { all { $0.authPolicies?.namespaceAuth["app"] == ["consume"] } }
      try await mesh.kill("ap")
      try await mesh["eu"].policies.updateNamespace(mesh.namespace) { $0.authPolicies?.namespaceAuth["app"] = nil }
      try await mesh["us"].policies.updateNamespace(mesh.namespace) { $0.maxConsumersPerTopic = 3 }
      try await mesh.restart("ap")
      await eventually { all { $0.authPolicies?.namespaceAuth["app"] == nil && $0.maxConsumersPerTopic == 3 } }
    }
  }

  @Test func globalTopicPoliciesCrossAChain() async throws {
    try await GeoMesh.with(GeoMesh.chain) { mesh in
      let topic = try GeoMesh.topic("global")
      for (from, to, value) in [("us", "eu", 5), ("eu", "us", nil)] {
        try await mesh[from].policies.updateTopicPolicies(topic, isGlobal: true) { $0.maxConsumersPerTopic = value }
        await eventually { mesh[to].policies.cachedTopicPolicies(for: topic)?.maxConsumersPerTopic == value }
      }
    }
  }

  @Test func relaysAndRefillsAreNeitherSyncedNorCopied() throws {
    var policies = NamespacePolicies()
    policies.relay = RelayTopology(links: ["us": ["eu"], "eu": ["us"]])
    policies.refill = RefillOrder(id: 1, region: "us", sources: ["eu"])
    let copy = policies.sharedCopy(from: "us", to: "eu")
    #expect(copy.relay == nil && copy.refill == nil)
    var synced = policies.synced(in: "us")
    let removals = ["relay", "refill", "meridian_refill"].map {
      PolicyEntry(key: $0, value: nil, stamp: PolicyStamp(timeMs: 5, region: "eu"))
    }
    #expect(synced.merge(removals).applied.isEmpty)
    #expect(synced.policies == policies)
  }
}
