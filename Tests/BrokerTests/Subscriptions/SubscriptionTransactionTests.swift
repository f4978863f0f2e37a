import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Subscriptions

private func transaction(_ number: UInt64) -> TransactionID { TransactionID(coordinator: 0, number: number) }

/// Marks a log as one that has had transactions.
private final class AllVisible: EntryVisibility {
  var firstUndecided: Position? { nil }
  func hides(_ entry: UnsafeRawBufferPointer) -> Bool { false }
  func wasAborted(_ id: TransactionID) -> Bool { false }
  func violation(delivering entry: UnsafeRawBufferPointer, at position: Position, readsCompacted: Bool) -> String? {
    nil
  }
}

extension Subscription {
  @discardableResult
  fileprivate func hold(
    _ ids: [Acknowledgement], cumulative: Bool = false, by consumer: SubscriptionConsumer, in number: UInt64
  ) throws -> IntentBody {
    let part = requireTransactions()
    let (claim, ticket) = try part.propose(ids, isCumulative: cumulative, by: consumer, in: transaction(number))
    part.confirm([ticket], of: transaction(number))
    return try IntentBody(decoding: IntentBody(claim, resetToken: resetToken).encoded)
  }

  fileprivate func end(_ number: UInt64, committing bodies: [IntentBody] = []) {
    for body in bodies { requireTransactions().commit(body) }
    requireTransactions().end(transaction(number))
  }
}

@Suite(.oneCore, .virtualTime) struct SubscriptionTransactionTests {
  @Test(arguments: [SubscriptionType.exclusive, .shared, .keyShared])
  func aPendingMessageComesAgainOnlyAfterAnAbort(type: SubscriptionType) async throws {
    try await SubscriptionHarness.with { harness in
      let subscription = try await harness.open()
      let ids = try await harness.append(0..<3, key: "k").map { Acknowledgement($0) }
      let (consumer, sink) = try await harness.consumer(subscription, type: type)
      await harness.wait(sink, count: 3)
      let committed = try await harness.on {
        defer { consumer.close() }
        try subscription.hold([ids[0]], by: consumer, in: 1)
        try subscription.hold([ids[0]], by: consumer, in: 1)
        #expect(throws: ClaimRefusal.self) { try subscription.hold([ids[1], ids[0]], by: consumer, in: 2) }
        return try subscription.hold([ids[1]], by: consumer, in: 2)
      }
      let (next, again) = try await harness.consumer(subscription, type: type)
      await harness.wait(again, count: 1)
      try await harness.on {
        #expect(next.acknowledge([ids[2]]) == nil)
        subscription.end(2, committing: [committed])
        #expect(throws: ClaimRefusal.self) { try subscription.hold([ids[1]], by: next, in: 3) }
        subscription.end(1)
      }
      await harness.wait(again, count: 2)
      #expect(try await harness.texts(again) == ["2", "0"])
      #expect(try await harness.on { subscription.backlogEntries } == 1)
    }
  }

  /// Otherwise the transaction would commit the message's output twice.
  @Test(arguments: [SubscriptionType.exclusive, .shared])
  func aTransactionCannotAcknowledgeBothDeliveriesOfAMessage(type: SubscriptionType) async throws {
    try await SubscriptionHarness.with { harness in
      let subscription = try await harness.open()
      let id = Acknowledgement(try await harness.append(0..<1)[0])
      let (consumer, sink) = try await harness.consumer(subscription, type: type)
      await harness.wait(sink, count: 1)
      try await harness.on {
        try subscription.hold([id], by: consumer, in: 1)
        subscription.end(1)
      }
      await harness.wait(sink, count: 2)
      try await harness.on {
        try subscription.hold([id], by: consumer, in: 2)
        #expect(throws: ClaimRefusal.self) { try subscription.hold([id], by: consumer, in: 2) }
      }
    }
  }

  @Test func claimedBatchSizesAreBounded() async throws {
    try await SubscriptionHarness.with { harness in
      let positions = try await harness.append(try (0..<20).map { try StoredEntry.make("batch \($0)", messages: 3) })
      let ids = positions.map { Acknowledgement($0, ackSet: [0], batchSize: 1 << 20) }
      let subscription = try await harness.open()
      let refusal = try await harness.on { () -> String in
        do throws(ClaimRefusal) {
          _ = try AcknowledgementClaim(ids, isCumulative: false, cursor: subscription.cursor)
          return ""
        } catch { return "\(error)" }
      }
      #expect(refusal.contains("too many messages"))
    }
  }

