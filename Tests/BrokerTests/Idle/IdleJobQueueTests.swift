import Catalog
import EventLoops
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct IdleJobQueueTests {
  @Test func aNamespaceDoesNotWaitForThePassOfAnother() throws {
    let large: [TopicName] = try (0..<4).map { try TopicName("persistent://a/large/\($0)") }
    let small: TopicName = try TopicName("persistent://a/small/t")
    var queue: IdleJobQueue = IdleJobQueue()
    func next() -> TopicName? {
      queue.next(
        admits: { _ in true }, take: { $0 == small.namespace ? [small] : Array($1 == 0 ? large[..<2] : large[2...]) })
    }
    queue.add([(large[0].namespace, 0), (large[0].namespace, 1)])
    #expect(next() == large[0])
    queue.add([(large[0].namespace, 0), (small.namespace, 9)])
    let rest: [TopicName] = (0..<9).compactMap { _ in next() }
    #expect(rest == [small, large[1], large[2], large[3]])
  }

  @Test func aNamespaceWithoutRoomKeepsItsPlaceAndDelaysNoOther() throws {
    let topics: [TopicName] = try ["a", "b"].map { try TopicName("persistent://\($0)/ns/t") }
    var queue: IdleJobQueue = IdleJobQueue()
    func next(refusing tenant: String) -> TopicName? {
      queue.next(admits: { $0.tenant != tenant }, take: { namespace, _ in topics.filter { $0.namespace == namespace } })
    }
    queue.add([(topics[0].namespace, 0), (topics[1].namespace, 0)])
    #expect(next(refusing: "a") == topics[1])
    #expect(next(refusing: "a") == nil)
    #expect(!queue.isEmpty)
    #expect(next(refusing: "") == topics[0])
  }

  @Test func fourTenantsCannotReachTheCeiling() throws {
    var slots: IdleJobSlots = IdleJobSlots(width: 4, ceiling: 128)
    let start: NIODeadline = .uptimeNanoseconds(1)
    for name in try (0..<200).map({ try NamespaceName("t\($0 % 4)/\($0)") }) where slots.admits(name) {
      _ = slots.begin(in: name, now: start)
    }
    #expect(slots.hasRoom(now: start + .seconds(2)) && slots.admits(.publicDefault))
  }

  @Test func slowTopicsCountOnlyAgainstTheirNamespaceTheirTenantAndTheCeiling() throws {
    let names: [NamespaceName] = try ["a/1", "a/2", "a/3", "b/1"].map { try NamespaceName($0) }
    var slots: IdleJobSlots = IdleJobSlots(width: 2, ceiling: 5)
    let start: NIODeadline = .uptimeNanoseconds(1)
    let later: NIODeadline = start + .seconds(2)
    for _ in 0..<2 { _ = slots.begin(in: names[0], now: start) }
    #expect(!slots.hasRoom(now: start))
    #expect(slots.hasRoom(now: later))
    #expect(!slots.admits(names[0]))
    #expect(slots.admits(names[1]))
    for _ in 0..<2 { _ = slots.begin(in: names[1], now: start) }
    #expect(!slots.admits(names[2]))
    #expect(slots.admits(names[3]))
    let last: Int = slots.begin(in: names[3], now: start)
    #expect(!slots.hasRoom(now: later))
    slots.end(last)
    #expect(slots.hasRoom(now: later))
  }
}
