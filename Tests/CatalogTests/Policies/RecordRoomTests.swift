import Bytes
import MetadataStore
import Telemetry
import TestSupport
import Testing

@testable import Catalog

@Suite("Room in records of policies", .oneCore)
struct RecordRoomTests {
  /// A namespace that is synced with `eu`, has a grant to `a` and `b` from before, and has a record of `size` bytes.
  private func withNamespace(of size: Int, _ body: (PolicyStore) async throws -> Void) async throws {
    try await TemporaryDirectory.with { directory in
      let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
      let metadata = try await RocksDBStore.open(path: directory.file("metadata"))
      var policies = NamespacePolicies(replicationClusters: ["us"])
      var auth = AuthPolicies()
      auth.namespaceAuth = ["a": ["produce"], "b": ["produce"]]
      var sync = PolicySyncState()
      sync.regions = ["us", "eu"]
      sync.epoch = 1
      policies.authPolicies = auth
      policies.policySync = sync
      policies.antiAffinityGroup = ""
      let rest = try size - PolicyJSON.encode(policies).count
      policies.antiAffinityGroup = String(repeating: "x", count: rest)
      try await metadata.put(PolicyKey.namespace(.publicDefault).path, PolicyJSON.encode(policies))
      let store = try await PolicyStore.open(metadata: metadata, localCluster: "us", logger: logger)
      try await body(store)
      store.close()
      try await metadata.close()
    }
  }

  private func refusal(_ body: () async throws -> Void) async -> PolicyError.Kind? {
    do {
      try await body()
      return nil
    } catch {
      return (error as? PolicyError)?.kind ?? .internalError
    }
  }

  @Test(arguments: [RecordRoom.ordinary.bytes, MetadataKey.maximumValueLength, RecordRoom.removal.bytes])
  func aFullRecordStillTakesWhatASuperuserNeeds(size: Int) async throws {
    try await withNamespace(of: size) { store in
      let added = await refusal { try await store.updateNamespace(.publicDefault) { $0.messageTTLInSeconds = 5 } }
      #expect(added == .preconditionFailed)
      // Revoking a grant that does not exist stores a stamp.
      var edit = PolicyEdit(.grant(role: "nobody"))
      let stamped = await refusal { try await store.updateNamespace(.publicDefault, edit) { _ in } }
      #expect(stamped == .preconditionFailed)

      edit.room = .superuser
      try await store.updateNamespace(.publicDefault, edit) { $0.authPolicies?.namespaceAuth["a"] = nil }
      try await store.updateNamespace(.publicDefault) { $0.replicationBandwidth = BandwidthLimit(bytesPerSecond: 5000) }
      var home = NamespaceHome()
      home.epoch = 1
      home.region = "us"
      try await store.updateNamespace(.publicDefault) { $0.home = home }
      #expect(store.cachedPolicies(for: .publicDefault)?.home == home)
      try await store.mark(.namespace(.publicDefault))
      try await store.deleteNamespace(.publicDefault)
    }
  }

  @Test func aFullRecordTakesRevocationsFromHereAndFromOtherRegions() async throws {
    try await withNamespace(of: MetadataKey.maximumValueLength) { store in
      let stamp = PolicyStamp(timeMs: 5, region: "eu")
      let entries = [
        PolicyEntry(key: "grant/a", value: nil, stamp: stamp), PolicyEntry(key: "messageTTL", value: "5", stamp: stamp),
      ]
      let outcome = try await PolicySyncStore(store).merge(entries, of: .publicDefault, topic: nil, from: "eu")
      #expect(outcome.applied.map { $0.key } == ["grant/a"])
      #expect(outcome.rejected.map { $0.key } == ["messageTTL"])
      try await store.updateNamespace(.publicDefault) { $0.authPolicies?.namespaceAuth["b"] = nil }
      #expect(store.cachedPolicies(for: .publicDefault)?.authPolicies?.namespaceAuth.isEmpty == true)
    }
  }

  @Test func anOverridesKeyIsLimited() {
    var record = NamespacePolicies().synced(in: "us")
    let key = "property/" + String(repeating: "k", count: 50_000)
    #expect(throws: PolicyError.self) { try record.override(key) }
  }

  @Test func aCallersMistakeKeepsItsStatus() throws {
    let topic = try TopicName("t")
    #expect(BrokerError.encryptionRequired(topic).status == 412)
    #expect(BrokerError.wrap(PolicyError(.preconditionFailed, "too large")).status == 412)
    #expect(BrokerError.wrap(MetadataError.invalidKey("too long")).status == 412)
    #expect(BrokerError.wrap(MetadataError.closed).status == 500)
  }
}
