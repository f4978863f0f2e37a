import Catalog
import EventLoops
import PulsarWire
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Subscriptions
@testable import Topics

final class SilentSink: ConsumerSink, Sendable {
  let isWritable = true
  let probe: @Sendable () async -> Bool = { true }
  func sharesConnection(with other: any ConsumerSink) -> Bool { false }
  func deliver(_ batch: Deliveries) {}
  func activeConsumerChanged(isActive: Bool) {}
  func reachedEndOfTopic() {}
  func close(_ reason: ConsumerCloseReason) {}
}

/// The subscription `s` in one region. Messages are named `<region>-<number>`.
struct SubscriptionCopy: Sendable {
  let region: GeoRegion
  let name: TopicName
  let producer: TestProducer

  init(_ region: GeoRegion) throws {
    (self.region, name) = (region, try GeoPair.topic("t"))
    producer = TestProducer(region.name, to: name, in: region)
  }

  var topic: Topic { get async throws { try await region.broker.topics.existingTopic(name) } }
  var subscription: Subscription { get async throws { try await topic.subscriptions.existing("s") } }

  func subscribe(at initial: InitialPosition = .earliest, isReplicated: Bool = true) async throws {
    try await region.broker.subscriptions.createSubscription("s", on: name, at: initial, isReplicated: isReplicated)
  }

  func entries() async throws -> [(text: String, position: Position)] {
    var all: [(text: String, position: Position)] = []
    while case let read = try await topic.read(from: all.last?.position.advanced(by: 1) ?? .earliest, maxEntries: 5000),
      !read.isEmpty
    {
      all += try read.map { (String(buffer: try EntryHeader.parse($0.payload).payload), $0.position) }
    }
    return all
  }

  func position(_ text: String) async throws -> Position {
    let found = try await entries().first { $0.text == text }
    return try #require(found).position
  }

  func connect() async throws -> SubscriptionConsumer {
    let subscription = try await subscription
    return try await topic.onLoop { _ in
      try subscription.addConsumer(ConsumerOptions(consumerID: 1, name: "c"), type: .shared, sink: SilentSink())
    }
  }

  func acknowledge(_ texts: Set<String>, ackSet: [Int64]? = nil) async throws {
    let ids = try await entries().filter { texts.contains($0.text) }.map {
      Acknowledgement($0.position, ackSet: ackSet)
    }
    #expect(ids.count == texts.count)
    let consumer = try await connect()
    try await topic.onLoop { _ in
      _ = consumer.acknowledge(ids)
      consumer.close()
    }
  }

  func backlog() async throws -> [String] {
    let (all, subscription) = (try await entries(), try await subscription)
    return try await topic.onLoop { _ in
      all.filter { !subscription.cursor.isAcknowledged($0.position) }.map(\.text).sorted()
    }
  }

  func wait(entries count: Int) async { await eventually { try await entries().count == count } }
  func flush() async throws { try await topic.subscriptionSync.flush(to: other) }
  func stats() async throws -> SubscriptionCopyStats? {
    try await topic.onLoop { $0.subscriptionSync.copies(in: other).first }
  }
  private var other: String { region.name == "us" ? "eu" : "us" }
}
