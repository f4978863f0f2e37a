import Catalog
import TestSupport
import Testing

@testable import Broker
@testable import Election
@testable import Topics

@Suite(.oneCore, .virtualTime) struct LostVoteTests {
  @Test(arguments: [false, true])
  func whatAStandbyConfirmedWithoutAVoteCountsOnceItHasOne(whileResting: Bool) async throws {
    try await GeoMesh.with(
      ["us-eu"], relays: false, namespace: { $0.replicationQuorum = ReplicationQuorum(regions: 2) }
    ) { mesh in
      let name = try GeoMesh.topic("t")
      let producer = TestProducer("app", to: name, in: mesh["us"])
      try await producer.send(1)
      let active = try await mesh["us"].broker.topics.existingTopic(name)
      let standby = try await mesh["eu"].broker.topics.existingTopic(name)
      func set(_ topic: Topic, permit: Permit? = nil, promised: Term) async {
        await topic.eventLoop.perform {
          topic.lease.update(.init(needsLease: true, permit: permit, promised: promised), until: .distantFuture)
          topic.leaseChanged()
        }
      }
      await set(active, permit: Permit(term: 3, awaited: ["eu"], backers: []), promised: 3)
      await set(standby, promised: 1 << 54)
      async let sent: Void = producer.send(1)
      await eventually {
        await active.eventLoop.perform { active.runningReplicators["eu"]?.progress?.promised == 1 << 54 }
      }
      #expect(producer.acknowledged == 1)
      if whileResting { await active.eventLoop.perform { active.runningReplicators["eu"]?.rest() } }
      await set(standby, promised: 3)
      try await sent
      #expect(producer.acknowledged == 2)
    }
  }
}
