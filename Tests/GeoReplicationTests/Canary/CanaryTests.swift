import EventLoops
import Statistics
import TestSupport
import Testing

@testable import Broker
@testable import Catalog
@testable import GeoReplication

extension GeoMesh {
  fileprivate func canary(_ from: String = "us", _ to: String = "eu", after seconds: Int = 0) async throws
    -> CanaryStatus?
  {
    try await pause(for: .seconds(seconds))
    return await link(from: from, to: to)?.canary
  }

  fileprivate func expectDelivery(after seconds: Int, at place: SourceLocation = #_sourceLocation) async throws {
    let status = try #require(try await canary(after: seconds), sourceLocation: place)
    #expect(status.problem == nil && status.ageSeconds ?? 99 < 7, "\(status)", sourceLocation: place)
  }

  fileprivate func canaryTopics(in region: String) async throws -> [TopicName] {
    try await self[region].broker.catalog.storedTopics(in: CanaryName.namespace)
  }
}

@Suite(.oneCore, .virtualTime) struct CanaryTests {
  @Test func anAttemptThatHangsFailsUntilTheNextDelivery() {
    var state = CanaryState()
    let deadline = state.begin(now: .now())
    state.waiting("storage")
    #expect(state.status(now: deadline - .seconds(1)).isUnknown)
    #expect(state.status(now: deadline).problem == "storage")
    state.failed("refused", now: deadline + .seconds(2))
    _ = state.begin(now: deadline + .seconds(3))
    let failing = state.status(now: deadline + .seconds(4))
    #expect(failing.isFailing && failing.failingSeconds == 4 && failing.problem == "refused")
    state.delivered(sentAt: deadline + .seconds(3), now: deadline + .seconds(5))
    let good = state.status(now: deadline + .seconds(6))
    #expect(!good.isFailing && good.latencyMs == 2000 && good.ageSeconds == 1)
    #expect(CanaryStatus.uniting([CanaryStatus(), good]) == good && CanaryStatus.uniting([good, failing]) == failing)
  }

  @Test func onlyWellFormedNamesAreCanaries() throws {
    var random = Chance()
    let parts = ["us", "a:b", "7", "", "é", "7-partition-0"]
    for _ in 0..<2000 {
      let picks = (0..<Int.random(in: 2...4, using: &random)).map { _ in Int.random(in: 0..<6, using: &random) }
      let topic = try TopicName("\(CanaryName.namespace)/" + picks.map { parts[$0] }.joined(separator: "@"))
      let isValid = picks.count == 3 && picks[2] == 2 && !picks.contains(3) && !picks.contains(4)
      #expect(
        try CanaryName(topic) == (isValid ? CanaryName(from: parts[picks[0]], to: parts[picks[1]], generation: 7) : nil)
      )
    }
  }

  @Test func itIsTimedInvisibleAndLeavesNothing() async throws {
    try await GeoMesh.with(["us-eu"], relays: false, delay: .milliseconds(40)) { mesh in
      #expect(try await mesh.canary(after: 2) == nil)
      try await mesh["us"].policies.setCanary(true, to: nil)
      try await mesh.expectDelivery(after: 3)
      let link = try #require(await mesh.link(from: "us", to: "eu"))
      #expect((80..<150).contains(link.canary?.latencyMs ?? 0) && link.topics == 0 && link.state == .ok)
      let topics = try await mesh.canaryTopics(in: "us")
      try await mesh.expectDelivery(after: 130)
      #expect(try await mesh.canaryTopics(in: "eu") == topics && topics.count == 1)
      #expect(mesh.regions.allSatisfy { $0.broker.topics.loadedTopics.isEmpty })
      try await mesh["us"].policies.setCanary(false, to: "eu")
      #expect(try await mesh.canary(after: 70) == nil)
      for region in mesh.names { #expect(try await mesh.canaryTopics(in: region) == []) }
    }
  }

  @Test func itRecoversFromOutagesRestartsAndARebuild() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await mesh["us"].policies.setCanary(true, to: "eu")
      try await mesh.expectDelivery(after: 4)
      try await mesh.cut("us", "eu")
      #expect(try await mesh.canary(after: 22)?.problem == "the link is down")
      #expect(try await mesh.canaryTopics(in: "us") == [])
      try await mesh.heal("us", "eu")
      try await mesh.expectDelivery(after: 12)
      for region in mesh.names {
        try await mesh.restart(region)
        try await mesh.expectDelivery(after: 12)
      }
      try await mesh.rebuild("eu")
      try await mesh.expectDelivery(after: 12)
      for region in mesh.names { #expect(try await mesh.canaryTopics(in: region).count == 1) }
    }
  }

  @Test(arguments: ["us", "eu"]) func itFailsWithoutBookiesWhileTheLinkIsUp(region: String) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      try await mesh["us"].policies.setCanary(true, to: "eu")
      try await mesh.expectDelivery(after: 4)
      try await mesh[region].stopBookies()
      for seconds in [21, 100] {
        let status = try #require(try await mesh.canary(after: seconds))
        #expect(status.isFailing && status.problem?.contains(region) == true, "\(status)")
      }
      #expect(await mesh.link(from: "us", to: "eu")?.state == .ok)
      for region in mesh.names { #expect(try await mesh.canaryTopics(in: region).count <= 1) }
    }
  }

  @Test func theDestinationDeletesATopicThatGrowsTooLarge() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let broker = mesh["eu"].broker
      let topic = try await broker.canaryTopics.open(CanaryName(from: "us", to: "eu", generation: 1))
      var batch = PublishBatch(producerName: "large", address: "", schema: .init(type: .none, data: []))
      batch.messages = [.init(payload: Array(repeating: 0, count: 1_500_000))]
      for remaining in [1, 0] {
        _ = try await broker.publisher.publish(batch, on: .persistent(topic))
        try await pause(for: .seconds(1))
        #expect(try await mesh.canaryTopics(in: "eu").count == remaining)
      }
    }
  }

  @Test func relayedAndPausedLinksAreSkipped() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      let policies = mesh["us"].policies
      try await policies.setCanary(true, to: nil)
      #expect(try await mesh.canary("us", "ap", after: 4)?.latencyMs != nil)
      #expect(try await mesh.canary()?.problem?.contains("through relays") == true)
      _ = try await policies.pauseReplication(ReplicationPause(.init(to: "ap"), sinceMs: 1, reason: nil), force: true)
      #expect(try await mesh.canary("us", "ap", after: 25)?.isSkipped == true)
    }
  }
}
