import EventLoops
import Testing

struct MemoryBudgetTests {
  @Test func aThousandStalledHoldersLeaveRoom() {
    let budget = MemoryBudget(limit: 64 << 20)
    #expect(!budget.isTight)
    for _ in 0..<1000 { #expect(budget.take(max(MemoryBudget.smallPiece, budget.spare))) }
    #expect(budget.isTight && budget.bytesInUse < 48 << 20)
  }

  @Test func requestsWaitInOrderButTinyOnesPass() {
    let (budget, order) = (MemoryBudget(limit: 1 << 20), NIOLockedValueBox<[Int]>([]))
    #expect(budget.take(1 << 20) && !budget.take(100_000))
    for number in 0..<2 { budget.wait(for: 5 << 20) { order.withLockedValue { $0.append(number) } } }
    #expect(budget.take(100))
    budget.charge(-(1 << 20) - 100)
    #expect(order.withLockedValue { $0 } == [0], "a request above the limit fits alone")
    for _ in 0..<2 { budget.charge(-(5 << 20)) }
    #expect(order.withLockedValue { $0 } == [0, 1] && budget.bytesInUse == 0 && !budget.hasWaiters)
  }
}
