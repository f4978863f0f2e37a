import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Broker
@testable import Topics

@Suite(.oneCore, .virtualTime) struct PublishQueueTests {
  private let slow = "persistent://public/default/slow"

  private func limit(_ topic: String, to messages: Int, in region: TestRegion) async throws {
    try await region.policies.updateTopicPolicies(try TopicName(topic)) {
      $0.publishRate = PublishRate(publishThrottlingRateInMsg: messages)
    }
    await region.broker.policyUpdater.policiesChanged(.publicDefault)
  }

  private func send(_ numbers: Range<UInt64>, as id: UInt64 = 1, size: Int = 0, on client: WireClient) async throws {
    for number in numbers {
      try await client.send(
        SendCommand(producerID: id, sequenceID: number),
        try WireClient.entry("\(number)" + String(repeating: " ", count: size), sequence: number))
    }
  }

  /// Sends one message as producer 2, and returns how many receipts producer 1 got before its receipt.
  private func overtake(on client: WireClient) async throws -> UInt64 {
    try await send(0..<1, as: 2, on: client)
    var count: UInt64 = 0
    while try await client.receipt().producerID == 1 { count += 1 }
    return count
  }

  @Test(arguments: ["persistent", "non-persistent"])
  func anotherTopicOfTheConnectionDoesNotWait(domain: String) async throws {
    try await TestRegion.with {
      $0.maxPendingPublishRequestsPerConnection = 20
    } _: { region in
      let topic = "\(domain)://public/default/slow"
      try await limit(topic, to: 10, in: region)
      let client = try await region.connect()
      try await client.producer(topic)
      try await client.producer("persistent://public/default/fast", id: 2)
      let start = NIODeadline.now()
      try await send(0..<100, on: client)
      let early = try await overtake(on: client)
      #expect(early < 20)
      #expect(NIODeadline.now() - start < .seconds(1))
      for number in early..<100 { #expect(try await client.receipt().sequenceID == number) }
      let elapsed = NIODeadline.now() - start
      #expect(elapsed > .milliseconds(8500) && elapsed < .seconds(10))
      #expect(region.broker.limits.publishBuffer.bytes == 0)
      try await client.close()
    }
  }

  @Test func sendsAndReadsThatWaitForTheirTurnKeepTheirOrder() async throws {
    try await TestRegion.with {
      ($0.maxMessagePublishBufferSize, $0.maxReadsInFlightSize, $0.managedLedgerCacheSize) = (40_000, 1000, 0)
    } _: { region in
      let (client, reader) = (try await region.connect(), try await region.connect())
      try await client.producer(slow)
      try await reader.subscribe(slow, "s")
      try await send(0..<60, size: 10_000, on: client)
      for number: UInt64 in 0..<60 { #expect(try await client.receipt().sequenceID == number) }
      #expect(
        try await region.broker.topics.existingTopic(TopicName(slow)).onLoop { $0.producers.throttle?.times } == 0)
      try await reader.flow(1, 100)
      for number in 0..<60 { #expect(try await reader.text().hasPrefix("\(number) ")) }
      let storage = region.broker.storage
      await eventually {
        region.broker.unstoredBytes == 0 && storage.openCost == 0 && storage.readMemory.bytesInUse == 0
      }
      try await client.close()
      try await reader.close()
    }
  }

  @Test func producersOfOneTopicTakeTurns() async throws {
    try await TestRegion.with { region in
      try await limit(slow, to: 10, in: region)
      let client = try await region.connect()
      try await client.producer(slow)
      try await client.producer(slow, id: 2)
      try await send(0..<100, on: client)
      #expect(try await overtake(on: client) < 25)
      try await client.close()
    }
  }

  @Test func closingWaitsForTheQueue() async throws {
    try await TestRegion.with { region in
      try await limit(slow, to: 10, in: region)
      let client = try await region.connect()
      try await client.producer(slow)
      try await send(0..<30, on: client)
      try await client.send(.closeProducer(1))
      #expect(try await client.receiptsAmongMessages(30) == Array(0..<30))
      _ = try await client.receive(.success)
      try await client.close()
    }
  }

  @Test func aFullQueueMakesOnlyItsProducerReconnect() async throws {
    try await TestRegion.with {
      $0.maxMessagePublishBufferSize = 1 << 20
    } _: { region in
      try await limit(slow, to: 10, in: region)
      let (client, reader) = (try await region.connect(), try await region.connect())
      try await reader.subscribe(slow, "s")
      try await client.producer(slow)
      try await client.producer("persistent://public/default/fast", id: 2)
      try await send(0..<100, size: 10_000, on: client)
      var next = try await overtake(on: client)
      #expect(next < 20)
      var reconnects = 0
      while next < 100 {
        switch try await client.nextFrame().command {
        case .sendReceipt(let receipt):
          #expect(receipt.sequenceID == next)
          next += 1
        case .other(let command) where command.type == .closeProducer:
          reconnects += 1
          try await client.producer(slow)
          try await send(next..<100, size: 10_000, on: client)
        case let other: Issue.record("unexpected \(other)")
        }
      }
      #expect(reconnects > 0)
      for number in 0..<100 { #expect(try await reader.text().hasPrefix("\(number) ")) }
      try await client.close()
      try await reader.close()
    }
  }

  @Test func anExclusiveProducerIsNeverToldToReconnect() async throws {
    try await TestRegion.with {
      $0.maxMessagePublishBufferSize = 1 << 20
    } _: { region in
      try await limit(slow, to: 10, in: region)
      let client = try await region.connect()
      try await client.producer(slow) { $0.producerAccessMode = .exclusive }
      try await send(0..<100, size: 10_000, on: client)
      for number: UInt64 in 0..<100 { #expect(try await client.receipt().sequenceID == number) }
      try await client.close()
    }
  }

  @Test(arguments: [true, false]) func aProducerThatLeavesFreesItsQueue(byUnload: Bool) async throws {
    try await TestRegion.with { region in
      try await limit(slow, to: 1, in: region)
      let buffer = region.broker.limits.publishBuffer
      let allowance = buffer.queueBudget.allowance
      let client = try await region.connect()
      try await client.producer(slow)
      try await client.producer("persistent://public/default/fast", id: 2)
      try await send(0..<500, on: client)
      _ = try await overtake(on: client)
      #expect(buffer.queueBudget.allowance < allowance)
      if byUnload {
        try await region.broker.operations.unloadTopic(try TopicName(slow))
      } else {
        try await client.close()
      }
      await eventually("the queue is freed") { buffer.queueBudget.allowance == allowance && buffer.bytes == 0 }
      try await client.close()
    }
  }
}
