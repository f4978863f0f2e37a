import EventLoops
import LinkWire
import MetadataStore
import PulsarWire
import TestSupport
import Testing
import Verification

@testable import Broker
@testable import Catalog
@testable import Schemas

@Suite(.oneCore, .virtualTime) struct SchemaReplicationTests {
  private let topic: TopicName

  init() throws { topic = try GeoMesh.topic("t") }

  @discardableResult
  private func post(_ name: String, in region: GeoRegion, to other: TopicName? = nil, padding: Int = 0) async throws
    -> Int64
  {
    let text = #"{"type":"record","name":"R","fields":[{"name":"\#(name)","type":"int","default":0}]}"#
    let schema = SchemaDefinition(
      type: .avro, data: Array(text.utf8) + Array(repeating: 32, count: padding), properties: ["name": name])
    return try await region.broker.schemas.postSchema(schema, to: other ?? topic).version
  }

  private func history(_ region: GeoRegion) async throws -> [Int64: String] {
    let all = try await region.broker.context.schemas.allVersions(topic)
    return Dictionary(uniqueKeysWithValues: all.map { ($0.version, $0.schema.properties["name"] ?? "-") })
  }

  private func expect(_ expected: [Int64: String], in mesh: GeoMesh) async {
    for region in mesh.regions { await eventually { try await history(region) == expected } }
  }

  @Test(arguments: [GeoMesh.triangle, GeoMesh.chain])
  func connectedRegionsCountTogether(links: [String]) async throws {
    try await GeoMesh.with(links, relays: links == GeoMesh.chain, delay: .milliseconds(10)) { mesh in
      #expect(try await mesh.regions.concurrentMap { try await post("same", in: $0) }.allSatisfy { $0 == 0 })
      let numbers = try await mesh.regions.concurrentMap { try await post($0.name, in: $0) }
      #expect(numbers.sorted() == Array(1...Int64(numbers.count)))
      await expect(Dictionary(uniqueKeysWithValues: zip([0] + numbers, ["same"] + mesh.names)), in: mesh)
    }
  }

