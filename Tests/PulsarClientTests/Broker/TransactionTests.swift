import EventLoops
import TestSupport
import Testing

@testable import PulsarClient

@Suite(.oneCore, .virtualTime) struct TransactionTests {
  private struct Refusal: Error {}

  private func receive(_ count: Int, from consumer: Consumer) async throws -> [ReceivedMessage] {
    var messages: [ReceivedMessage] = []
    for _ in 0..<count { messages.append(try #require(try await consumer.receive(timeout: .seconds(30)))) }
    return messages
  }

  private func texts(_ messages: [ReceivedMessage]) -> [String] { messages.map { String(buffer: $0.payload) } }

  /// All that the consumer gets before a new plain message.
  private func rest(of consumer: Consumer, _ producer: Producer) async throws -> [String] {
    try await producer.send(Message("end"))
    var found: [String] = []
    while found.last != "end" { found += texts(try await receive(1, from: consumer)) }
    return found.dropLast()
  }

  @Test func itCommitsOnReturnAndAbortsOnThrowOrCancellation() async throws {
    try await ClientRegion.with(hasTransactions: true) { _, client in
      let consumer = try await client.consumer(topic: "t", subscription: "s")
      let producer = try await client.producer(topic: "t")
      await #expect(throws: Refusal.self) {
        try await client.withTransaction { transaction in
          try await producer.send(Message("thrown"), in: transaction)
          throw Refusal()
        }
      }
      let cancelled = Task(on: client.group.next()) {
        try await client.withTransaction { transaction in
          try await producer.send(Message("cancelled"), in: transaction)
          withUnsafeCurrentTask { $0?.cancel() }
        }
      }
      await #expect(throws: CancellationError.self) { try await cancelled.value }
      let ended = try await client.withTransaction { transaction in
        let ids = try await producer.send([Message("a"), Message("b")], in: transaction)
        #expect(ids.map(\.batchIndex) == [0, 1])
        return transaction
      }
      await #expect(throws: TransactionFailure.ended(ended.id)) { try await producer.send(Message("late"), in: ended) }
      #expect(try await rest(of: consumer, producer) == ["a", "b"])
    }
  }

  @Test func aBatchNeverMixesTransactionsOrPlainMessages() async throws {
    try await ClientRegion.with(hasTransactions: true) { _, client in
      var configuration = ProducerConfiguration()
      configuration.batchingMaxPublishDelay = .seconds(20)
      let consumer = try await client.consumer(topic: "t", subscription: "s")
      let producer = try await client.producer(topic: "t", configuration: configuration)
      try await client.withTransaction { outer in
        _ = await #expect(throws: Refusal.self) {
          try await client.withTransaction { inner in
            #expect(producer.enqueue(Message("before")) { _ in })
            try await producer.send(Message("dropped"), in: inner)
            #expect(producer.enqueue(Message("between")) { _ in })
            try await producer.send(Message("kept"), in: outer)
            throw Refusal()
          }
        }
      }
      #expect(try await rest(of: consumer, producer) == ["before", "between", "kept"])
    }
  }

  @Test func acknowledgementsTakeEffectWithTheCommitAndAConflictPreventsIt() async throws {
    try await ClientRegion.with(hasTransactions: true) { _, client in
      var configuration = ConsumerConfiguration()
      configuration.subscriptionType = .shared
      let consumer = try await client.consumer(topic: "t", subscription: "s", configuration: configuration)
      let producer = try await client.producer(topic: "t")
      for text in ["a", "b"] { try await producer.send(Message(text)) }
      let messages = try await receive(2, from: consumer)
      try await client.withTransaction { try await consumer.acknowledge(messages[0], in: $0) }
      let failure = await #expect(throws: TransactionFailure.self) {
        try await client.withTransaction { transaction in
          try await consumer.acknowledge(messages[1], in: transaction)
          // Its error is caught, and still prevents the commit.
          try? await consumer.acknowledge(messages[0], in: transaction)
        }
      }
      #expect(failure?.description.contains("transactionConflict") == true)
      #expect(texts(try await receive(1, from: consumer)) == ["b"])
      await consumer.close()
      let next = try await client.consumer(topic: "t", subscription: "s", configuration: configuration)
      #expect(try await rest(of: next, producer) == ["b"])
    }
  }

  @Test func anAbortedCumulativeAcknowledgementStartsAgainWithItsFirstMessage() async throws {
    try await ClientRegion.with(hasTransactions: true) { _, client in
      let consumer = try await client.consumer(topic: "t", subscription: "s")
      let producer = try await client.producer(topic: "t")
      for text in ["a", "b", "c"] { try await producer.send(Message(text)) }
      let first = try await receive(2, from: consumer)
      await #expect(throws: Refusal.self) {
        try await client.withTransaction { transaction in
          try await consumer.acknowledgeCumulative(first[1], in: transaction)
          throw Refusal()
        }
      }
      let again = try await receive(2, from: consumer)
      #expect(texts(again) == ["a", "b"])
      try await client.withTransaction { try await consumer.acknowledgeCumulative(again[1], in: $0) }
      await consumer.close()
      #expect(try await rest(of: client.consumer(topic: "t", subscription: "s"), producer) == ["c"])
    }
  }

  @Test func aCommitReachesTheNextBrokerAndCanBeRepeated() async throws {
    try await ClientRegion.with(hasTransactions: true) { region, client in
      let consumer = try await client.consumer(topic: "t", subscription: "s")
      let producer = try await client.producer(topic: "t")
      let id = try await client.withTransaction { transaction in
        try await producer.send(Message("a"), in: transaction)
        try await region.restartBroker()
        return transaction.id
      }
      try await client.commitTransaction(id)
      #expect(try await rest(of: consumer, producer) == ["a"])
    }
  }

  @Test func anUnconfirmedCommitIsNotReportedAsAborted() async throws {
    try await ClientRegion.with(hasTransactions: true) { region, client in
      let unreachable = try PulsarClient(serviceURL: region.serviceURL, group: client.group)
      let failure = await #expect(throws: TransactionFailure.self) {
        try await unreachable.withTransaction { _ in await unreachable.close() }
      }
      guard case .outcomeUnknown(let id, _) = failure else {
        Issue.record("\(failure as Any)")
        return
      }
      try await client.commitTransaction(id)
    }
  }

  @Test func aCommitAfterTheTimeoutIsReportedAsAborted() async throws {
    try await ClientRegion.with(hasTransactions: true) { _, client in
      let consumer = try await client.consumer(topic: "t", subscription: "s")
      let producer = try await client.producer(topic: "t")
      let failure = await #expect(throws: TransactionFailure.self) {
        try await client.withTransaction(timeout: .seconds(10)) { transaction in
          try await producer.send(Message("expired"), in: transaction)
          let visible = try await rest(of: consumer, producer)
          #expect(visible.isEmpty)
        }
      }
      #expect(failure?.description.contains("was not committed") == true)
    }
  }

  @Test func aRegionWithoutTransactionsNamesTheSetting() async throws {
    try await ClientRegion.with { _, client in
      let error = await #expect(throws: PulsarClientError.self) { try await client.withTransaction { _ in } }
      #expect(error?.description.contains("transactionCoordinatorEnabled=true") == true)
    }
  }
}
