import TestSupport
@testable import Subscriptions
import EventLoops
import Testing
import TopicLog

@testable import Broker

@Suite(.oneCore) struct NonPersistentSubscriptionTests {
  private let world = World()
  private let loop: any EventLoop

  init() { loop = world.makeLoop() }

  private func make() -> NonPersistentSubscription {
    NonPersistentSubscription(topic: "t", name: "s", eventLoop: loop, wallClockMs: { 1 })
  }

  private func options(_ name: String) -> ConsumerOptions { ConsumerOptions(consumerID: 1, name: name) }

  private func entries(_ range: Range<Int64>, messages: Int? = nil) throws -> LogEntries {
    LogEntries(
      try range.map {
        LogEntry(
          position: Position(ledgerID: 0, entryID: $0), payload: try StoredEntry.make("\($0)", messages: messages),
          cumulativeLength: 0)
      })
  }

  @Test func deliversAtOnceAndDropsWithoutPermits() throws {
    let subscription = make()
    let sink = RecordingSink()
    let consumer = try subscription.addConsumer(options("a"), type: .exclusive, sink: sink)
    subscription.publish(try entries(0..<2))
    consumer.flow(permits: 3)
    subscription.publish(try entries(2..<7))
    #expect(sink.texts == ["2", "3", "4"])
    #expect(sink.batches == 1)
    #expect(subscription.droppedMessages(now: .now()).total == 4)
    consumer.flow(permits: 5)
    sink.isWritable = false
    subscription.publish(try entries(7..<8))
    sink.isWritable = true
    subscription.publish(try entries(8..<9))
    #expect(sink.texts == ["2", "3", "4", "8"])
    #expect(subscription.stats().msgOutCounter == 4)
    #expect(subscription.stats().consumers.first?.availablePermits == 4)
    #expect(throws: SubscriptionError.self) {
      try subscription.addConsumer(options("b"), type: .exclusive, sink: RecordingSink())
    }
    #expect(throws: SubscriptionError.self) {
      try subscription.addConsumer(options("b"), type: .shared, sink: RecordingSink())
    }
  }

  @Test func sharedConsumersTakeTurns() throws {
    let subscription = make()
    let sinks = [RecordingSink(), RecordingSink()]
    for (index, sink) in sinks.enumerated() {
      try subscription.addConsumer(options("c\(index)"), type: .shared, sink: sink).flow(permits: 10)
    }
    subscription.publish(try entries(0..<6))
    #expect(sinks[0].texts == ["0", "2", "4"])
    #expect(sinks[1].texts == ["1", "3", "5"])
  }

  @Test func allChunksOfAMessageGoToOneConsumerOrTheRestToNobody() throws {
    let subscription = make()
    let sinks = [RecordingSink(), RecordingSink()]
    let consumers = try sinks.enumerated().map { index, sink in
      try subscription.addConsumer(options("c\(index)"), type: .shared, sink: sink)
    }
    func publish(_ uuid: String, _ chunk: Int32) throws {
      let entry = try StoredEntry.make("\(uuid)\(chunk)", chunks: 3) {
        $0.uuid = uuid
        $0.chunkID = chunk
      }
      subscription.publish([LogEntry(position: .earliest, payload: entry, cumulativeLength: 0)])
    }
    consumers[0].flow(permits: 4)
    consumers[1].flow(permits: 2)
    for chunk in Int32(0)..<3 {
      try publish("a", chunk)
      try publish("b", chunk)
    }
    try publish("c", 0)
    consumers[1].flow(permits: 5)
    try publish("b", 2)
    #expect(sinks[0].texts == ["a0", "a1", "a2", "c0"])
    #expect(sinks[1].texts == ["b0", "b1"])
  }

  @Test func leavingAndClosing() throws {
    let subscription = make()
    let sink = RecordingSink()
    var left = 0
    subscription.onLastConsumerLeft = { _ in left += 1 }
    let consumer = try subscription.addConsumer(options("a"), type: .failover, sink: sink)
    world.run()
    #expect(sink.activeNotices == [true])
    try subscription.checkUnsubscribe(consumer)
    consumer.close()
    consumer.close()
    #expect(left == 1)
    let again = try subscription.addConsumer(options("a"), type: .shared, sink: sink)
    subscription.close(.topicClosed)
    #expect(sink.closed == .topicClosed)
    #expect(!again.isAttached)
    #expect(left == 1)
    #expect(throws: SubscriptionError.closed("s")) {
      try subscription.addConsumer(options("a"), type: .shared, sink: sink)
    }
  }
}
