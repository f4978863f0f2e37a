import EventLoops
import Testing

struct MemoryBudgetTests {
  private let entry = 4 << 20

  /// Takes entries until the share must wait, and returns how many it got.
  private func fill(_ share: MemoryBudget.Share) -> Int {
    var count = 0
    while share.take(entry) { count += 1 }
    return count
  }

  @Test func aThousandStalledHoldersLeaveRoom() {
    let budget = MemoryBudget(limit: 64 << 20)
    #expect(!budget.isTight)
    for _ in 0..<1000 { #expect(budget.common.take(max(MemoryBudget.smallPiece, budget.spare))) }
    #expect(budget.isTight && budget.bytesInUse < 48 << 20)
  }

  @Test func requestsWaitInOrderButTinyOnesPass() {
    let (budget, order) = (MemoryBudget(limit: 1 << 20), NIOLockedValueBox<[Int]>([]))
    let share = budget.share(of: "a/b")
    #expect(share.take(1 << 20) && !share.take(100_000))
    for number in 0..<2 { share.wait(for: 5 << 20) { order.withLockedValue { $0.append(number) } } }
    #expect(share.take(100))
    share.charge(-(1 << 20) - 100)
    #expect(order.withLockedValue { $0 } == [0], "a request above the limit fits alone")
    for _ in 0..<2 { share.charge(-(5 << 20)) }
    #expect(order.withLockedValue { $0 } == [0, 1] && budget.bytesInUse == 0 && !budget.hasWaiters)
  }

  @Test func aLoneTenantReachesTheLimitAndLeavesRoomForAnother() {
    let budget = MemoryBudget(limit: 170 << 20)
    let (loud, quiet) = (budget.share(of: "loud/a"), budget.share(of: "quiet/a"))
    #expect(fill(loud) == 42)
    #expect(fill(quiet) == 5)
    #expect(budget.bytesInUse <= budget.limit + budget.limit / 8)
  }

  @Test func freedMemoryGoesToTheTenantThatHoldsTheLeast() {
    let (budget, order) = (MemoryBudget(limit: 64 << 20), NIOLockedValueBox<[String]>([]))
    let (loud, quiet) = (budget.share(of: "loud/a"), budget.share(of: "quiet/a"))
    let held = fill(loud)
    #expect(fill(quiet) > 0)
    for (name, share) in [("loud", loud), ("quiet", quiet)] {
      for _ in 0..<3 { share.wait(for: entry) { order.withLockedValue { $0.append(name) } } }
    }
    for _ in 0..<held { loud.charge(-entry) }
    #expect(order.withLockedValue { $0 } == ["quiet", "quiet", "quiet", "loud", "loud", "loud"])
  }

  @Test func manyNamespacesOfOneTenantAreBoundedAndDoNotStopAQuietTenant() {
    let budget = MemoryBudget(limit: 64 << 20)
    let shares = (0..<100).map { budget.share(of: "loud/\($0)") }
    let counts = shares.map(fill)
    #expect(counts[1] == 1, "a namespace that holds nothing gets one entry")
    #expect(budget.bytesInUse <= 96 << 20)
    shares[0].wait(for: entry) {}
    shares[0].charge(100 << 20)
    #expect(budget.hasWaiters && budget.share(of: "quiet/a").take(128 << 10))
  }

  @Test func aQuietTenantIsServedBeforeTheNextNamespaceOfALoudOne() {
    let (budget, order) = (MemoryBudget(limit: 64 << 20), NIOLockedValueBox<[String]>([]))
    let shares = (0..<40).map { budget.share(of: "loud/\($0)") }
    for share in shares {
      _ = fill(share)
      share.wait(for: entry) { order.withLockedValue { $0.append("loud") } }
    }
    let others = (0..<10).map { fill(budget.share(of: "other\($0)/a")) }
    #expect(others.prefix(3) == [1, 1, 1], "the loud tenant has left them a reserve")
    budget.share(of: "quiet/a").wait(for: entry) { order.withLockedValue { $0.append("quiet") } }
    #expect(order.withLockedValue { $0 }.isEmpty)
    shares[1].charge(-entry)
    #expect(order.withLockedValue { $0 } == ["quiet"])
  }

  @Test func aReservationReturnsItsBytesOnce() {
    let budget = MemoryBudget(limit: 1 << 20)
    var copies = Array(repeating: MemoryBudget.Reservation(charging: 500, to: budget.common), count: 2)
    copies.removeLast()
    #expect(budget.bytesInUse == 500)
    copies.removeLast()
    #expect(budget.bytesInUse == 0)
  }
}
