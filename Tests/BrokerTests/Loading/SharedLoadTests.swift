import Catalog
import EventLoops
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore, .virtualTime) struct SharedLoadTests {
  @Test func aProducerCreatesATopicThatAnotherLoadDoesNotFind() async throws {
    try await TestRegion.with { region in
      let (broker, name) = (region.broker, try TopicName("t"))
      async let lookup = try? broker.directory.get(name) {
        try await pause(for: .seconds(5))
        throw BrokerError(.topicNotFound, "not found")
      }
      await eventually { broker.directory.isPresent(name) }
      _ = try await broker.topics.topic(name, createIfMissing: true)
      let isFound = await lookup != nil
      #expect(!isFound && broker.directory.isLoaded(name))
    }
  }
}
