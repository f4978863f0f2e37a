import Election
import EventLoops
import MetadataStore
import Telemetry
import TestSupport
import Testing

@testable import Catalog

/// The policies of `us`, which votes with `eu` and the witness `w`.
@Suite(.oneCore) struct VoterGuardStoreTests {
  private let policy = ElectionPolicy(regions: ["us", "eu"], witness: "w")
  private let namespace: NamespaceName

  init() throws { namespace = try NamespaceName("c/ns") }

  private func withVoters(_ body: (PolicyStore) async throws -> Void) async throws {
    try await TemporaryDirectory.with { directory in
      let metadata = try await RocksDBStore.open(path: directory.file("metadata"))
      let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
      let store = try await PolicyStore.open(metadata: metadata, localCluster: "us", logger: logger)
      for name in ["us", "eu", "ap", "w"] { try await store.createCluster(name, ClusterData()) }
      try await store.markWitness("w")
      try await store.createTenant("c", TenantInfo(allowedClusters: ["us", "eu", "ap"]))
      try await store.createNamespace(namespace, NamespacePolicies(replicationClusters: ["us", "eu"]))
      try await store.updateNamespace(namespace) { $0.replicationQuorum = ReplicationQuorum(regions: 2) }
      let mandate = NamespaceMandate(holder: "us", policy: policy, home: NamespaceHome())
      // Only an elector makes other votes, and the guards read only the policy.
      store.voterGuards.follow(NamespaceVote(lost: mandate), of: namespace)
      try await body(store)
      store.close()
      try await metadata.close()
    }
  }

  private func expectRefusal(
    _ text: String, sourceLocation: SourceLocation = #_sourceLocation, _ change: () async throws -> Void
  ) async {
    let error = await #expect(throws: PolicyError.self, sourceLocation: sourceLocation) { try await change() }
    #expect(error?.reason.contains(text) == true, "\(error?.reason ?? "")", sourceLocation: sourceLocation)
  }

  @Test(arguments: ["us", "eu"]) func noResidencyRuleDeniesAVotingRegion(region: String) async throws {
    try await withVoters { store in
      await expectRefusal("keep its messages out of \(region)") {
        try await store.updateNamespace(namespace) { $0.residencyDeny = [region] }
      }
      for scope in [namespace, nil] {
        await expectRefusal("keep its messages out of \(region)") {
          try await store.setEnforcedResidency([region], of: "c", namespace: scope)
        }
        try await store.setEnforcedResidency(["ap", "w"], of: "c", namespace: scope)
      }
      try await store.updateNamespace(namespace) { $0.residencyDeny = ["ap", "w"] }
    }
  }

  @Test(arguments: ["us", "eu"]) func aDeniedRegionPreventsEnabling(region: String) async throws {
    try await withVoters { store in
      store.voterGuards.follow(nil, of: namespace)
      try await store.setEnforcedResidency([region], of: "c", namespace: nil)
      await expectRefusal("a residency rule denies") { try await store.requireFit(namespace, for: policy) }
      try await store.setEnforcedResidency([], of: "c", namespace: nil)
      try await store.updateNamespace(namespace) { $0.residencyDeny = [region] }
      await expectRefusal("a residency rule denies") { try await store.requireFit(namespace, for: policy) }
    }
  }

  @Test func theWitnessKeepsItsClusterRecordWhileItVotes() async throws {
    try await withVoters { store in
      await expectRefusal("remove its voter w") { try await store.deleteCluster("w") }
      #expect(store.witnesses() == ["w"])
      store.voterGuards.follow(nil, of: namespace)
      try await store.deleteCluster("w")
      #expect(store.witnesses().isEmpty)
    }
  }

  @Test func theTenantStaysAndKeepsTheVotingRegions() async throws {
    try await withVoters { store in
      await expectRefusal("remove eu from the clusters of its tenant") {
        try await store.update(.tenant("c"), TenantInfo.self) { _ in TenantInfo(allowedClusters: ["us"]) }
      }
      await expectRefusal("delete its tenant") { try await store.mark(.tenant("c")) }
      try await store.updateTenant("c", TenantInfo(allowedClusters: ["us", "eu"]))
    }
  }

  @Test func onlyTheSyncedPoliciesThatWouldBreakElectionsAreRejected() async throws {
    try await withVoters { store in
      let sync = PolicySyncStore(store)
      try await sync.enable(namespace, regions: ["us", "eu"])
      let stamp = PolicyStamp(timeMs: WallClock.nowMs() + 1000, region: "eu")
      let entries = [
        PolicyEntry(key: "replicationQuorum", value: nil, stamp: stamp),
        PolicyEntry(key: "residencyDeny", value: #"["eu"]"#, stamp: stamp),
        PolicyEntry(key: "messageTTL", value: "60", stamp: stamp),
      ]
      let outcome = try await sync.merge(entries, of: namespace, topic: nil, from: "eu")
      #expect(outcome.rejected.map(\.key) == ["replicationQuorum", "residencyDeny"])
      let stored = try await store.policies(for: namespace)
      #expect(stored.replicationQuorum?.maxLagMs == 0 && stored.residencyDeny.isEmpty)
      #expect(stored.messageTTLInSeconds == 60)
    }
  }
}
