import Catalog
import EventLoops
import Testing

@testable import Broker

struct LoadFairnessTests {
  @Test func slowLoadsAreBoundedAndLeaveRoomForAnotherTenant() throws {
    var schedule = LoadSchedule(limits: LoadSchedule.Limits(urgent: 4, stalled: 4))
    func ask(_ name: String) throws -> LoadSchedule.Ticket {
      let topic = try TopicName("persistent://\(name)")
      schedule.clientArrived(for: topic)
      return schedule.add(topic)
    }
    for number in 0..<100 { _ = try ask("loud/data/t\(number)") }
    var (now, started) = (NIODeadline.uptimeNanoseconds(0), 0)
    for _ in 0..<10 {
      started += schedule.start(now: now).count
      now = now + .seconds(6)
      schedule.dropStalled(now: now)
    }
    #expect(started == 8)
    let quiet = try ask("quiet/data/t")
    let next = schedule.start(now: now)
    #expect(next == [quiet])
  }
}