  @Test(arguments: [true, false])
  func regionsThatRegisterDuringACutUseDifferentNumbers(hasHistory: Bool) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      var expected: [Int64: String] = [:]
      if hasHistory { expected[try await post("a", in: mesh["us"])] = "a" }
      try await mesh.cut("us", "eu")
      for name in ["us1", "eu1", "us2", "eu2"] {
        let number = try await post(name, in: mesh[String(name.prefix(2))])
        #expect(expected.updateValue(name, forKey: number) == nil)
      }
      if hasHistory { #expect(expected[1] == "us1" && expected[2] == "us2") }
      try await mesh.restart("eu")
      try await mesh.heal("us", "eu")
      await expect(expected, in: mesh)
      #expect(try await post("next", in: mesh["us"]) - 1 == expected.keys.max())
    }
  }

  @Test(arguments: ["us", "eu"])
  func aLostVersionIsNotReusedAfterARebuild(next: String) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await post("a", in: mesh["us"])
      try await mesh.cut("us", "eu")
      #expect(try await post("lost", in: mesh["us"]) == 1)
      try await mesh.rebuild("us")
      try await mesh.heal("us", "eu")
      let number = try await post("b", in: mesh[next])
      #expect(number > 1)
      await expect([0: "a", number: "b"], in: mesh)
    }
  }

  /// Drops versions as a restore does, and reports an orphaned ledger as a bookie then does.
  private func lose(_ versions: [Int64], in region: GeoRegion, orphan: Int64 = 7) async throws {
    let metadata = region.broker.context.metadata
    let (store, prefix) = (SchemaStore(metadata), SchemaStore.prefix(topic))
    for version in versions { try await store.remove(version, of: prefix) }
    try await store.replaceNotes(of: prefix, with: nil)
    try await OrphanedLedgers.tell([.init(ledgerID: orphan, lastEntry: 0, key: [])], of: "lost", to: metadata)
  }

  @Test func noRestoreOrForcedDeletionFreesANumberOfAnUnreplicatedTopic() async throws {
    try await GeoMesh.with(["us-eu"], relays: false, namespace: { $0.replicationClusters = [] }) { mesh in
      let us = mesh["us"]
      var used = [try await post("a", in: us)]
      for orphan: Int64 in [7, 8] {
        try await lose(used, in: us, orphan: orphan)
        let first = try await post("b", in: us)
        #expect(!used.contains(first))
        // A bookie that restarts reports the same orphan again.
        try await lose([], in: us, orphan: orphan)
        #expect(try await post("c\(orphan)", in: us) == first + 1)
        used += [first, first + 1]
      }
      let eu = mesh["eu"]
      try await post("a", in: eu)
      for expected: Int64 in [1, 2] {
        try await eu.broker.schemas.deleteSchema(of: topic, force: true)
        #expect(try await post("b", in: eu) == expected)
      }
      try await eu.broker.schemas.deleteSchema(of: topic, force: true)
      try await eu.broker.context.schemas.remove(topic)
      #expect(try await post("c", in: eu) == 0)
    }
  }

  @Test func aRestoredRegionFetchesItsLostVersionsBeforeItAddsOne() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      for name in ["a", "b", "c"] { try await post(name, in: mesh["us"]) }
      await expect([0: "a", 1: "b", 2: "c"], in: mesh)
      try await lose([1, 2], in: mesh["us"])
      #expect(try await post("c", in: mesh["us"]) == 2)
      // Version 3 may have been lost before it was sent.
      let number = try await post("d", in: mesh["eu"])
      #expect(number > 1 << 40)
      await expect([0: "a", 1: "b", 2: "c", number: "d"], in: mesh)
    }
  }

  @Test func anAddedRegionGetsEveryHistoryWithoutLoadingATopic() async throws {
    try await GeoMesh.with(GeoMesh.hub, namespace: { $0.replicationClusters = ["us"] }) { mesh in
      for name in ["a", "b", "c"] { try await post(name, in: mesh["us"], padding: 100_000) }
      for index in 0..<260 { try await post("a", in: mesh["us"], to: GeoMesh.topic("t-é\(index)")) }
      try await mesh.update { $0.replicationClusters = ["ap", "eu", "us"] }
      await expect([0: "a", 1: "b", 2: "c"], in: mesh)
      await eventually { try await mesh["eu"].broker.verification.schemas(in: mesh.namespace, after: nil).count == 261 }
      #expect(mesh.regions.allSatisfy { $0.broker.topics.loadedTopics.isEmpty })
      #expect(try await post("d", in: mesh["eu"]) == 3)
    }
  }

  @Test func aDeniedRegionGetsNoSchemas() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false, namespace: { $0.residencyDeny = ["ap"] }) { mesh in
      let version = try await post("a", in: mesh["us"])
      #expect(version == 0)
      await eventually {
        try await mesh["us"].broker.schemaExchange.send([topic], in: mesh.namespace, to: "ap", isNeeded: true)
          == .incomplete
      }
      #expect(try await history(mesh["eu"]) == [0: "a"])
      #expect(try await history(mesh["ap"]).isEmpty)
    }
  }

  @Test(arguments: [true, false])
  func aDeletionReachesEveryRegionAndFreesNoNumber(force: Bool) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await post("a", in: mesh["us"])
      try await mesh["eu"].broker.schemas.deleteSchema(of: topic, force: force)
      #expect(try await mesh["us"].broker.schemas.schemaVersions(of: topic).isEmpty)
      #expect(try await post("b", in: mesh["us"]) == 2)
      #expect(try await history(mesh["us"]) == [0: "a", 1: "-", 2: "b"])
      #expect(try await history(mesh["eu"]).keys.sorted() == (force ? [1, 2] : [0, 1, 2]))
    }
  }

  @Test func regionsThatDeleteATopicInTurnDoNotRestoreItsSchemas() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await post("a", in: mesh["us"])
      try await mesh["us"].broker.context.schemas.remove(topic)
      #expect(try await mesh["eu"].broker.schemaExchange.send(mesh.namespace, to: "us", isNeeded: false) == .sent)
      try await mesh["eu"].broker.context.schemas.remove(topic)
      #expect(try await post("b", in: mesh["eu"]) == 0)
      await expect([0: "b"], in: mesh)
    }
  }

  @Test func incompatibleHistoriesAreReportedUntilTheStrategyAllowsThem() async throws {
    try await GeoMesh.with(["us-eu"], relays: false, namespace: { $0.replicationClusters = [] }) { mesh in
      func verify() async throws -> VerifyReport {
        try await Verifier(sites: ["us": mesh["us"].broker.verification, "eu": mesh["eu"].broker.verification]).verify([
          topic
        ])
      }
      try await post("a", in: mesh["us"])
      try await mesh["eu"].broker.schemas.postSchema(SchemaDefinition(type: .string, data: []), to: topic)
      try await mesh.update { $0.replicationClusters = ["eu", "us"] }
      let report = try await verify()
      #expect(report.verdict == .different && report.schemas.map(\.kind) == [.conflicting, .conflicting])
      try await mesh.update { $0.schemaCompatibilityStrategy = .alwaysCompatible }
      #expect(try await verify().schemas.map(\.kind) == [.translated, .translated])
      try await mesh.restart("us")
      let alias = try #require(mesh["us"].broker.context.schemas.index.aliases(in: SchemaStore.prefix(topic))[0])
      #expect(try await mesh["eu"].broker.schemas.schema(of: topic, version: alias).schema.type == .avro)
    }
  }

  @Test func aProducerThatMayHaveMovedCannotUseAnAmbiguousNumber() async throws {
    try await GeoMesh.with(["us-eu"], relays: false, namespace: { $0.replicationClusters = [] }) { mesh in
      for region in mesh.regions { try await post(region.name, in: region) }
      try await mesh.update { $0.replicationClusters = ["eu", "us"] }
      await eventually { mesh["eu"].broker.context.schemas.index.hasAliases }
      for epoch: UInt64 in [0, 1] {
        let producer = TestProducer("p\(epoch)", to: topic, in: mesh["eu"], epoch: epoch)
        try? await producer.send(1, within: .seconds(1)) { $0.schemaVersion = .init(bytes: SchemaRecord.bytes(of: 0)) }
        #expect(producer.acknowledged == 1 - epoch)
      }
    }
  }

  @Test func invalidOffersChangeNothing() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await post("a", in: mesh["us"])
      var message = LinkSchemas()
      message.namespace = "\(mesh.namespace)"
      message.topics = [("\(topic)", Int64.max), ("\(topic)", -1), ("persistent://demo/other/t", 1)].map {
        name, version in
        let record = SchemaRecord(
          version: version, schema: .init(type: .string, data: []), timestampMs: 0, isDeleted: false)
        return .with { ($0.topic, $0.meanings, $0.records) = (name, [.init(record.meaning)], [.init(record)]) }
      }
      #expect(
        try await mesh["us"].replication.request(message, to: "eu").topics.map(\.hasRefusal) == [true, true, true])
      #expect(try await history(mesh["eu"]) == [0: "a"])
    }
  }
}
