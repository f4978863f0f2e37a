import Catalog
import EventLoops
import TestSupport
import Testing

@testable import Broker
@testable import Subscriptions
@testable import Topics

@Suite(.oneCore, .virtualTime) struct ReadAccountTests {
  @Test func aReleasedAccountReturnsTheMemoryThatItWaitsFor() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("persistent://public/default/t")
      try await region.broker.creator.createTopic(name)
      try await region.broker.subscriptions.createSubscription("s", on: name)
      let topic = try await region.broker.topics.existingTopic(name)
      let subscription = try await topic.subscriptions.existing("s")
      let budget = MemoryBudget(limit: 1 << 20)
      let hasWaited = try await topic.onLoop { _ in
        // The end of this closure releases the account, as a closed subscription does.
        let account = ReadAccount(of: budget.common)
        account.keep(budget.limit)
        return !account.reserve(MemoryBudget.smallPiece, for: subscription)
      }
      #expect(hasWaited)
      await eventually { budget.bytesInUse == 0 && !budget.hasWaiters }
    }
  }
}
