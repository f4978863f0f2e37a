import EventLoops
import PulsarWire
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import Election
@testable import Topics

/// What a client sees on the wire. An answer that comes too early fails the next read, which expects another frame.
@Suite(.oneCore, .virtualTime) struct QuorumSessionTests {
  @Test func duplicatesAndErrorsWaitInOrderWithoutStallingTheConnection() async throws {
    try await Scene.with { scene in
      try await scene.send(Array(0..<8), held: 8)
      try await scene.send([7], held: 9)
      try await scene.client.send(SendCommand(producerID: 1, sequenceID: 8), try WireClient.entry("m", corrupt: true))
      try await scene.requireSilence()
      try await scene.replicate()
      #expect(try await scene.client.receiptsAmongMessages(9) == [0, 1, 2, 3, 4, 5, 6, 7, 7])
      #expect(try await scene.client.receive(.sendError).sendError.sequenceID == 8)
    }
  }

  @Test(arguments: [false, true])
  func theLastSequenceIDIsReportedOnlyWhenItIsSafe(reloads: Bool) async throws {
    try await Scene.with { scene in
      try await scene.send([0, 1], held: 2)
      if reloads {
        try await scene.region.broker.operations.unloadTopic(try TopicName(Scene.topic))
      } else {
        try await scene.closeProducer()
      }
      _ = try await scene.client.receive(reloads ? .closeProducer : .success)
      try await scene.client.sendProducer(Scene.topic, name: "p")
      #expect(try await scene.client.receive(.error).error.error == .persistenceError)
      #expect(try await scene.stats()?.isInForce == true)
      try await scene.replicate()
      await eventually { try await scene.stats()?.heldSeconds == 0 }
      #expect(try await scene.client.producer(Scene.topic, name: "p").lastSequenceID == 1)
    }
  }

  @Test func aReceiptFollowsThePermit() async throws {
    try await Scene.with { scene in
      try await scene.grant(Permit(term: 3, awaited: ["us"], backers: []))
      try await scene.send([0], held: 1)
      try await scene.replicate(promised: 4)
      #expect(try await scene.stats()?.heldReceipts == 1)
      try await scene.grant(Permit(term: 6, awaited: ["us"], backers: []))
      #expect(try await scene.client.receipt().sequenceID == 0)
      try await scene.send([1], held: 1)
      try await scene.grant(Permit(term: 6, awaited: [], excluded: ["us"], backers: []))
      #expect(try await scene.client.receipt().sequenceID == 1)
    }
  }

  @Test func aClosingProducerGetsTheReceiptsThatArriveInTime() async throws {
    try await Scene.with { scene in
      try await scene.send([0], held: 1)
      try await scene.closeProducer()
      try await scene.requireSilence()
      try await scene.replicate()
      #expect(try await scene.client.receipt().sequenceID == 0)
      _ = try await scene.client.receive(.success)
    }
  }

  @Test func deletingTheTopicConfirmsNothing() async throws {
    try await Scene.with { scene in
      try await scene.send([0], held: 1)
      try await scene.loaded().delete()
      #expect(try await scene.client.nextCommand().type == .closeProducer)
    }
  }

  @Test func atTheLimitProducersAreClosedAndRefused() async throws {
    try await Scene.with { scene in
      try await scene.send(Array(0..<20), held: 20)
      try await scene.send([20], held: 20)
      _ = try await scene.client.receive(.closeProducer)
      try await scene.client.sendProducer(Scene.topic, name: "other")
      #expect(try await scene.client.receive(.error).error.error == .producerBlockedQuotaExceededError)
      #expect(try await scene.stats()?.refusesProducers == true)
      try await scene.replicate()
      #expect(try await scene.client.producer(Scene.topic, name: "p").lastSequenceID == 19)
    }
  }