  @Test func aCommitAndAnAbortInOneBatchStayApart() async throws {
    try await SubscriptionHarness.with { harness in
      let batch = try await harness.append([try StoredEntry.make("batch", messages: 3)])[0]
      let ids = [0b110, 0b101, 0b011].map { Acknowledgement(batch, ackSet: [$0], batchSize: 3) }
      let subscription = try await harness.open()
      let (consumer, sink) = try await harness.consumer(subscription, type: .shared)
      await harness.wait(sink, count: 1)
      let last = try await harness.on {
        let bodies = try (0..<3).map { try subscription.hold([ids[$0]], by: consumer, in: UInt64($0 + 1)) }
        #expect(subscription.shared.unackedMessages == 0)
        subscription.end(1, committing: [bodies[0]])
        subscription.end(2)
        return bodies[2]
      }
      await harness.wait(sink, count: 2)
      try await harness.on {
        #expect(sink.deliveries.map(\.ackSet) == [nil, [0b010]])
        #expect(throws: ClaimRefusal.self) { try subscription.hold([ids[0]], by: consumer, in: 4) }
        subscription.end(4, committing: [try subscription.hold([ids[1]], by: consumer, in: 4)])
        subscription.end(3, committing: [last])
        #expect(subscription.backlogEntries == 0)
        #expect(subscription.shared.unackedMessages == 0)
      }
    }
  }

  @Test func aTransactionMayExceedTheLimitOfUnacknowledgedMessages() async throws {
    try await SubscriptionHarness.with { harness in
      var configuration = SubscriptionConfiguration()
      configuration.maxUnackedMessagesPerConsumer = 2
      let ids = try await harness.append(0..<4).map { Acknowledgement($0) }
      let subscription = try await harness.open(configuration: configuration)
      let (consumer, sink) = try await harness.consumer(subscription, type: .shared)
      await harness.wait(sink, count: 2)
      _ = try await harness.on { try subscription.hold(Array(ids[..<2]), by: consumer, in: 1) }
      await harness.wait(sink, count: 4)
      #expect(try await harness.texts(sink) == ["0", "1", "2", "3"])
    }
  }

  @Test func aCumulativeAcknowledgementNamesWhatItAddsAndIsNeverSkipped() async throws {
    try await SubscriptionHarness.with { harness in
      let positions = try await harness.append(0..<5)
      let ids = positions.map { Acknowledgement($0) }
      let subscription = try await harness.open()
      let (consumer, sink) = try await harness.consumer(subscription)
      await harness.wait(sink, count: 5)
      try await harness.on {
        #expect(consumer.acknowledge([ids[0], ids[2]]) == nil)
        let claim = try subscription.hold([ids[3]], cumulative: true, by: consumer, in: 1).claim
        #expect(positions.map(claim.entries.contains) == [false, true, false, true, false])
        #expect(throws: ClaimRefusal.self) { try subscription.hold([ids[4]], cumulative: true, by: consumer, in: 2) }
        consumer.close()
      }
      let (next, again) = try await harness.consumer(subscription)
      try await harness.on {
        #expect(subscription.transactions?.holdsDispatch == true)
        subscription.end(1)
      }
      await harness.wait(again, count: 3)
      try await harness.on {
        #expect(again.texts == ["1", "3", "4"])
        subscription.end(2, committing: [try subscription.hold([ids[4]], cumulative: true, by: next, in: 2)])
        #expect(subscription.backlogEntries == 0)
      }
    }
  }

  @Test func anIntentFromBeforeASeekOrADeletionAcknowledgesNothing() async throws {
    try await SubscriptionHarness.with { harness in
      let id = Acknowledgement(try await harness.append(0..<1)[0])
      let subscription = try await harness.open()
      try await harness.on { harness.log.visibility = AllVisible() }
      let (consumer, _) = try await harness.consumer(subscription)
      let body = try await harness.on { try subscription.hold([id], by: consumer, in: 1) }
      try await subscription.seek(to: .earliest)
      try await harness.on {
        #expect(subscription.pendingAcknowledgements?.isEmpty == true)
        subscription.end(1, committing: [body])
        #expect(subscription.backlogEntries == 1)
      }
      try await subscription.delete(force: true)
      let successor = try await harness.open()
      try await harness.on {
        successor.end(1, committing: [body])
        #expect(successor.backlogEntries == 1)
      }
    }
  }

  @Test func readersAndUnknownMessagesAreRefusedAndAPlainAcknowledgementWins() async throws {
    try await SubscriptionHarness.with { harness in
      let id = Acknowledgement(try await harness.append(0..<1)[0])
      let (reader, subscription) = (try await harness.reader(.earliest), try await harness.open())
      let (reading, _) = try await harness.consumer(reader)
      let (consumer, _) = try await harness.consumer(subscription)
      try await harness.on {
        #expect(throws: ClaimRefusal.self) { try reader.hold([id], by: reading, in: 1) }
        for unknown in [Position.earliest, .latest, id.position.advanced(by: 1)] {
          #expect(throws: ClaimRefusal.self) { try subscription.hold([Acknowledgement(unknown)], by: consumer, in: 1) }
        }
        try subscription.hold([id], by: consumer, in: 1)
        #expect(consumer.acknowledge([id]) == nil)
        subscription.end(1)
        #expect(subscription.backlogEntries == 0)
      }
    }
  }
}
