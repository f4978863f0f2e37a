import Broker
import Bytes
import Catalog
import EventLoops
import Failover
import PulsarClient
import TestSupport
import Testing

/// The Swift client between two regions.
@Suite(.oneCore, .serialized) struct MovingClientTests {
  private static func url(_ region: GeoRegion) -> String { "pulsar://127.0.0.1:\(region.port)" }

  @Test(arguments: [false, true]) func followsFailoversAndTheLossOfItsRegion(isDrilled: Bool) async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("moving")
      let coordinator = FailoverCoordinator(
        topic.namespace, sites: ["us": pair.us.broker.failover, "eu": pair.eu.broker.failover])
      var configuration = ClientConfiguration()
      configuration.regionFailoverDelay = .milliseconds(100)
      let client = try PulsarClient(regions: [Self.url(pair.us), Self.url(pair.eu)], configuration: configuration)
      var settings = ConsumerConfiguration()
      (settings.replicateSubscriptionState, settings.initialPosition) = (true, .earliest)
      let consumer = try await client.consumer(topic: "\(topic)", subscription: "s", configuration: settings)
      let reader = try await client.reader(topic: "\(topic)", start: .earliest)
      let producer = try await client.producer(topic: "\(topic)")

      func exchange(_ text: String, in region: GeoRegion) async throws {
        _ = try await producer.send(Message(text))
        let stored = try await region.stored(topic)
        #expect(stored.last?.replicatedFrom == nil)
        // A move may repeat earlier messages.
        var (read, consumed) = ("", "")
        while read != text {
          let next = try await reader.next(timeout: .seconds(30))
          read = String(buffer: try #require(next).payload)
        }
        while consumed != text {
          let next = try await consumer.receive(timeout: .seconds(30))
          let message = try #require(next)
          consumer.acknowledgeCumulative(message.id)
          consumed = String(buffer: message.payload)
        }
        await eventually { try await region.broker.statistics.topicStats(topic).subscriptions["s"]?.msgBacklog == 0 }
      }

      try await exchange("first", in: pair.us)
      if isDrilled {
        for region in [pair.eu, pair.us] {
          var options = FailoverCoordinator.Options()
          options.address = BrokerAddress(
            serviceURL: Self.url(region), serviceURLTLS: "", webServiceURL: "", webServiceURLTLS: "")
          _ = try await coordinator.run(to: region.name, options)
          try await exchange(region.name, in: region)
        }
        _ = try await coordinator.release()
      }
      try await pair.us.stop()
      try await exchange("last", in: pair.eu)
      await client.close()
    }
  }
}
