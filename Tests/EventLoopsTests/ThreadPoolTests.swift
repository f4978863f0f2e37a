import TestSupport
import EventLoops
import Testing

@Suite(.oneCore) struct ThreadPoolTests {
  private struct Failure: Error {}

  @Test func workRunsOnItsThreadsInOrder() async throws {
    let pool = NIOThreadPool(numberOfThreads: 1)
    let log = NIOLockedValueBox<[Int]>([])
    for number in 0..<100 { pool.submit { _ in log.withLockedValue { $0.append(number) } } }
    pool.start()
    #expect(try await pool.runIfActive { log.withLockedValue { $0.count } } == 100)
    #expect(log.withLockedValue { $0 } == Array(0..<100))
    await #expect(throws: Failure.self) { try await pool.runIfActive { throw Failure() } }
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    #expect(try await pool.runIfActive(eventLoop: loop) { loop.inEventLoop }.get() == false)
    try await pool.shutdownGracefully()
    await #expect(throws: CancellationError.self) { try await pool.runIfActive {} }
  }

  @Test func noWorkWaitsWhileAThreadSleeps() async throws {
    let pool = NIOThreadPool(numberOfThreads: 4)
    pool.start()
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    for _ in 0..<500 {
      let (begun, haveAllBegun) = (NIOLockedValueBox(0), ConditionLock(value: false))
      let jobs = (0..<4).map { _ in
        pool.runIfActive(eventLoop: loop) {
          let count = begun.withLockedValue { count in
            count += 1
            return count
          }
          if count == 4 {
            haveAllBegun.lock()
          } else if !haveAllBegun.lock(whenValue: true, timeoutSeconds: 20) {
            throw Failure()
          }
          haveAllBegun.unlock(withValue: true)
        }
      }
      for job in jobs { try await job.get() }
    }
    try await pool.shutdownGracefully()
  }

  @Test func whatWaitsAtTheEndIsTold() async throws {
    let pool = NIOThreadPool(numberOfThreads: 2)
    pool.start()
    let gate = ConditionLock(value: 0)
    let states = NIOLockedValueBox<[NIOThreadPool.WorkItemState]>([])
    for _ in 0..<2 {
      pool.submit { state in
        gate.lock()
        gate.unlock(withValue: 1)
        states.withLockedValue { $0.append(state) }
        gate.lock(whenValue: 2)
        gate.unlock()
      }
    }
    while states.withLockedValue({ $0.count }) < 2 { await Task.yield() }
    pool.submit { state in states.withLockedValue { $0.append(state) } }
    let ended = NIOThreadPool.singleton.runIfActive(eventLoop: MultiThreadedEventLoopGroup.singleton.next()) {}
    pool.shutdownGracefully { _ in
      gate.lock()
      gate.unlock(withValue: 3)
    }
    gate.lock()
    gate.unlock(withValue: 2)
    gate.lock(whenValue: 3)
    gate.unlock()
    try await ended.get()
    #expect(states.withLockedValue { $0 } == [.active, .active, .cancelled])
  }

  @Test func withinAWorldItRunsInVirtualTime() throws {
    let world = World()
    let loop = world.makeLoop()
    let time = try world.run(on: loop) {
      try await pause(for: .hours(1))
      return try await NIOThreadPool.singleton.runIfActive { NIODeadline.now() }
    }
    #expect(time == world.now)
  }
}
