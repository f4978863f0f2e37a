import Catalog
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct IdleJobQueueTests {
  @Test func aNamespaceDoesNotWaitForThePassOfAnother() throws {
    let large: [TopicName] = try (0..<4).map { try TopicName("persistent://a/large/\($0)") }
    let small: TopicName = try TopicName("persistent://a/small/t")
    var queue: IdleJobQueue = IdleJobQueue()
    func next() -> TopicName? {
      queue.next { $0 == small.namespace ? [small] : Array($1 == 0 ? large[..<2] : large[2...]) }
    }
    queue.add([(large[0].namespace, 0), (large[0].namespace, 1)])
    #expect(next() == large[0])
    queue.add([(large[0].namespace, 0), (small.namespace, 9)])
    let rest: [TopicName] = (0..<9).compactMap { _ in next() }
    #expect(rest == [small, large[1], large[2], large[3]])
  }
}
