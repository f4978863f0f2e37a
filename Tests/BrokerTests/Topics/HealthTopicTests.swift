import MetadataStore
import TestSupport
import Testing
import TopicLog

@testable import Broker

@Suite("Whether messages can be stored", .oneCore, .virtualTime)
struct HealthTopicTests {
  @Test("is found out by one that no client sees, and again after a failure")
  func check() async throws {
    try await TestRegion.with { region in
      region.metadata.refuse("/topics/healthcheck")
      await #expect(throws: TopicLogError.self) { try await region.broker.checkStorage() }
      region.metadata.refuse(nil)
      for _ in 0..<2 { try await region.broker.checkStorage() }
      #expect(region.broker.topics.loadedTopics.isEmpty)
      #expect(try await region.metadata.keys(prefix: "/topics/") == ["/topics/healthcheck"])
    }
  }

  @Test("names the metadata store if that refuses writes, before and after the log was opened")
  func refusedMetadata() async throws {
    try await TestRegion.with { region in
      region.metadata.refuse("/topics/healthcheck")
      #expect(await region.broker.failover.testStorage().contains("refused by a test"))
      region.metadata.refuse(nil)
      #expect(await region.broker.failover.testStorage() == "")
      region.metadata.refuse("/region/health")
      #expect(await region.broker.failover.testStorage().contains("refused by a test"))
      region.metadata.refuse(nil)
    }
  }
}
