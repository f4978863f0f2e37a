import EventLoops
import JSONCoding
import MetadataStore
import Telemetry
import TestSupport
import Testing

@testable import Catalog

@Suite("Policies from other regions", .oneCore)
struct PolicyArrivalTests {
  private let logger: Logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
  private let own: JSONValue = .object(["bucket": .string("own")])
  private let foreign: JSONValue = .object(["bucket": .string("foreign")])

  private func withTopic(_ body: (PolicyStore, TopicName) async throws -> Void) async throws {
    try await TemporaryDirectory.with { directory in
      let metadata = try await RocksDBStore.open(path: directory.file("metadata"))
      let store = try await PolicyStore.open(metadata: metadata, localCluster: "us", logger: logger)
      for name in ["us", "eu", "ap"] { try await store.createCluster(name, ClusterData()) }
      try await store.createTenant("c", TenantInfo(allowedClusters: ["us", "eu", "ap"]))
      let topic = try TopicName("persistent://c/ns/t")
      try await store.createNamespace(topic.namespace, NamespacePolicies(replicationClusters: ["us", "eu", "ap"]))
      try await body(store, topic)
      store.close()
      try await metadata.close()
    }
  }

  private func told(_ topic: TopicName, ttl: Int, offload: JSONValue?, at timeMs: Int64) -> GlobalTopicPolicies {
    var policies = TopicPolicies()
    policies.messageTTLInSeconds = ttl
    policies.offloadPolicies = offload
    return GlobalTopicPolicies(topic: "\(topic)", policies: policies, stamp: PolicyStamp(timeMs: timeMs, region: "eu"))
  }

  /// As an earlier release wrote it.
  private func write(_ told: GlobalTopicPolicies, on topic: TopicName, in store: PolicyStore) async throws {
    var record = TopicPolicyRecord()
    record.global = told.policies
    record.globalStamp = told.stamp
    let bytes = try PolicyJSON.encode(record)
    try await store.metadata.update(PolicyKey.topicPolicies(topic).path) { _ in bytes }
  }

  @Test func aPolicyIsRefusedUnlessTheTableAllowsIt() {
    #expect(Policy<Int>("a new policy").facts.arrival == .never)
    let facts = PolicyTable.all.map { $0.facts }
    let refused = facts.filter { $0.arrival == .never }.compactMap { $0.topic?.key }
    #expect(refused.sorted() == ["offloadPolicies", "permissions"])
    let unsynced = facts.filter { $0.arrival == .asGlobal }.compactMap { $0.topic?.key }
    #expect(unsynced.sorted() == ["persistence", "replicationClusters"])
  }

  @Test func aRefusedPolicyHasNoEffectAndReturnsOnlyToItsSender() async throws {
    try await withTopic { store, topic in
      let sent = told(topic, ttl: 5, offload: foreign, at: 1)
      let changes = try await store.take(sent, on: topic, from: "eu")
      #expect(changes.refused == ["offloadPolicies"])
      #expect(changes.applied.map { "\($0.key)=\($0.value ?? "")" } == ["messageTTLInSeconds=5"])
      let repeated = try await store.take(sent, on: topic, from: "eu")
      #expect(!repeated.isNews)
      let record = try await store.updateTopicPolicies(topic, isGlobal: true) { $0.maxConsumersPerTopic = 2 }
      #expect(record.effective.messageTTLInSeconds == 5 && record.effective.offloadPolicies == nil)
      #expect(store.globalPolicies(for: "eu").map { $0.policies.offloadPolicies } == [foreign])
      #expect(store.globalPolicies(for: "ap").map { $0.policies.offloadPolicies == nil } == [true])
    }
  }

  @Test func aValueThatWasSetHereIsNeitherSentNorErased() async throws {
    try await withTopic { store, topic in
      try await store.updateTopicPolicies(topic, isGlobal: true) { $0.offloadPolicies = own }
      #expect(store.globalPolicies(for: "eu").map { $0.policies.isEmpty } == [true])
      let offloads: [JSONValue?] = [.none, foreign, own]
      for (index, offload) in offloads.enumerated() {
        let sent = told(topic, ttl: index + 1, offload: offload, at: WallClock.nowMs() + 3_600_000 * Int64(index + 1))
        let changes = try await store.take(sent, on: topic, from: "eu")
        #expect(changes.refused.isEmpty == (offload != foreign))
        let stored = try await store.topicPolicies(for: topic).effective
        #expect(stored.offloadPolicies == own && stored.messageTTLInSeconds == index + 1)
      }
    }
  }

  @Test(arguments: ["eu", "ap"]) func aDeniedRegionCannotChangeWhatLosesMessages(sender: String) async throws {
    let guarded = PolicyTable.all.filter { $0.facts.canLoseData }.compactMap { $0.facts.topic?.key }
    #expect(guarded.count == 9)
    try await withTopic { store, topic in
      let retention = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
      try await store.updateTopicPolicies(topic, isGlobal: true) { $0.retentionPolicies = retention }
      try await store.updateNamespace(topic.namespace) { $0.residencyDeny = ["eu"] }
      var policies = TopicPolicies()
      policies.messageTTLInSeconds = 1
      policies.maxConsumersPerTopic = 2
      func sent(inHours hours: Int64) -> GlobalTopicPolicies {
        let stamp = PolicyStamp(timeMs: WallClock.nowMs() + hours * 3_600_000, region: "eu")
        return GlobalTopicPolicies(topic: "\(topic)", policies: policies, stamp: stamp)
      }
      let changes = try await store.take(sent(inHours: 1), on: topic, from: sender)
      #expect(changes.protected.sorted() == ["messageTTLInSeconds", "retentionPolicies"])
      let kept = try await store.topicPolicies(for: topic).effective
      #expect(kept.retentionPolicies == retention && kept.messageTTLInSeconds == nil && kept.maxConsumersPerTopic == 2)

      // One-way replication without a residency rule.
      try await store.updateNamespace(topic.namespace) { ($0.residencyDeny, $0.replicationClusters) = ([], ["us"]) }
      try await store.take(sent(inHours: 2), on: topic, from: sender)
      let taken = try await store.topicPolicies(for: topic).effective
      #expect(taken.retentionPolicies == nil && taken.messageTTLInSeconds == 1)
    }
  }

