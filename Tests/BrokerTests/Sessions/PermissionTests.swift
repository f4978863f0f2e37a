import Topics
import TestSupport
@testable import Catalog
import Access
import EventLoops
import PulsarWire
import Testing

@testable import Broker

@Suite(.oneCore) struct PermissionTests {
  private func guarded(_ configuration: inout BrokerConfiguration) {
    var access = AccessConfiguration()
    (access.authenticates, access.authorizes, access.providers, access.anonymousRole) = (true, true, ["tls"], "guest")
    #expect(throws: Never.self) { try configuration.doorkeeper.use(Authenticator(access)) }
  }

  @Test(arguments: [[], ["produce"], ["consume"]]) func eachCommandNeedsItsGrant(granted: [String]) async throws {
    try await TestRegion.with {
      guarded(&$0)
    } _: { region in
      var auth = AuthPolicies()
      auth.namespaceAuth["guest"] = granted
      try await region.broker.policies.updateNamespace(.publicDefault) { $0.authPolicies = auth }
      let producer = ProtoCommandProducer.with { ($0.topic, $0.producerID, $0.requestID) = ("t", 1, 1) }
      var subscribing = producer
      subscribing.initialSubscriptionName = "s"
      let schema = ProtoSchema.with { ($0.name, $0.type, $0.schemaData) = ("s", .string, .init()) }
      let commands: [(ProtoBaseCommand, isAllowed: Bool)] = [
        (.init(ProtoCommandLookupTopic.with { ($0.topic, $0.requestID) = ("t", 1) }), granted != []),
        (.init(ProtoCommandPartitionedTopicMetadata.with { ($0.topic, $0.requestID) = ("t", 1) }), granted != []),
        (
          .init(ProtoCommandGetTopicsOfNamespace.with { ($0.namespace, $0.requestID) = ("public/default", 1) }),
          granted != []
        ),
        (.watch(".*"), granted != []),
        (
          .init(
            ProtoCommandPartitionedTopicMetadata.with {
              ($0.topic, $0.requestID) = ("persistent://pulsar/system/transaction_coordinator_assign", 1)
            }), true
        ),
        (.init(ProtoCommandGetSchema.with { ($0.topic, $0.requestID) = ("t", 1) }), granted != []),
        (.init(producer), granted == ["produce"]), (.init(subscribing), false),
        (
          .init(ProtoCommandGetOrCreateSchema.with { ($0.topic, $0.requestID, $0.schema) = ("t", 1, schema) }),
          granted == ["produce"]
        ),
        (
          .init(
            ProtoCommandSubscribe.with {
              ($0.topic, $0.subscription, $0.subType, $0.consumerID, $0.requestID) = ("t", "s", .shared, 1, 1)
            }), granted == ["consume"]
        ),
      ]
      for (command, isAllowed) in commands {
        let client = try await region.connect()
        try await client.send(command)
        let answer: [UInt8] = try await client.nextCommand().serializedBytes()
        #expect(String(decoding: answer, as: UTF8.self).contains("Role guest may not") != isAllowed, "\(command.type)")
        try await client.close()
      }
    }
  }

  @Test func aWatcherGetsNothingWithoutItsGrantAndStartsAgainWithIt() async throws {
    try await TestRegion.with(links: false, guarded) { region in
      func grant(_ actions: [String]) async throws {
        var auth = AuthPolicies()
        auth.namespaceAuth["guest"] = actions
        try await region.policies.updateNamespace(.publicDefault) { $0.authPolicies = auth }
      }
      try await grant(["consume"])
      let client = try await region.connect()
      _ = try await client.watch(".*")
      // A second member of the feed shows when the change has been reported.
      let events = NIOLockedValueBox(0)
      let member = try region.broker.topicListFeeds.join(
        TopicPattern(".*", region.broker.configuration), in: .publicDefault
      ) { _, _ in events.withLockedValue { $0 += 1 } }
      await eventually { events.withLockedValue { $0 } == 1 }
      try await grant([])
      try await region.broker.creator.createTopic(TopicName("secret"))
      await eventually { events.withLockedValue { $0 } == 2 }
      region.broker.topicListFeeds.leave(member)
      try await client.send(.watch(".*", id: 2))
      #expect(try await client.receive(.error).error.error == .authorizationError)
      try await grant(["consume"])
      try await client.closed()
    }
  }

  @Test func aRefusedRequestIsAnsweredAndDoesNothing() async throws {
    try await TestRegion.with {
      guarded(&$0)
      $0.maxConcurrentLookupRequest = 1
    } _: { region in
      let client = try await region.connect()
      var producer = ProtoCommandProducer()
      (producer.topic, producer.producerID, producer.requestID) = ("t", 1, 1)
      try await client.send(ProtoBaseCommand(producer))
      #expect(
        try await client.receive(.error).error.message == "Role guest may not publish to public/default/t")
      #expect(try await !region.broker.catalog.exists(TopicName("t")))
      // Twice: a refused lookup gives its place back.
      for request: UInt64 in 2...3 {
        var lookup = ProtoCommandLookupTopic()
        (lookup.topic, lookup.requestID) = ("t", request)
        try await client.send(ProtoBaseCommand(lookup))
        #expect(try await client.receive(.lookupResponse).lookupTopicResponse.error == .authorizationError)
      }
      try await client.close()
    }
  }
}
