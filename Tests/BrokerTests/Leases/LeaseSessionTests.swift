import Election
import EventLoops
import MetadataStore
import PulsarWire
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import Topics

/// What a client sees on the wire. An answer that comes too early fails the next read, which expects another frame.
@Suite(.oneCore, .virtualTime) struct LeaseSessionTests {
  @Test(arguments: ["persistent", "non-persistent"])
  func receiptsAndMessagesWaitForTheLease(domain: String) async throws {
    try await Scene.with(domain) { scene in
      let reader = try await scene.region.connect()
      try await reader.subscribe(scene.topic, "s") { $0.durable = false }
      try await scene.requireSilence(on: reader)
      scene.setLease(until: .distantPast)
      try await scene.send([0, 1])
      try await scene.requireSilence(on: scene.client)
      // A duplicate, now that the first copy is stored.
      try await scene.send([1])
      try await scene.requireSilence(on: reader)
      try await scene.requireSilence(on: scene.client)
      scene.setLease(until: .distantFuture)
      #expect(try await scene.client.receiptsAmongMessages(3) == [0, 1, 1])
      #expect(try await reader.text() == "m0")
      #expect(try await reader.text() == "m1")
      try await reader.close()
    }
  }

  @Test(arguments: ["persistent", "non-persistent"])
  func clientsAreClosedWithoutAnswersIfItDoesNotReturn(domain: String) async throws {
    try await Scene.with(domain) { scene in
      try await scene.client.subscribe(scene.topic, "s")
      scene.setLease(until: .distantPast)
      try await scene.send([0])
      _ = try await scene.client.receive(.closeProducer)
      _ = try await scene.client.receive(.closeConsumer)
      try await scene.requireSilence(on: scene.client)
    }
  }

  @Test func aHolderThatReachesNoVoterTurnsClientsAway() async throws {
    try await Scene.with("persistent") { scene in
      let broker = scene.region.broker
      var home = NamespaceHome()
      (home.region, home.epoch) = ("eu", 1)
      home.address = BrokerAddress(
        serviceURL: "pulsar://eu:6650", serviceURLTLS: "", webServiceURL: "", webServiceURLTLS: "")
      try await scene.region.policies.updateNamespace(.publicDefault) { [home] in $0.home = home }
      #expect(broker.router.isActive(.publicDefault))
      let policy = ElectionPolicy(regions: ["eu", "us"], witness: "w")
      _ = try await broker.elector.command(
        .enable(Mandate(holder: "eu", policy: policy, home: home)), in: .publicDefault)
      #expect(!broker.router.isActive(.publicDefault))
      _ = try await scene.client.receive(.closeProducer)
      var lookup = ProtoCommandLookupTopic()
      (lookup.topic, lookup.requestID) = (scene.topic, 5)
      try await scene.client.send(ProtoBaseCommand(lookup))
      #expect(try await scene.client.nextCommand().lookupTopicResponse.error == .serviceNotReady)
      try await scene.client.sendProducer(scene.topic)
      #expect(try await scene.client.receive(.error).error.message.contains("has no lease"))
      try await scene.requireSilence(on: scene.client)
    }
  }

  @Test func theRequiredFeatureIsRemovedFromUnloadedTopicsToo() async throws {
    try await Scene.with("persistent") { scene in
      let (broker, name) = (scene.region.broker, try TopicName(scene.topic))
      func record() async throws -> MetadataRecord {
        try await scene.region.metadata.require("/topics/\(name.storagePath)")
      }
      try await broker.operations.unloadTopic(name)
      #expect(try await !TopicLog.needsLease(record()))
      scene.setLease(until: .distantFuture)
      try await broker.topics.open(name)
      try await broker.operations.unloadTopic(name)
      #expect(try await TopicLog.needsLease(record()))
      broker.leases.lease(of: .publicDefault).update(.init(), until: .distantPast)
      try await LeaseMarks(broker: broker).remove(in: .publicDefault)
      #expect(try await record().value.first != 0)
    }
  }
}

private struct Scene {
  let topic: String
  let region: TestRegion
  let client: WireClient

  static func with(_ domain: String, _ body: (Scene) async throws -> Void) async throws {
    try await TestRegion.with { region in
      try await region.policies.createNamespace(try NamespaceName("public/other"))
      try await region.policies.updateNamespace(.publicDefault) { $0.deduplicationEnabled = true }
      let scene = Scene(topic: "\(domain)://public/default/t", region: region, client: try await region.connect())
      try await scene.client.producer(scene.topic, name: "p")
      try await body(scene)
      try await scene.client.close()
    }
  }

  func setLease(until end: BootTime) {
    region.broker.leases.lease(of: .publicDefault).update(.init(needsLease: true), until: end)
  }

  /// Returns when the topic has the messages.
  func send(_ sequences: [UInt64]) async throws {
    for id in sequences {
      try await client.send(SendCommand(producerID: 1, sequenceID: id), try WireClient.entry("m\(id)", sequence: id))
    }
    let loaded = try #require(region.broker.directory.loaded(try TopicName(topic)))
    await eventually { try await loaded.stats(.init()).msgInCounter >= Set(sequences).count }
  }

  /// The connection serves another namespace, and nothing else arrives before that.
  func requireSilence(on client: WireClient) async throws {
    try await client.producer("non-persistent://public/other/n", id: 2)
    try await client.send(SendCommand(producerID: 2, sequenceID: 0), try WireClient.entry("m"))
    #expect(try await client.receipt().producerID == 2)
  }
}
