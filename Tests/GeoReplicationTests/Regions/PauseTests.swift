import EventLoops
import GeoReplication
import Statistics
import TestSupport
import Testing

@testable import Broker
@testable import Catalog
@testable import Failover
@testable import Topics

extension GeoRegion {
  @discardableResult
  fileprivate func hold(_ scope: ReplicationPause.Scope, force: Bool = false) async throws -> PauseOutcome {
    try await policies.pauseReplication(ReplicationPause(scope, sinceMs: 1, reason: "works"), force: force)
  }
}

@Suite(.oneCore, .virtualTime) struct PauseTests {
  private typealias Scope = ReplicationPause.Scope
  private let topic: TopicName
  private let toEU = Scope(to: "eu")

  init() throws { topic = try GeoMesh.topic("t") }

  /// The region gets this many messages, and no more for `seconds` of virtual time.
  private func expect(_ count: Int, in region: GeoRegion, seconds: Int = 0, at place: SourceLocation = #_sourceLocation)
    async throws
  {
    await eventually(sourceLocation: place) { try await region.stored(topic).count >= count }
    try await pause(for: .seconds(seconds))
    #expect(try await region.stored(topic).count == count, sourceLocation: place)
  }

  @Test func scopesOverlapIfAMessageIsInBoth() throws {
    let topics = try ["a/a/x", "a/a/y", "a/b/x"].map { try TopicName("persistent://\($0)") }
    let messages = topics.flatMap { [Scope(topic: $0, to: "eu"), Scope(topic: $0, to: "ap")] }
    let scopes = messages.flatMap {
      [
        $0, Scope(to: $0.to), Scope(topic: $0.topic), Scope(namespace: $0.namespace),
        Scope(namespace: $0.namespace, to: $0.to),
      ]
    }
    for a in scopes {
      for b in scopes { #expect(a.overlaps(b) == messages.contains { a.covers($0) && b.covers($0) }) }
    }
    #expect(try Scope(topic: TopicName("a/a/it's")).resumeCommand.hasSuffix(#" 'persistent://a/a/it'\''s'"#))
  }

  @Test func aPauseSurvivesARestartAndEndsWithTheLastResume() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let (us, eu) = (mesh["us"], mesh["eu"])
      let producer = TestProducer("app", to: topic, in: us)
      try await producer.send(3)
      try await expect(3, in: eu)
      try await us.hold(toEU)
      try await us.hold(Scope(topic: topic))
      try await producer.send(5)
      let link = try #require(await mesh.link(from: "us", to: "eu"))
      #expect(link.state == .behind && link.pausedTopics == 1 && link.pauses?.count == 2)
      try await mesh.restart("us")
      try await expect(3, in: eu, seconds: 40)
      #expect(await mesh.link(from: "us", to: "eu")?.behindMessages == 5)
      #expect(try await us.policies.resumeReplication(toEU).others.map(\.scope) == [Scope(topic: topic)])
      try await expect(3, in: eu, seconds: 3)
      try await us.policies.resumeReplication(Scope(topic: topic))
      try await pause(for: .milliseconds(200))
      #expect(try await eu.stored(topic).map(\.sequence) == Array(0..<8))
    }
  }

  @Test func aPausedTopicStillReceivesAndUnloadsAndKeepsItsPauseWhenRecreated() async throws {
    try await GeoMesh.with(
      ["us-eu"], relays: false,
      broker: { ($0.topicIdleUnloadTime, $0.retentionCheckInterval) = (.seconds(2), .seconds(1)) },
      body: { mesh in
        let (us, eu) = (mesh["us"], mesh["eu"])
        try await us.hold(Scope(topic: topic))
        try await TestProducer("eu", to: topic, in: eu).send(2)
        try await expect(2, in: us)
        await eventually { !us.broker.directory.isPresent(topic) }
        try await TestProducer("us", to: topic, in: us).send(3)
        try await expect(2, in: eu, seconds: 15)
        #expect(await mesh.link(from: "us", to: "eu")?.behindMessages == 3)
        try await us.broker.deleter.deleteTopic(topic, force: true)
        try await TestProducer("new", to: topic, in: us).send(1)
        try await expect(2, in: eu, seconds: 5)
        try await us.policies.resumeReplication(Scope(topic: topic))
        try await expect(3, in: eu)
      })
  }

