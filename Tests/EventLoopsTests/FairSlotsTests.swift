import EventLoops
import TestSupport
import Testing

@Suite("Slots that tenants share", .oneCore, .virtualTime)
struct FairSlotsTests {
  private func request(_ path: String, store: String = "", cost: Int = 1, in slots: inout FairSlots) -> Int {
    slots.request(for: SlotOwner(path: path, store: store), cost: cost)
  }

  @Test func tenantsTakeTurnsAndThenTheirNamespaces() {
    var slots = FairSlots(.init(total: 1))
    var paths: [Int: String] = [:]
    for path in ["a/1", "a/1", "a/1", "a/2", "b/1", "b/1"] { paths[request(path, in: &slots)] = path }
    var (order, holder): ([String], Int?) = ([], paths.keys.min())
    while let ticket = holder {
      order.append(paths[ticket] ?? "")
      holder = slots.end(ticket).first
    }
    #expect(order == ["a/1", "b/1", "a/2", "b/1", "a/1", "a/1"])
  }

  @Test func eachLimitLeavesRoomForOthers() {
    var slots = FairSlots(.init(total: 5, tenant: 3, namespace: 2, store: 1))
    let wanted = [
      ("a/1", "p"), ("a/1", "p"), ("a/1", "q"), ("a/1", "r"), ("a/2", "s"), ("a/3", "t"), ("b/1", "r"), ("c/1", "t"),
      ("d/1", "u"),
    ]
    let tickets: [Int] = wanted.map { request($0.0, store: $0.1, in: &slots) }
    let held: [Bool] = tickets.map { slots.holds($0) }
    #expect(held == [true, false, true, false, true, false, true, true, false])
  }

  @Test func aCostlyRequestIsAdmittedAndAWithdrawnOneIsNot() {
    var slots = FairSlots(.init(total: 4))
    let large: Int = request("a/1", cost: 9, in: &slots)
    let small: [Int] = (0..<3).map { _ in request("b/1", in: &slots) }
    let afterWithdrawal: [Int] = slots.end(small[1])
    let afterRelease: [Int] = slots.end(large)
    #expect(afterWithdrawal.isEmpty)
    #expect(afterRelease == [small[0], small[2]])
    #expect(!slots.hasWaiters)
  }

  @Test(arguments: ["a/2", "b/1"]) func onlyTheNewestOfSeveralSlotsIsSurplus(other: String) {
    var slots = FairSlots(.init(total: 2))
    let own: [Int] = (0..<3).map { _ in request("a/1", in: &slots) }
    #expect(!slots.isSurplus(own[1]))
    let waiting: Int = request(other, in: &slots)
    #expect(!slots.isSurplus(own[0]))
    #expect(slots.isSurplus(own[1]))
    let granted: [Int] = slots.end(own[1])
    #expect(granted == [waiting])
    #expect(!slots.isSurplus(own[0]))
    #expect(!slots.isSurplus(waiting))
  }

  @Test func aCancelledWaiterNeitherRunsNorKeepsASlot() async throws {
    let limit = FairLimit(.init(total: 1))
    let owner = SlotOwner(path: "a/1")
    let runs = NIOLockedValueBox(0)
    let attempt: @Sendable () async throws -> Void = {
      try await limit.withSlot(for: owner) { _ in runs.withLockedValue { $0 += 1 } }
    }
    _ = try await limit.withSlot(for: owner) { _ in
      await #expect(throws: TimeoutError.self) { try await withTimeout(.seconds(1), attempt) }
    }
    try await withTimeout(.seconds(1), attempt)
    #expect(runs.withLockedValue { $0 } == 1)
  }
}