  @Test func onlyRemovingThePolicyWeakensIt() async throws {
    try await Scene.with { scene in
      let policies = scene.region.policies
      try await scene.send([0], held: 1)
      await #expect(throws: PolicyError.self) { try await policies.setReplicationClusters(.publicDefault, ["eu"]) }
      try await policies.updateNamespace(.publicDefault) { $0.residencyDeny = ["us"] }
      await eventually { try await scene.stats()?.refusesProducers == true }
      try await scene.client.sendProducer(Scene.topic, id: 3)
      #expect(try await scene.client.receive(.error).error.message.contains("needs 2 regions"))
      try await policies.updateNamespace(.publicDefault) { $0.replicationQuorum = nil }
      #expect(try await scene.client.receipt().sequenceID == 0)
      try await scene.send([1], held: nil)
      #expect(try await scene.client.receipt().sequenceID == 1)
    }
  }
}

/// A topic with a quorum of two and the producer `p`. Nothing is replicated until the test says so.
private struct Scene {
  static let topic = "persistent://public/default/t"
  let region: TestRegion
  let client: WireClient

  static func with(_ body: (Scene) async throws -> Void) async throws {
    func configure(_ configuration: inout BrokerConfiguration) {
      configuration.maxHeldReceiptsPerTopic = 20
      configuration.maxPendingPublishRequestsPerConnection = 2
    }
    try await TestRegion.with(replicators: ManualReplicators(), configure) { region in
      try await region.policies.createCluster("us", ClusterData())
      try await region.policies.updateTenant("public", TenantInfo(allowedClusters: ["eu", "us"]))
      try await region.policies.updateNamespace(.publicDefault) {
        $0.replicationClusters = ["eu", "us"]
        $0.deduplicationEnabled = true
        $0.replicationQuorum = ReplicationQuorum(regions: 2)
      }
      let client = try await region.connect()
      try await client.producer(topic, name: "p")
      try await body(Scene(region: region, client: client))
      try await client.close()
    }
  }

  func loaded() throws -> Topic { try #require(region.broker.topics.loadedTopic(try TopicName(Self.topic))) }
  func stats() async throws -> ReplicationQuorumStats? { try await loaded().onLoop { $0.quorumStats } }

  func send(_ sequences: [UInt64], held: Int?) async throws {
    for id in sequences {
      try await client.send(SendCommand(producerID: 1, sequenceID: id), try WireClient.entry("m", sequence: id))
    }
    await eventually { try await stats()?.heldReceipts == held }
  }

  /// The connection serves a non-persistent topic, which has no quorum, and nothing else arrives before that.
  func requireSilence() async throws {
    try await client.producer("non-persistent://public/default/n", id: 2)
    try await client.send(SendCommand(producerID: 2, sequenceID: 0), try WireClient.entry("m"))
    #expect(try await client.receipt().producerID == 2)
  }

  func closeProducer() async throws {
    var close = ProtoCommandCloseProducer()
    close.producerID = 1
    close.requestID = 9
    try await client.send(ProtoBaseCommand(close))
  }

  func grant(_ permit: Permit) async throws {
    try await loaded().onLoop { topic in
      topic.lease.update(NamespaceLease.Terms(needsLease: true, permit: permit), until: .distantFuture)
      topic.leaseChanged()
    }
  }

  func replicate(promised: Term? = nil) async throws {
    try await loaded().onLoop { topic in
      let head = topic.log.lastConfirmed
      let replicator = topic.runningReplicators["us"] as? ManualReplicator
      replicator?.progress = ReplicatorProgress(region: "us", passed: head, watermark: head)
      replicator?.progress?.promised = promised
      topic.replicatorAdvanced()
    }
  }
}

private final class ManualReplicators: TopicReplicatorFactory {
  func makeReplicator(topic: Topic, remoteCluster: String, cursor: TopicCursor) -> any TopicReplicator {
    ManualReplicator()
  }
}

private final class ManualReplicator: TopicReplicator {
  var progress: ReplicatorProgress? = ReplicatorProgress(region: "us", passed: .earliest, watermark: nil)

  func start() {}
  func stop(completion: @escaping () -> Void) { completion() }
  func entriesAppended() {}
  func policyChanged() {}
  func stats() -> ReplicatorStats { ReplicatorStats() }
}
