import EventLoops
import Testing

@testable import TopicLog

struct StorageScheduleTests {
  /// A disk that serves requests in order, and owners that always have another request.
  private struct Model {
    var schedule = StorageSchedule(maximum: 64 << 20)
    var now = NIODeadline.uptimeNanoseconds(1_000_000_000)
    var served: [String: Int] = [:]
    var latencies: [TimeAmount] = []
    /// Whether the schedule is told of the flood, as in a standalone region.
    var seesAllLoad = false
    private var freeAt = NIODeadline.distantPast
    private var places: [Int: String] = [:]
    private var flights: [(ticket: Int, owner: String, start: NIODeadline, end: NIODeadline)] = []
    private static let cost = 256_000

    mutating func flood(as owner: String) {
      if seesAllLoad { schedule.note(.publish(namespace: 1, isHeavy: true), now: now) }
      places[schedule.wait(cost: Self.cost, for: SlotOwner(path: owner), now: now)] = owner
    }

    mutating func run(seconds: Int64, megabytesPerSecond: Int64, sync: TimeAmount) {
      (served, latencies) = ([:], [])
      let end = now + .seconds(seconds)
      while now < end {
        while case let granted = schedule.takeGranted(), !granted.isEmpty {
          for (place, ticket) in granted {
            let owner = places.removeValue(forKey: place) ?? ""
            freeAt = max(freeAt, now) + .microseconds(Int64(Self.cost) / megabytesPerSecond)
            flights.append((ticket, owner, now, freeAt + sync))
            flood(as: owner)
          }
        }
        let flight = flights.removeFirst()
        now = max(now, flight.end)
        served[String(flight.owner.prefix(1)), default: 0] += Self.cost
        latencies.append(now - flight.start)
        schedule.finish(flight.ticket, isWrite: true, now: now) { [now] in Int64(now.uptimeNanoseconds / 1_000_000) }
      }
    }
  }

  @Test(arguments: [(20, 1), (200, 1), (200, 30)] as [(Int64, Int64)])
  func theDiskStaysBusyAndItsQueueShort(rate: Int64, syncMs: Int64) {
    var model = Model()
    model.flood(as: "a/x")
    for seconds: Int64 in [14, 8] { model.run(seconds: seconds, megabytesPerSecond: rate, sync: .milliseconds(syncMs)) }
    #expect(model.served["a", default: 0] > Int(rate) * 8 * 850_000)
    #expect(model.latencies.max() ?? .zero < .milliseconds(25 + 3 * syncMs + 1500 / rate))
  }

  @Test(arguments: [(10, 900_000...1_500_000), (200, 5_000_000...8_000_000)] as [(Int64, ClosedRange<Int>)])
  func aLonePublisherGetsALargerWindowUntilAnotherComes(rate: Int64, sizes: ClosedRange<Int>) {
    var model = Model()
    model.seesAllLoad = true
    model.flood(as: "a/x")
    for seconds: Int64 in [6, 4] { model.run(seconds: seconds, megabytesPerSecond: rate, sync: .milliseconds(1)) }
    let size = model.schedule.window.size
    #expect(sizes.contains(size))
    #expect(model.latencies.max() ?? .zero < model.schedule.stallTime)
    model.schedule.note(.publish(namespace: 2, isHeavy: false), now: model.now)
    #expect(model.schedule.window.size < size / 2)
  }

  @Test(arguments: [StorageContention.Use.publish(namespace: 2, isHeavy: false), .other])
  func oneUsePerSecondIsCompetition(use: StorageContention.Use) {
    var contention = StorageContention()
    var alone: [Int64] = []
    for second: Int64 in 0..<20 {
      let now = NIODeadline.uptimeNanoseconds(1) + .seconds(second)
      if second < 12 || second > 15 { contention.note(.publish(namespace: 1, isHeavy: second > 0), now: now) }
      if (3...12).contains(second) { contention.note(use, now: now) }
      if contention.hasLonePublisher(at: now + .milliseconds(999)) { alone.append(second) }
    }
    #expect(alone == [1, 2, 17, 18, 19])
    #expect(!contention.hasLonePublisher(at: .uptimeNanoseconds(1) + .seconds(24)))
  }

  @Test func tenantsShareEquallyWhateverTheyOpen() {
    var model = Model()
    model.flood(as: "a/x")
    for number in 0..<30 { model.flood(as: "b/\(number % 10)") }
    model.run(seconds: 4, megabytesPerSecond: 200, sync: .milliseconds(1))
    let ratio = Double(model.served["b", default: 0]) / Double(model.served["a", default: 1])
    #expect(ratio > 0.8 && ratio < 1.25)
  }

  @Test func sparseRequestsPassAndStuckOnesLeaveTheWindow() throws {
    var schedule = StorageSchedule(maximum: 1000)
    let start = NIODeadline.uptimeNanoseconds(1)
    let stuck = schedule.charge(cost: 1000, now: start)
    #expect(schedule.enter(cost: 500, isSparse: false, now: start) == nil)
    let places = (0..<2).map { _ in schedule.wait(cost: 500, for: SlotOwner(path: "a/x"), now: start) }
    #expect(schedule.takeGranted().map(\.place) == [places[0]])
    #expect(schedule.enter(cost: 10, isSparse: true, now: start) != nil)
    let later = start + schedule.stallTime
    schedule.dropStalled(now: later)
    let granted = schedule.takeGranted()
    #expect(granted.map(\.place) == [places[1]])
    for ticket in [stuck] + granted.map(\.ticket) { schedule.finish(ticket, isWrite: nil, now: later) { 0 } }
    #expect(schedule.costInFlight == 0 && !schedule.hasWaiters)
  }
}