  @Test func whatAnEarlierReleaseTookFromALinkNoLongerApplies() async throws {
    try await withTopic { store, topic in
      try await write(told(topic, ttl: 5, offload: foreign, at: 1), on: topic, in: store)
      let stored = try await store.topicPolicies(for: topic).effective
      #expect(stored.offloadPolicies == nil && stored.messageTTLInSeconds == 5)
      #expect(store.cachedTopicPolicies(for: topic) == stored)
      // A local change gives the record this region's stamp, which must not make the value its own.
      try await store.updateTopicPolicies(topic, isGlobal: true) { $0.maxConsumersPerTopic = 2 }
      let changed = try await store.topicPolicies(for: topic).effective
      #expect(changed.offloadPolicies == nil)
    }
  }

  @Test func anIgnoredOffloadPolicyKeepsItsKeyUntilThisRegionSetsAnother() async throws {
    func policy(secret: String) -> JSONValue {
      .object([
        "managedLedgerOffloadDriver": .string("aws-s3"), "s3ManagedLedgerOffloadBucket": .string("history"),
        "s3ManagedLedgerOffloadRegion": .string("us-east-1"), "s3ManagedLedgerOffloadCredentialId": .string("id"),
        "s3ManagedLedgerOffloadCredentialSecret": .string(secret),
      ])
    }
    try await withTopic { store, topic in
      try await write(told(topic, ttl: 5, offload: policy(secret: "old"), at: 1), on: topic, in: store)
      _ = try await store.topicPolicies(for: topic)
      // Neither a peer nor another local change replaces it.
      try await store.take(told(topic, ttl: 6, offload: policy(secret: "peer"), at: 2), on: topic, from: "eu")
      try await store.updateTopicPolicies(topic, isGlobal: true) { $0.maxConsumersPerTopic = 2 }
      let former = try store.formerOffloadPolicy(of: topic.partition(0), broker: OffloadFields())?.target()
      #expect(former?.key?.secret == "old")
      #expect(store.topicsWithFormerOffloadPolicy() == [topic])
      #expect(store.requestedOffloadPolicies(broker: OffloadFields()).isEmpty)
      try await store.updateTopicPolicies(topic) { $0.offloadPolicies = policy(secret: "new") }
      #expect(store.topicsWithFormerOffloadPolicy().isEmpty)
    }
  }

  @Test(arguments: [Int64.max, Int64.min, 1 << 51])
  func anExtremeStampIsRefusedAndAStoredOneIsReplaced(timeMs: Int64) async throws {
    try await withTopic { store, topic in
      let sent = told(topic, ttl: 5, offload: .none, at: timeMs)
      await #expect(throws: PolicyError.self) { _ = try await store.take(sent, on: topic, from: "eu") }
      try await write(told(topic, ttl: 5, offload: .none, at: .max), on: topic, in: store)
      let record = try await store.updateTopicPolicies(topic, isGlobal: true) { $0.messageTTLInSeconds = 6 }
      #expect(record.globalStamp?.isValid(nowMs: WallClock.nowMs()) == true)
      try await store.clearTopicPolicies(topic)
      #expect(store.cachedTopicPolicies(for: topic)?.isEmpty == true)
    }
  }

  @Test func theStampAfterTheHighestOneBecomesValid() {
    let next = PolicyStamp(timeMs: PolicySyncClock.latestMs + 1001, region: "us")
    #expect(!next.isValid(nowMs: 1000) && next.isValid(nowMs: 1001))
  }

  @Test func policySyncReportsWhatItDoesNotApply() async throws {
    try await withTopic { store, topic in
      let sync = PolicySyncStore(store)
      try await sync.enable(topic.namespace, regions: ["us", "eu"])
      let stamp = PolicyStamp(timeMs: 9, region: "eu")
      let entries = [
        PolicyEntry(key: "offloadPolicies", value: "{}", stamp: stamp),
        PolicyEntry(key: "messageTTL", value: "5", stamp: stamp),
        PolicyEntry(key: "maxConsumers", value: "1", stamp: PolicyStamp(timeMs: 1 << 51, region: "eu")),
      ]
      let outcome = try await sync.merge(entries, of: topic.namespace, topic: topic, from: "eu")
      #expect(outcome.applied.map { $0.key } == ["messageTTL"])
      #expect(outcome.rejected.map { $0.key } == ["maxConsumers"])
      #expect(outcome.skipped == ["offloadPolicies"])
    }
  }

  @Test func aSystemTopicIsNeverReplicated() async throws {
    try await withTopic { store, topic in
      let events = try TopicName.changeEvents(of: topic.namespace)
      #expect(store.replicationPlan(of: topic)?.remoteClusters == ["eu", "ap"])
      #expect(store.replicationPlan(of: events.partition(0))?.remoteClusters.isEmpty == true)
    }
  }
}
