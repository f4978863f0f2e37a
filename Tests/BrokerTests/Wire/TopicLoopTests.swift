import Catalog
import Testing
import TestSupport
import Topics

@testable import Broker

@Suite(.oneCore) struct TopicLoopTests {
  @Test func partitionsAreSpreadOverTheLoops() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("parts")
      try await region.broker.creator.createPartitionedTopic(name, partitions: 6)
      var counts: [ObjectIdentifier: Int] = [:]
      for index in 0..<6 {
        let topic = try await region.broker.topics.existingTopic(name.partition(index))
        counts[ObjectIdentifier(topic.eventLoop), default: 0] += 1
      }
      #expect(Array(counts.values) == [3, 3])
    }
  }
}
