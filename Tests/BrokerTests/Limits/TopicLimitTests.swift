import Catalog
import EventLoops
import MetadataStore
import TestSupport
import Testing
import Topics

@testable import Broker

// In real time, because the test store relays watches of topics outside the event loops.
@Suite(.oneCore) struct TopicLimitTests {
  @Test func anotherRegionCreatesTopicsOnlyUpToItsLimit() async throws {
    let configure: (inout BrokerConfiguration) -> Void = { $0.replicationMaxTopicsPerNamespace = 3 }
    try await TestRegion.with(configure) { region in
      let (creator, known, wide) = (region.broker.creator, try TopicName("known"), try TopicName("wide").partition(0))
      try await creator.createTopic(known)
      await #expect(throws: BrokerError.self) { try await creator.prepareForPeer(wide, atLeast: "3") }
      try await creator.prepareForPeer(wide, atLeast: "2")
      await eventually { region.broker.catalog.counter.recentCount(in: .publicDefault) == 3 }
      await #expect(throws: BrokerError.self) { try await creator.prepareForPeer(wide, atLeast: "3") }
      await #expect(throws: BrokerError.self) { try await creator.prepareForPeer(TopicName("new"), atLeast: nil) }
      for name in [known, wide] { try await creator.prepareForPeer(name, atLeast: nil) }
      try await creator.createTopic(TopicName("local"))
    }
  }

  @Test func theCountFollowsOtherBrokersAndTheLimitStaysExact() async throws {
    try await TestRegion.with { region in
      let (catalog, metadata) = (region.broker.catalog, region.broker.context.metadata)
      let prefix = TopicCatalog.topicKeyPrefix(of: .publicDefault)
      var policies = NamespacePolicies()
      policies.maxTopicsPerNamespace = 5000
      try await metadata.put(prefix + "a", [])
      try await catalog.requireRoom(in: .publicDefault, policies)
      await eventually { catalog.counter.recentCount(in: .publicDefault) == 1 }
      for name in ["b", "b", "c"] { try await metadata.put(prefix + name, []) }
      await eventually { catalog.counter.recentCount(in: .publicDefault) == 3 }
      try await metadata.delete(prefix + "a")
      await eventually { catalog.counter.recentCount(in: .publicDefault) == 2 }
      try await catalog.requireRoom(in: .publicDefault, policies, adding: 4998)
      await #expect(throws: BrokerError.self) {
        try await catalog.requireRoom(in: .publicDefault, policies, adding: 4999)
      }
      for name in ["b", "c"] { try await metadata.delete(prefix + name) }
    }
  }
}
