import EventLoops
import Failover
import Schemas
import TestSupport
import Testing
import Topics

@testable import Broker
@testable import Catalog

@Suite(.oneCore, .virtualTime) struct StandbyTests {
  private let topic: TopicName

  init() throws { topic = try GeoMesh.topic("t") }

  private func activate(_ name: String, _ mesh: GeoMesh) async throws {
    var (sites, options) = ([String: any FailoverSite](), FailoverCoordinator.Options())
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[name].port)"))
    _ = try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: name, options)
  }

  @Test func aStandbyAsksThroughRelaysAndAloneAnswersOnlyWhatCannotChange() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      let (queries, plain) = (mesh["us"].broker.queries, try GeoMesh.topic("plain"))
      try await mesh["us"].broker.creator.createTopic(plain)
      try await activate("eu", mesh)
      try await mesh["eu"].broker.creator.createPartitionedTopic(topic, partitions: 2)
      try await mesh["eu"].broker.schemas.postSchema(SchemaDefinition(type: .string, data: []), to: topic)
      #expect(try await queries.partitions(of: topic, allowAutoCreation: false) == 2)
      #expect(try await queries.schema(of: topic, version: nil)?.version == 0)
      #expect(try await queries.topics(of: mesh.namespace, mode: .all)?.contains("\(topic.partition(1))") == true)
      let missing = await #expect(throws: BrokerError.self) {
        try await queries.partitions(of: GeoMesh.topic("none"), allowAutoCreation: false)
      }
      #expect(missing?.kind == .topicNotFound)

      try await mesh.cut("ap", "eu")
      #expect(try await queries.partitions(of: plain, allowAutoCreation: true) == 0)
      #expect(try await queries.schema(of: topic, version: 0)?.schema.type == .string)
      let count = await #expect(throws: BrokerError.self) {
        try await queries.partitions(of: topic, allowAutoCreation: true)
      }
      let latest = await #expect(throws: BrokerError.self) { try await queries.schema(of: topic, version: nil) }
      let list = await #expect(throws: BrokerError.self) { try await queries.topics(of: mesh.namespace, mode: .all) }
      #expect([count, latest, list].allSatisfy { $0?.kind == .notReady })
    }
  }

  @Test func aCutOffStandbyAnswersAVersionFromBeforeReplicationOnceItIsShared() async throws {
    try await GeoMesh.with(["us-eu"], relays: false, namespace: { $0.replicationClusters = [] }) { mesh in
      let (schema, registry) = (SchemaDefinition(type: .string, data: []), mesh["us"].broker.context.schemas)
      let own = try await mesh["us"].broker.schemas.postSchema(schema, to: topic)
      #expect(try await registry.isAgreed(own, of: topic, with: "eu") == false)
      try await mesh.update { $0.replicationClusters = ["eu", "us"] }
      await eventually { try await registry.isAgreed(own, of: topic, with: "eu") }
      try await activate("eu", mesh)
      try await mesh.cut("us", "eu")
      #expect(try await mesh["us"].broker.queries.schema(of: topic, version: 0)?.schema.type == .string)
    }
  }

  @Test func aSeparatedStandbyServesItsClientsAndRejoinsAsAStandby() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      func active() -> [String?] { mesh.regions.map { $0.broker.resolver.home(of: mesh.namespace).region } }
      try await activate("eu", mesh)
      for region in mesh.regions {
        try await region.policies.setReplicationClusters(mesh.namespace, region.name == "ap" ? ["ap"] : ["eu", "us"])
      }
      try await TestProducer("p", to: topic, in: mesh["ap"]).send(1)
      #expect(active() == [nil, "eu", "eu"])
      try await mesh.update { $0.replicationClusters = ["ap", "eu", "us"] }
      await eventually { mesh.regions.allSatisfy { $0.broker.resolver.homeEpoch(of: mesh.namespace) == 3 } }
      #expect(active() == ["eu", "eu", "eu"])
    }
  }

  @Test(arguments: [true, false])
  func newPartitionsInheritTheSettingsOfSubscriptions(isReplicated: Bool) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let us = mesh["us"].broker
      try await us.creator.createPartitionedTopic(topic, partitions: 1)
      try await us.subscriptions.createSubscription("s", on: topic, properties: ["team": "billing"])
      try await us.subscriptions.setReplicated(isReplicated, subscription: "s", on: topic.partition(0))
      try await mesh.update { $0.replicateSubscriptions = !isReplicated }
      try await us.creator.updatePartitions(topic, to: 2)
      await eventually { try await mesh["eu"].broker.creator.partitions(of: topic) == 2 }
      try await mesh["eu"].broker.creator.updatePartitions(topic, to: 3)
      let expected = [SubscriptionSettings(name: "s", isReplicated: isReplicated, properties: ["team": "billing"])]
      await eventually { try await us.subscriptions.settings(on: topic.partition(2)) == expected }
      try await mesh.restart("us")
      for partition in (0..<3).map(topic.partition) {
        #expect(try await mesh["us"].broker.subscriptions.settings(on: partition) == expected)
        await eventually {
          try await mesh["eu"].broker.subscriptions.settings(on: partition) == (isReplicated ? expected : [])
        }
      }
    }
  }
}
