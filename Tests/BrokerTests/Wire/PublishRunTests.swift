import Bytes
import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Broker
@testable import Topics

@Suite(.oneCore, .virtualTime) struct PublishRunTests {
  private let topic = "persistent://public/default/t"

  @Test func whatOneReadBringsIsAnsweredInOrderWithARefusalInTheMiddle() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      _ = try await client.producer(topic)
      var frames = ByteBuffer()
      for sequence in UInt64(0)..<5 {
        let entry = try WireClient.entry("m\(sequence)", sequence: sequence, corrupt: sequence == 2)
        PulsarFrameEncoder.encode(
          SendCommand(producerID: 1, sequenceID: sequence), payloadLength: entry.readableBytes, into: &frames)
        frames.writeImmutableBuffer(entry)
      }
      try PulsarFrameEncoder.encode(
        ProtoBaseCommand(ProtoCommandCloseProducer.with { ($0.producerID, $0.requestID) = (1, 9) }), into: &frames)
      try await client.send(bytes: Array(buffer: frames))
      for (entry, sequence) in [UInt64(0), 1, 3, 4].enumerated() {
        if sequence == 3 { #expect(try await client.nextCommand().sendError.sequenceID == 2) }
        let receipt = try await client.receipt()
        #expect(receipt.sequenceID == sequence && receipt.messageID?.entryID == Int64(entry))
      }
      #expect(try await client.nextCommand().success.requestID == 9)
      try await client.subscribe(topic, "s")
      for text in ["m0", "m1", "m3", "m4"] { #expect(try await client.text() == text) }
      try await client.close()
    }
  }

  @Test func aTopicThatIsUnloadedIsFreedWithItsSubscriptionAndItsLog() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      try await client.subscribe(topic, "s")
      let name = try TopicName(topic)
      weak var loaded: Topic?
      weak var subscription: AnyObject?
      weak var log: AnyObject?
      loaded = region.broker.topics.loadedTopic(name)
      subscription = try await loaded?.subscriptions.existing("s")
      log = loaded?.log
      #expect(subscription != nil && log != nil)
      try await client.close()
      try await region.broker.operations.unloadTopic(name)
      await eventually { loaded == nil && subscription == nil && log == nil }
    }
  }

  @Test func aTopicWithoutTrafficHasNoTimerAndAMessageWakesIt() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      _ = try await client.producer(topic)
      let loaded = try #require(region.broker.topics.loadedTopic(try TopicName(topic)))
      await eventually(on: loaded.eventLoop) { !loaded.maintenance.schedule.hasTimer }
      try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("m"))
      await eventually(on: loaded.eventLoop) { loaded.writer.rates.messagesPerSecond > 0 }
      // Its snapshot is still to be taken.
      await eventually(on: loaded.eventLoop) {
        loaded.maintenance.isAsleep && loaded.maintenance.schedule.hasTimer
          && loaded.writer.rates.messagesPerSecond == 0
      }
      try await client.close()
    }
  }
}