  @Test(arguments: [
    (GeoMesh.triangle, "us", "eu"), (GeoMesh.chain, "us", "eu"), (GeoMesh.hub, "ap", "eu"), (GeoMesh.hub, "us", "ap"),
  ])
  func relaysRespectAPause(links: [String], source: String, to: String) async throws {
    try await GeoMesh.with(links) { mesh in
      let producer = TestProducer("app", to: topic, in: mesh["us"])
      try await producer.send(2)
      try await expect(2, in: mesh["eu"])
      try await mesh[source].hold(Scope(to: to))
      try await producer.send(4)
      try await expect(to == "ap" ? 2 : 6, in: mesh["ap"], seconds: 4)
      try await mesh.restart("ap")
      try await expect(2, in: mesh["eu"], seconds: 15)
      let link = try #require(await mesh.link(from: "us", to: "eu"))
      #expect(link.state == (source == "us" ? .behind : .blocked) && link.behindMessages == 4)
      #expect(link.reason.contains("paused"))
      try await mesh[source].policies.resumeReplication(Scope(to: to))
      try await pause(for: .seconds(3))
      #expect(try await mesh["eu"].stored(topic).map(\.sequence) == Array(0..<6))
    }
  }

  @Test func aRefillWaitsForItsSourceButOverridesThePauseOfALostOrigin() async throws {
    try await GeoMesh.with(GeoMesh.triangle) { mesh in
      for name in ["us", "ap"] { try await mesh[name].hold(toEU) }
      try await TestProducer("app", to: topic, in: mesh["us"]).send(4)
      try await expect(4, in: mesh["ap"])
      try await mesh.kill("us")
      var coordinator = RefillCoordinator(
        mesh.namespace, target: "eu", sites: ["ap": mesh["ap"].broker.refill, "eu": mesh["eu"].broker.refill])
      coordinator.stallTimeout = .seconds(10)
      let order = RefillOrder(id: 1, region: "eu", sources: ["ap"], lostRegions: ["us"], topic: nil)
      let error = await #expect(throws: (any Error).self) {
        try await coordinator.run(coordinator.plan(order, RefillPlan.Options()))
      }
      #expect(String(describing: error).contains("paused in ap"))
      try await expect(0, in: mesh["eu"])
      try await mesh["ap"].policies.resumeReplication(toEU)
      try await expect(4, in: mesh["eu"])
    }
  }

  @Test func skippingAndTheBacklogLimitWorkDuringAPause() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let us = mesh["us"]
      let producer = TestProducer("app", to: topic, in: us)
      try await mesh.update { $0.replicationBacklogLimit = .init(maxBytes: 1 << 20, action: .drop) }
      try await producer.send(1)
      try await expect(1, in: mesh["eu"])
      #expect(try await us.hold(toEU).warnings.count == 1)
      try await producer.send(5)
      try await us.broker.topics.existingTopic(topic).skipReplication(2, to: "eu")
      await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 3 }
      try await producer.send(20, padding: 100_000)
      try await expect(1, in: mesh["eu"], seconds: 10)
      let left = try #require(await mesh.link(from: "us", to: "eu")?.behindMessages)
      try #require((1...10).contains(left))
      try await us.policies.resumeReplication(toEU)
      try await expect(1 + Int(left), in: mesh["eu"], seconds: 1)
    }
  }

  @Test func quorumsAndPlannedFailoversAreProtected() async throws {
    try await GeoMesh.with(GeoMesh.triangle, relays: false) { mesh in
      try await mesh.update { $0.replicationQuorum = ReplicationQuorum(regions: 2) }
      let us = mesh["us"]
      try await us.hold(Scope(topic: topic, to: "eu"))
      try await TestProducer("app", to: topic, in: us).send(1)
      var survey = FailoverSurvey()
      for region in mesh.regions {
        survey.states[region.name] = try await RegionFailover(broker: region.broker).state(of: mesh.namespace)
      }
      #expect(throws: FailoverError.self) { try survey.check(to: "eu", isForced: false) }
      try survey.check(to: "eu", isForced: true)
      try survey.check(to: "ap", isForced: false)
      await #expect(throws: PolicyError.self) { try await us.hold(Scope(to: "ap")) }
      #expect(try await us.hold(Scope(to: "ap"), force: true).warnings.count == 1)
      try await us.policies.deleteNamespace(mesh.namespace)
      #expect(try await us.policies.resumeReplication(Scope(topic: topic, to: "eu")).changed)
      #expect(us.policies.cachedPauses.pauses.map(\.scope) == [Scope(to: "ap")])
    }
  }
}
