import Catalog
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct CatchUpQueueTests {
  private func standby(_ number: Int) throws -> Standby {
    Standby(namespace: try NamespaceName("a/n\(number)"), region: "eu")
  }

  private func start(_ queue: inout CatchUpQueue<Int>) -> [Int] {
    var tickets: [Int] = []
    while let (_, ticket) = queue.next() { tickets.append(ticket) }
    return tickets
  }

  @Test func aSlowCatchUpDelaysOnlyItsOwnRepetition() throws {
    var queue = CatchUpQueue<Int>()
    queue.add(1, for: try standby(0))
    #expect(start(&queue) == [1])
    for (ticket, number) in [(2, 0), (3, 1), (4, 0)] { queue.add(ticket, for: try standby(number)) }
    #expect(start(&queue) == [3])
    queue.finish(try standby(1))
    #expect(start(&queue) == [])
    queue.finish(try standby(0))
    #expect(start(&queue) == [4])
  }

  @Test func aRepetitionWaitsBehindThoseThatHaveNotStarted() throws {
    var queue = CatchUpQueue<Int>()
    let limit = CatchUpQueue<Int>.mostAtOnce
    for number in 0...limit { queue.add(number, for: try standby(number)) }
    #expect(start(&queue) == Array(0..<limit))
    queue.add(-1, for: try standby(0))
    queue.finish(try standby(0))
    #expect(start(&queue) == [limit])
  }
}
