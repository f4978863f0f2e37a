@testable import Topics
@testable import Statistics
@testable import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Broker

/// Replicators that send nothing, and rest when they may.
private final class RestingReplicators: TopicReplicatorFactory {
  let mayRest = NIOLockedValueBox(false)

  func makeReplicator(topic: Topic, remoteCluster: String, cursor: TopicCursor) -> any TopicReplicator {
    Replicator(owner: self)
  }

  final class Replicator: TopicReplicator {
    let owner: RestingReplicators
    private(set) var isResting = false
    init(owner: RestingReplicators) { self.owner = owner }
    func start() {}
    func rest() { isResting = owner.mayRest.withLockedValue { $0 } }
    func wake() { isResting = false }
    func stop(completion: @escaping () -> Void) { completion() }
    func entriesAppended() {}
    func policyChanged() {}
    func stats() -> ReplicatorStats { ReplicatorStats() }
  }
}

@Suite(.oneCore, .virtualTime) struct ReplicatedTopicEndTests {
  @Test func aReplicatedTopicEndsWhenNoRegionNeedsIt() async throws {
    let replicators = RestingReplicators()
    try await TestRegion.with(replicators: replicators) { region in
      let (broker, name) = (region.broker, try TopicName("t"))
      let client = try await region.connect()
      try await client.producer(name.description)
      let topic = try #require(broker.topics.loadedTopic(name))
      var policies = try await topic.onLoop { $0.policies }
      policies.plan.remoteClusters = ["us"]
      policies.inactiveSeconds = 1
      await topic.apply(policies)
      try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("m"))
      _ = try await client.receipt()
      #expect(await refusal { try await broker.deleter.deleteTopic(name, force: false) } == .preconditionFailed)
      try await client.close()
      await eventually { try await topic.onLoop { $0.producers.isEmpty } }

      // Nobody knows whether it is in use there; and when that is known, a message is still to be sent.
      #expect(await refusal { try await broker.deleter.deleteTopic(name, force: false) } == .replicated)
      replicators.mayRest.withLockedValue { $0 = true }
      #expect(await refusal { try await broker.deleter.deleteTopic(name, force: false) } == .replicated)
      try await topic.onLoop { topic in
        #expect(!topic.usage.isForsaken(nowMs: .max / 2))
        topic.log.cursors["pulsar.repl.us"]?.acknowledgeCumulative(topic.log.lastConfirmed)
      }
      await eventually { try await !broker.catalog.exists(name) }
    }
  }

  @Test func subscriptionsStayWhileAnotherRegionMayOweThemMessages() async throws {
    let replicators = RestingReplicators()
    replicators.mayRest.withLockedValue { $0 = true }
    try await TestRegion.with(links: true, replicators: replicators) { region in
      let name = try TopicName("t")
      try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest)
      let topic = try #require(region.broker.topics.loadedTopic(name))
      var policies = try await topic.onLoop { $0.policies }
      policies.plan.remoteClusters = ["us"]
      policies.deletesCaughtUp = true
      // The topic itself deletes nothing during the test.
      policies.inactiveSeconds = 3600
      await topic.apply(policies)
      func isForsaken() async throws -> Bool {
        try await topic.onLoop { topic in
          topic.runningReplicators["us"]?.rest()
          #expect(topic.usage.useElsewhere == nil)
          // An operator's deletion without force follows the same rule.
          #expect(((try? topic.usage.requireDeletable()) != nil) == topic.usage.isForsaken(nowMs: .max / 2))
          return topic.usage.isForsaken(nowMs: .max / 2)
        }
      }
      #expect(try await !isForsaken(), "us was not heard of")
      for (epoch, isComplete) in [(1, false), (2, true)] as [(UInt64, Bool)] {
        let client = try await region.link(as: "us") {
          $0.meridian.region = "us"
          $0.meridian.incarnation = 5
        }
        try await client.producer(name.description, name: "pulsar.repl.us-->eu") {
          $0.meridianStream.region = "us"
          $0.meridianStream.incarnation = 5
          $0.meridianStream.epoch = epoch
        }
        var close = ProtoCommandCloseProducer()
        close.producerID = 1
        close.requestID = 7
        close.meridianIsComplete = isComplete
        try await client.send(ProtoBaseCommand(close))
        _ = try await client.receive(.success)
        #expect(try await isForsaken() == isComplete)
        try await client.close()
        // What comes there from now on cannot be told.
        await eventually { try await !isForsaken() }
      }
    }
  }

  private func refusal(_ body: () async throws -> Void) async -> BrokerError.Kind? {
    do {
      try await body()
      return nil
    } catch {
      return (error as? BrokerError)?.kind
    }
  }
}
