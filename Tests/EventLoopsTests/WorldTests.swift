import TestSupport
import EventLoops
import Testing

@Suite(.oneCore) struct WorldTests {
  @Test func timeMovesWhenItIsTold() {
    let world = World()
    let loop = world.makeLoop()
    let log = NIOLockedValueBox<[String]>([])
    #expect(loop.inEventLoop)
    loop.scheduleTask(in: .seconds(2)) { log.withLockedValue { $0.append("2 s") } }
    loop.scheduleTask(in: .seconds(1)) { log.withLockedValue { $0.append("1 s") } }
    loop.execute { log.withLockedValue { $0.append("now") } }
    world.run()
    #expect(log.withLockedValue { $0 } == ["now"])
    world.advanceTime(by: .milliseconds(1_500))
    #expect(log.withLockedValue { $0 } == ["now", "1 s"])
    world.advanceTime(by: .milliseconds(500))
    #expect(log.withLockedValue { $0 } == ["now", "1 s", "2 s"])
  }

  @Test func theSameSeedGivesTheSameRun() throws {
    func run(seed: UInt64) throws -> [String] {
      let world = World(seed: seed)
      let loops = (0..<3).map { _ in world.makeLoop() }
      let log = NIOLockedValueBox<[String]>([])
      _ = try world.run(on: loops[0]) {
        await withTaskGroup(of: Void.self) { group in
          for (number, loop) in loops.enumerated() {
            group.addTask(executorPreference: loop) {
              for step in 0..<5 {
                var chance = Chance()
                try? await pause(for: .milliseconds(.random(in: 1...3_600_000, using: &chance)))
                log.withLockedValue { $0.append("\(number).\(step) \(NIODeadline.now()) \(WallClock.nowMs())") }
              }
            }
          }
        }
      }
      return log.withLockedValue { $0 }
    }
    let first = try run(seed: 1)
    #expect(first.count == 15)
    #expect(try run(seed: 1) == first)
    #expect(try run(seed: 2) != first)
  }

  @Test(.virtualTime) func aTestInAWorldIsStillTheCurrentTest() async throws {
    let start = NIODeadline.now()
    try await pause(for: .minutes(30))
    #expect(.now() - start == .minutes(30))
    #expect(Test.current?.name == "aTestInAWorldIsStillTheCurrentTest()")
  }

  @Test(.virtualTime) func threadsAreEndedWithoutLeavingTheWorld() async throws {
    let (group, pool) = (MultiThreadedEventLoopGroup(numberOfThreads: 1), NIOThreadPool(numberOfThreads: 1))
    pool.start()
    try await pool.shutdownGracefully()
    try await group.shutdownGracefully()
    #expect(VirtualProcess.current != nil)
  }

  @Test func whatWaitsForNothingIsFound() throws {
    let world = World()
    let loop = world.makeLoop()
    let promise = loop.makePromise(of: Int.self)
    #expect(try world.run(on: loop) { try await promise.futureResult.get() } == nil)
    promise.succeed(1)
    #expect(try world.run(on: loop) { try await promise.futureResult.get() } == 1)
    #expect(try world.run(on: loop, limit: .seconds(1)) { try await pause(for: .seconds(2)) } == nil)
  }
}
