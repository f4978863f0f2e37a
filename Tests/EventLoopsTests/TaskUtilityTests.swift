import EventLoops
import TestSupport
import Testing

@Suite("Timeouts, limits, concurrent maps and pacers", .oneCore, .virtualTime)
struct TaskUtilityTests {
  private struct Failure: Error {}

  @Test func aTimeoutPassesOnResultsAndErrors() async throws {
    #expect(try await withTimeout(.seconds(1)) { 7 } == 7)
    await #expect(throws: Failure.self) { try await withTimeout(.seconds(1)) { throw Failure() } }
    await #expect(throws: TimeoutError.self) { try await withTimeout(.zero) { 7 } }
  }

  @Test(arguments: [true, false]) func aTimeoutDoesNotWaitForAbandonedWork(cancels: Bool) async throws {
    let start = NIODeadline.now()
    let (ends, end) = AsyncStream<Bool>.makeStream()
    await #expect(throws: TimeoutError.self) {
      try await withTimeout(.seconds(1), cancels: cancels) {
        await pauseUnlessCancelled(for: .seconds(10))
        end.yield(Task.isCancelled)
      }
    }
    #expect((TimeAmount.seconds(1) ..< .seconds(2)).contains(NIODeadline.now() - start))
    #expect(await ends.first { _ in true } == cancels)
  }

  @Test func aMapKeepsItsOrderItsLimitAndNilResults() async {
    let running = NIOLockedValueBox((now: 0, most: 0))
    let values: [Int?] = await (0..<6).concurrentMap(atOnce: 3) { number in
      running.withLockedValue { $0 = ($0.now + 1, max($0.most, $0.now + 1)) }
      await pauseUnlessCancelled(for: .seconds(6 - number))
      running.withLockedValue { $0.now -= 1 }
      return number == 2 ? nil : number
    }
    #expect(values == [0, 1, nil, 3, 4, 5])
    #expect(running.withLockedValue { $0.most } == 3)
  }

  @Test func theFirstFailureEndsAMap() async {
    let start = NIODeadline.now()
    await #expect(throws: Failure.self) {
      try await [30, 1, 30].concurrentMap { (seconds: Int64) -> Int64 in
        try await pause(for: .seconds(seconds))
        if seconds == 1 { throw Failure() }
        return seconds
      }
    }
    #expect(NIODeadline.now() - start < .seconds(2))
  }

  @Test func aCancelledWaiterNeitherRunsNorKeepsASlot() async throws {
    let limit = ConcurrencyLimit(1)
    let runs = NIOLockedValueBox(0)
    let attempt: @Sendable () async throws -> Void = { try await limit.withSlot { runs.withLockedValue { $0 += 1 } } }
    _ = try await limit.withSlot {
      await #expect(throws: TimeoutError.self) { try await withTimeout(.seconds(1), attempt) }
    }
    try await withTimeout(.seconds(1), attempt)
    #expect(runs.withLockedValue { $0 } == 1)
  }

  @Test func aPacerSpreadsBytesAndSavesNothingUp() {
    let start = NIODeadline.uptimeNanoseconds(1_000_000_000)
    var pacer = BytePacer(bytesPerSecond: 1000, longestCharge: .seconds(60))
    #expect(pacer.busyUntil(now: start) == nil)
    #expect(pacer.charge(500, now: start) == start..<start + .milliseconds(500))
    #expect(pacer.charge(500, now: start) == start + .milliseconds(500)..<start + .seconds(1))
    pacer.correct(by: -250)
    #expect(pacer.busyUntil(now: start) == start + .milliseconds(750))
    let later = start + .seconds(10)
    #expect(pacer.busyUntil(now: later) == nil)
    #expect(pacer.charge(1000, now: later) == later..<later + .seconds(1))
    #expect(pacer.charge(.max, now: later).upperBound == later + .seconds(61))
    var unlimited = BytePacer(bytesPerSecond: 0)
    unlimited.charge(.max, now: start)
    #expect(unlimited.busyUntil(now: start) == nil)
  }
}
