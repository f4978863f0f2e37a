import Catalog
import EventLoops
import Testing
import TestSupport

@testable import Broker
@testable import Topics

@Suite(.oneCore) struct TopicLoopTests {
  @Test func partitionsAreSpreadOverTheLoops() async throws {
    try await TestRegion.with { region in
      let name = try TopicName("parts")
      try await region.broker.creator.createPartitionedTopic(name, partitions: 6)
      var counts: [ObjectIdentifier: Int] = [:]
      for index in 0..<6 {
        let topic = try await region.broker.topics.existingTopic(name.partition(index))
        counts[ObjectIdentifier(topic.eventLoop), default: 0] += 1
      }
      #expect(Array(counts.values) == [3, 3])
    }
  }

  @Test func topicsGetThePreferredLoopOncePerRound() async throws {
    try await TestRegion.with { region in
      let loops = Array(region.broker.context.group.makeIterator())
      var granted: [Bool] = []
      for index in 0..<6 {
        let near = loops[index < 3 ? 0 : 1]
        let topic = try await region.broker.topics.sessionTopic(
          TopicName("near-\(index)"), createIfMissing: true, isReplicator: true, near: near)
        granted.append(topic.eventLoop === near)
      }
      // The second result is that of a broker that has already loaded an odd number of topics.
      #expect(
        granted == [true, false, true, true, true, false] || granted.dropFirst() == [true, false, true, false, true])
    }
  }

  @Test func preferencesNeverUnbalanceTheLoops() {
    var turns = LoopTurns()
    let chosen = [2, 2, 1, 1, nil, 1, nil, nil, nil].map { turns.next(of: 3, preferring: $0) }
    #expect(chosen == [2, 0, 1, 1, 2, 0, 1, 2, 0])
    var counts = [0, 0, 0]
    for step in 0..<300 {
      counts[turns.next(of: 3, preferring: step * step / 7 % 3)] += 1
      #expect(counts.max()! - counts.min()! <= 1)
    }
  }

  @Test(arguments: [false, true]) func onlyReceiptsYieldToReaders(isClosed: Bool) throws {
    let world = World()
    let loop = world.makeLoop()
    let events = NIOLockedValueBox<[String]>([])
    try world.run(on: loop) { () -> Void in
      let port = SessionPort(
        eventLoop: loop, sessionLoop: loop, connection: 1, queueBudget: PublishQueueBudget(publishBufferSize: 0),
        probe: { true }, receive: { replies in events.withLockedValue { $0.append("\(replies.count) replies") } })
      // The log tells its listeners in one task, and completes their cached reads in another.
      loop.execute { loop.execute { events.withLockedValue { $0.append("read") } } }
      port.yieldToReaders()
      port.send(PublishReply(producerID: 1, life: 0, outcome: .receipts([])))
      if isClosed { port.send(PublishReply(producerID: 1, life: 0, outcome: .closedByBroker)) }
      try await pause(for: TimeAmount.milliseconds(1))
    }
    #expect(events.withLockedValue { $0 } == (isClosed ? ["2 replies", "read"] : ["read", "1 replies"]))
  }
}
