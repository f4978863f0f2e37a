import Catalog
import EventLoops
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct LoadScheduleTests {
  private let now: NIODeadline = .uptimeNanoseconds(1)
  private let limits: LoadSchedule.Limits = .init(urgent: 2, background: 3, yielding: 1, stallTime: .seconds(2))
  private let topics: [TopicName]

  init() throws { topics = try (0..<8).map { try TopicName("t\($0)") } }

  @Test func aClientOvertakesQueuedLoads() {
    var schedule: LoadSchedule = LoadSchedule(limits: limits)
    let tickets: [LoadSchedule.Ticket] = topics.prefix(6).map { schedule.add($0) }
    #expect(schedule.start(now: now) == Array(tickets[..<3]))
    schedule.clientArrived(for: topics[7])
    let urgent: LoadSchedule.Ticket = schedule.add(topics[7])
    #expect(schedule.start(now: now) == [urgent])

    // The other loads slow down, but do not stop.
    for ticket in tickets[..<2] { schedule.finish(ticket) }
    #expect(schedule.start(now: now) == [])
    schedule.finish(tickets[2])
    #expect(schedule.start(now: now) == [tickets[3]])
    schedule.finish(urgent)
    schedule.clientLeft(topics[7])
    #expect(schedule.start(now: now) == Array(tickets[4...]))
    #expect(schedule.nextStall == nil)
  }

  @Test func otherLoadsYieldToAClientWhoseLoadIsSlow() {
    var schedule: LoadSchedule = LoadSchedule(limits: limits)
    schedule.clientArrived(for: topics[0])
    let tickets: [LoadSchedule.Ticket] = topics.map { schedule.add($0) }
    #expect(schedule.start(now: now) == Array(tickets[..<2]))
    let later: NIODeadline = now + limits.stallTime
    #expect(schedule.nextStall == later)
    schedule.dropStalled(now: later)
    #expect(schedule.start(now: later) == [tickets[2]])
  }

  @Test func aQueuedLoadIsPromotedAndStartsOnce() {
    var schedule: LoadSchedule = LoadSchedule(limits: limits)
    let tickets: [LoadSchedule.Ticket] = topics.prefix(5).map { schedule.add($0) }
    let first: [LoadSchedule.Ticket] = schedule.start(now: now)
    for _ in 0..<2 { schedule.clientArrived(for: topics[4]) }
    #expect(schedule.start(now: now) == [tickets[4]])
    for ticket in first + [tickets[4]] { schedule.finish(ticket) }
    #expect(schedule.start(now: now) == [tickets[3]])
  }

  @Test func clientsAreServedInOrderAndPriorityEndsWithTheLastClient() {
    var schedule: LoadSchedule = LoadSchedule(limits: limits)
    for topic in topics.prefix(4) + [topics[2]] { schedule.clientArrived(for: topic) }
    for topic in topics[2...3] { schedule.clientLeft(topic) }
    let tickets: [LoadSchedule.Ticket] = topics.prefix(4).map { schedule.add($0) }
    #expect(schedule.start(now: now) == [tickets[0], tickets[1], tickets[3]])
    schedule.finish(tickets[0])
    #expect(schedule.start(now: now) == [tickets[2]])
  }

  @Test(.virtualTime) func stalledLoadsDoNotBlockTheQueueAndClosingFailsTheRest() async throws {
    let queue: TopicLoadQueue = TopicLoadQueue(
      limits: .init(background: 1, stallTime: .seconds(2)), on: testLoops.next())
    let start: NIODeadline = .now()
    for topic in topics.prefix(3) { _ = try await queue.enter(topic) }
    #expect(NIODeadline.now() - start >= .seconds(4))

    let queued: Task<LoadSchedule.Ticket, any Error> = Task(on: testLoops.next()) { try await queue.enter(topics[3]) }
    _ = try await queue.prioritizing(topics[4]) { try await queue.enter(topics[4]) }
    #expect(NIODeadline.now() - start < .seconds(5))
    queue.close()
    await #expect(throws: BrokerError.self) { try await queued.value }
    await #expect(throws: BrokerError.self) { try await queue.enter(topics[5]) }
  }
}
