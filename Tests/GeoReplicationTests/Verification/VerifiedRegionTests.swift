import Catalog
import EventLoops
import GeoReplication
import PulsarWire
import TestSupport
import Testing
import Verification

@testable import Broker

/// Verification of real brokers.
@Suite(.oneCore, .virtualTime) struct VerifiedRegionTests {
  private let topic: TopicName

  init() throws { topic = try GeoMesh.topic("verified") }

  private func verify(_ mesh: GeoMesh, excluding: Set<String> = []) async throws -> VerifyReport {
    var verifier = Verifier(
      sites: Dictionary(uniqueKeysWithValues: mesh.regions.map { ($0.name, $0.broker.verification) }))
    verifier.excluded = excluding
    return try await verifier.verify([topic])
  }

  @Test func regionListsSchemasAndMessagesInFlight() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false, delay: .milliseconds(100)) { mesh in
      func schema(_ name: String) -> ProtoSchema {
        var schema = ProtoSchema()
        (schema.name, schema.type) = ("schema", .json)
        let fields = #"[{"name":"\#(name)","type":["null","string"],"default":null}]"#
        schema.schemaData = .init(#"{"type":"record","name":"R","fields":\#(fields)}"#.utf8)
        return schema
      }
      try await TestProducer("a", to: topic, in: mesh["eu"]).send(1, schema: schema("a")) {
        $0.replicateTo = ["__local__"]
      }
      let producer = TestProducer("b", to: topic, in: mesh["us"])
      try await producer.send(20, schema: schema("b"))
      try await producer.send(5, schema: schema("b")) { $0.replicateTo = ["ap"] }
      let report = try await verify(mesh)
      #expect(report.verdict == .equal && report.outside.notReplicated == 1)
      #expect(report.origins.map(\.regions) == [["us": 25, "eu": 20, "ap": 25]])
      #expect(try await mesh["us"].stored(topic).last?.schemaVersion == mesh["eu"].stored(topic).last?.schemaVersion)
    }
  }

  @Test func aStalledLinkThenALostOriginThenARebuiltOne() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      let producer = TestProducer("app", to: topic, in: mesh["us"])
      try await producer.send(10)
      #expect(try await verify(mesh).verdict == .equal)
      try await mesh.cut("us", "eu")
      try await producer.send(40)
      #expect(try await verify(mesh).findings == ["eu stalled 40"])
      try await mesh.kill("us")
      #expect(try await verify(mesh, excluding: ["us"]).findings == ["eu missing 40"])
      try await mesh.rebuild("us")
      #expect(try await verify(mesh).findings == ["eu missing 40", "us missing 50"])
    }
  }

  @Test func oneWayReplicationAndDeniedRegionsOweNothing() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false, namespace: { $0.residencyDeny = ["ap"] }) { mesh in
      try await mesh["eu"].policies.updateNamespace(mesh.namespace) { $0.replicationClusters = ["eu"] }
      try await TestProducer("a", to: topic, in: mesh["us"]).send(10)
      try await TestProducer("b", to: topic, in: mesh["eu"]).send(3)
      let report = try await verify(mesh)
      #expect(report.verdict == .equal && report.comparedMessages == 10 && report.outside.notReplicated == 3)
      #expect(try await !mesh["ap"].broker.catalog.exists(topic), "verification creates no topic")
    }
  }

  @Test func aDeletedCopyIsExplainedByItsGap() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let producer = TestProducer("app", to: topic, in: mesh["us"])
      try await producer.send(10)
      await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
      try await mesh["eu"].broker.deleter.deleteTopic(topic, force: true)
      try await producer.send(2)
      let report = try await verify(mesh)
      #expect(report.verdict == .explained && report.findings == ["eu gap 10"] && report.comparedMessages == 2)
    }
  }

  @Test func regionsThatAreReachedThroughARelay() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      for name in mesh.names { try await TestProducer(name, to: topic, in: mesh[name]).send(10) }
      let report = try await verify(mesh)
      #expect(report.verdict == .equal && report.comparedMessages == 30)
      try await mesh.cut("ap", "eu")
      try await TestProducer("late", to: topic, in: mesh["us"]).send(4)
      #expect(try await verify(mesh).findings == ["eu stalled 4"])
    }
  }
}
