@testable import Topics
@testable import Catalog
import GeoReplication
import TestSupport
import Testing

@testable import Broker

/// A replicated topic that nobody uses in any region.
@Suite(.oneCore, .virtualTime) struct UnusedTopicTests {
  @Test(arguments: [false, true])
  func itEndsWhereNothingKeepsItAndComesBackWithWhatIsNew(isKeptInUS: Bool) async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("unused")
      let producer = TestProducer("app", to: topic, in: pair.us)
      try await producer.send(10)
      await eventually { try await pair.eu.stored(topic).count == 10 }
      func setInactivity(seconds: Int) async throws {
        for region in [pair.us, pair.eu] {
          try await region.policies.updateNamespace(topic.namespace) {
            $0.retentionPolicies = nil
            $0.inactiveTopicPolicies = InactiveTopicPolicies(
              inactiveTopicDeleteMode: "delete_when_no_subscriptions",
              maxInactiveDurationSeconds: seconds,
              deleteWhileInactive: region === pair.eu || !isKeptInUS)
          }
        }
      }
      try await setInactivity(seconds: 1)
      await eventually { try await !pair.eu.broker.catalog.exists(topic) }
      await eventually { try await pair.us.broker.catalog.exists(topic) == isKeptInUS }
      try await setInactivity(seconds: 60)
      try await producer.send(5)
      await eventually { try await pair.eu.stored(topic).map(\.sequence) == Array(10..<15) }
      await eventually { await pair.link(from: pair.us)?.behindMessages == 0 }
      #expect(await pair.link(from: pair.us)?.gaps == 0)
    }
  }

  @Test func itEndsWithSubscriptionsThatHaveEverything() async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("caught-up")
      try await pair.eu.broker.subscriptions.createSubscription("s", on: topic, at: .earliest)
      try await TestProducer("app", to: topic, in: pair.us).send(10)
      await eventually { try await pair.eu.stored(topic).count == 10 }
      try await pair.eu.broker.subscriptions.skipAll(of: "s", on: topic)
      for region in [pair.us, pair.eu] {
        try await region.policies.updateNamespace(topic.namespace) {
          $0.retentionPolicies = nil
          $0.inactiveTopicPolicies = InactiveTopicPolicies(
            inactiveTopicDeleteMode: "delete_when_subscriptions_caught_up", maxInactiveDurationSeconds: 1,
            deleteWhileInactive: true)
        }
      }
      await eventually { try await !pair.eu.broker.catalog.exists(topic) }
      await eventually { try await !pair.us.broker.catalog.exists(topic) }
    }
  }

  @Test(arguments: [false, true])
  func itEndsThoughItWasForgottenThatNothingMoreComes(byUnloading: Bool) async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("broken")
      func deletesCaughtUp(in region: GeoRegion) async throws {
        try await region.policies.updateNamespace(topic.namespace) {
          $0.retentionPolicies = nil
          $0.inactiveTopicPolicies = InactiveTopicPolicies(
            inactiveTopicDeleteMode: "delete_when_subscriptions_caught_up", maxInactiveDurationSeconds: 1,
            deleteWhileInactive: region === pair.eu)
        }
      }
      try await pair.eu.broker.subscriptions.createSubscription("s", on: topic, at: .earliest)
      try await TestProducer("app", to: topic, in: pair.us).send(10)
      await eventually { try await pair.eu.stored(topic).count == 10 }
      try await pair.eu.broker.subscriptions.skipAll(of: "s", on: topic)
      try await deletesCaughtUp(in: pair.us)
      let here = try await pair.us.broker.topics.existingTopic(topic)
      await eventually { try await here.onLoop { $0.runningReplicators["eu"]?.isResting == true } }
      if byUnloading {
        try await pair.eu.broker.operations.unloadTopic(topic)
      } else {
        for relay in [pair.toEU, pair.toUS] { try await relay.reset() }
      }
      try await deletesCaughtUp(in: pair.eu)
      await eventually { try await !pair.eu.broker.catalog.exists(topic) }
      // When the link breaks again, the topic is not made anew there.
      try await pair.toEU.reset()
      await eventually { try await here.onLoop { $0.runningReplicators["eu"]?.isResting == true } }
      #expect(try await !pair.eu.broker.catalog.exists(topic))
    }
  }
}
