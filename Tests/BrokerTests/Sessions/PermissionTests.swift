import TestSupport
@testable import Catalog
import Access
import PulsarWire
import Testing

@testable import Broker

@Suite(.oneCore) struct PermissionTests {
  private struct OnlyConsumers: Authorizer {
    func allows(_ principal: Principal, _ permission: Permission) -> Bool { permission.action == .consume }
  }

  @Test func aRefusedRequestIsAnsweredAndDoesNothing() async throws {
    try await TestRegion.with {
      $0.authorizer = OnlyConsumers()
      $0.maxConcurrentLookupRequest = 1
    } _: { region in
      let client = try await region.connect()
      var producer = ProtoCommandProducer()
      (producer.topic, producer.producerID, producer.requestID) = ("t", 1, 1)
      try await client.send(ProtoBaseCommand(producer))
      #expect(
        try await client.receive(.error).error.message == "An anonymous client may not publish to public/default/t")
      #expect(try await !region.broker.exists(TopicName("t")))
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
