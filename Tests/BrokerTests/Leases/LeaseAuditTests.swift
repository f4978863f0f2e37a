import Election
import EventLoops
import PulsarWire
import Telemetry
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import Topics

@Suite(.oneCore, .virtualTime) struct LeaseAuditTests {
  @Test(arguments: [false, true])
  func aLeaseThatEndsAfterTheDecisionIsNoViolation(isRevoked: Bool) async throws {
    let lease = NamespaceLease()
    lease.update(.init(needsLease: true), until: .now() + (isRevoked ? 9000 : 100))
    let decided = BootTime.now()
    try await pause(for: .milliseconds(200))
    lease.update(.init(needsLease: true), until: .distantPast)
    try await pause(for: .milliseconds(1))
    #expect(!lease.isHeld && lease.wasHeld(since: decided))
    #expect(lease.wasHeld(since: decided + 100) == isRevoked)
    #expect(!lease.wasHeld(since: .now()))
  }

  @Test(arguments: ["persistent", "non-persistent"], [false, true])
  func servingWithoutTheLeaseFencesTheTopicAndClosesTheConnection(domain: String, isReceipt: Bool) async throws {
    try await TestRegion.with { region in
      let (name, client) = ("\(domain)://public/default/t", try await region.connect())
      try await client.producer(name, name: "p")
      try await client.subscribe(name, "s")
      let topic = try #require(region.broker.directory.loaded(try TopicName(name)))
      let (verdicts, violations) = (NIOLockedValueBox<[Bool]>([]), Invariant.violationCount)
      for end in [BootTime.distantFuture, .distantPast] {
        topic.lease.update(.init(needsLease: true), until: end)
        try await pause(for: .milliseconds(1))
        region.broker.sessions.forEachSession { session in
          guard let life = session.producers[1]?.life,
            case .open(_, _, _, let sink, _) = session.consumers.values.first
          else { return }
          let receipt = PublishReply(producerID: 1, life: life, outcome: .receipts([]))
          let isAllowed = isReceipt ? LeaseAudit(session).allows(receipt) : LeaseAudit(session).allowsMessages(to: sink)
          verdicts.withLockedValue { $0.append(isAllowed) }
        }
        try await pause(for: .milliseconds(1))
      }
      #expect(verdicts.withLockedValue { $0 } == [true, false])
      try await client.closed()
      #expect(Invariant.violationCount > violations)
      if case .persistent(let topic) = topic {
        #expect(await topic.eventLoop.perform { topic.log.hasViolatedInvariant })
      }
    }
  }
}
