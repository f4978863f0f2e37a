import EventLoops
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct InactiveQuestionTests {
  @Test func oneTenantsInactiveTopicsLeaveRoomForAnothers() {
    var slots = FairSlots(InactiveTopicDeleter.questionLimits)
    var tickets: [Int] = []
    for path in ["a/1", "b/1", "c/1"] {
      for _ in 0..<200 { tickets.append(slots.request(for: SlotOwner(path: path))) }
    }
    let held: [Int] = tickets.indices.filter { slots.holds(tickets[$0]) }
    let expected: [Int] = Array(0..<64) + Array(200..<264)
    #expect(held == expected)
    let granted: [Int] = slots.end(tickets[0])
    #expect(granted == [tickets[400]], "the tenant without a slot is next")
  }
}
