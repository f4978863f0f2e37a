import Catalog
import EventLoops
import Statistics
import TestSupport
import Testing

@testable import Broker
@testable import Topics

/// Deleting a topic in one region after the other.
@Suite(.oneCore, .virtualTime) struct LocalDeletionTests {
  @Test(arguments: [0, 3], [false, true]) func anIdleStreamDoesNotBringItBack(messages: Int, relays: Bool) async throws
  {
    try await GeoMesh.with(GeoMesh.triangle, relays: relays) { mesh in
      let copy = try SubscriptionCopy(mesh["us"])
      try await copy.subscribe(at: .earliest)
      for name in mesh.names { try await TestProducer(name, to: copy.name, in: mesh[name]).send(messages) }
      try await pause(for: .seconds(5))
      for name in ["us", "eu", "ap"] {
        try await mesh[name].broker.deleter.deleteTopic(copy.name, force: true)
        try await pause(for: .seconds(15))
        guard name == "us" else { continue }
        #expect(await mesh.link(from: "eu", to: "us")?.gaps == min(messages, 1))
        try await mesh["eu"].broker.operations.unloadTopic(copy.name)
        _ = try await mesh["eu"].broker.topics.existingTopic(copy.name)
        try await pause(for: .seconds(5))
      }
      for region in mesh.regions { #expect(try await !region.broker.catalog.exists(copy.name), "\(region.name)") }
    }
  }

  @Test func aSubscriptionReportsADeletedCopyUntilItIsCreatedAgain() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let copy = try SubscriptionCopy(mesh["us"])
      try await copy.subscribe(at: .earliest)
      func stats() async throws -> SubscriptionCopyStats? {
        try await mesh["us"].broker.topics.existingTopic(copy.name).perform {
          $0.subscriptionSync.copies(in: "eu").first
        }
      }
      await eventually { try await stats()?.staleSeconds == 0 }
      try await mesh["eu"].broker.deleter.deleteTopic(copy.name, force: true)
      try await mesh["us"].broker.operations.unloadTopic(copy.name)
      await eventually { try await stats()?.problem?.hasPrefix("eu no longer has the topic") == true }
      try await pause(for: .seconds(30))
      #expect(try await stats()?.staleSeconds == 0)
      // An unloaded topic would count as copied, and a failover would not create it.
      let topic = try await mesh["us"].broker.topics.existingTopic(copy.name)
      #expect(await !topic.perform { $0.subscriptionSync.isQuiet(except: []) })
      try await TestProducer("app", to: copy.name, in: mesh["us"]).send(1)
      await eventually { try await stats().map { $0.problem == nil && $0.staleSeconds == 0 } == true }
    }
  }

  @Test func aCopyThatIsCreatedAgainLearnsOfItsGap() async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let topic = try GeoMesh.topic("t")
      try await TestProducer("app", to: topic, in: mesh["us"]).send(3)
      try await pause(for: .seconds(2))
      try await mesh["eu"].broker.deleter.deleteTopic(topic, force: true)
      await eventually { await mesh.link(from: "us", to: "eu")?.gaps == 1 }
      try await mesh["eu"].broker.creator.createTopic(topic)
      await eventually { try await mesh["eu"].broker.topics.existingTopic(topic).perform { !$0.inboundGaps.isEmpty } }
    }
  }
}
