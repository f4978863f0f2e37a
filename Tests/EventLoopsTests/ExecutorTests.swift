import TestSupport
import EventLoops
import Testing

@Suite(.oneCore) struct ExecutorTests {
  private let loop = MultiThreadedEventLoopGroup.singleton.next()

  actor Counter {
    let loop: any EventLoop
    var count = 0
    nonisolated var unownedExecutor: UnownedSerialExecutor { loop.asUnownedSerialExecutor() }
    init(_ loop: any EventLoop) { self.loop = loop }
    func add() {
      loop.assertInEventLoop()
      count += 1
    }
    func startTask() -> Task<Bool, Never> {
      Task(on: loop) {
        add(); return loop.inEventLoop
      }
    }
    func waits() async throws -> Bool {
      let value = try await loop.submit { 1 }.get()
      try await pause(for: .microseconds(10))
      return value == 1 && loop.inEventLoop
    }
  }

  @Test func anActorLivesOnItsLoop() async throws {
    let counter = Counter(loop)
    await withTaskGroup(of: Void.self) { group in
      for _ in 0..<100 { group.addTask { await counter.add() } }
    }
    #expect(await counter.startTask().value)
    #expect(await counter.count == 101)
    #expect(try await counter.waits())
  }

  @Test func aClosureOnTheLoopIsInTheActor() async throws {
    let counter = Counter(loop)
    let count = try await loop.submit {
      counter.assumeIsolated { counter in
        counter.add()
        return counter.count
      }
    }.get()
    #expect(count == 1)
  }

  @Test func aTaskAndItsChildrenRunOnTheLoop() async throws {
    let loop = loop
    let places = await Task(on: loop) {
      async let child = loop.inEventLoop
      return [loop.inEventLoop, await child]
    }.value
    #expect(places == [true, true])
    #expect(try await loop.makeFutureWithTask { loop.inEventLoop }.get())
  }

  @Test func aPauseEndsInTimeOrWhenItsTaskIsCancelled() async throws {
    let start = NIODeadline.now()
    try await pause(for: .milliseconds(5))
    #expect(NIODeadline.now() - start >= .milliseconds(5))
    for loop in [nil, self.loop] {
      let body: @Sendable () async throws -> Void = { try await pause(for: .hours(1)) }
      let task = loop.map { Task(on: $0, operation: body) } ?? Task(operation: body)
      task.cancel()
      await #expect(throws: CancellationError.self) { try await task.value }
    }

  }

  @Test func aTaskRunsToItsFirstWaitBeforeTheNextOne() async throws {
    let loop = loop
    let log = NIOLockedValueBox<[Int]>([])
    @Sendable func deeper(_ number: Int) async { log.withLockedValue { $0.append(number) } }
    try await loop.submit {
      for number in 0..<3 {
        Task(on: loop) {
          await deeper(number)
          await withTaskExecutorPreference(loop) { await deeper(number) }
        }
      }
    }.get()
    try await loop.submit {}.get()
    #expect(log.withLockedValue { $0 } == [0, 0, 1, 1, 2, 2])
  }

  @Test func aCancellationAtAnyMomentEndsAPause() async {
    await withTaskGroup(of: Void.self) { group in
      for number in 0..<2_000 {
        let task = Task { try await pause(for: .hours(1)) }
        group.addTask {
          for _ in 0..<number % 20 { await Task.yield() }
          task.cancel()
          await #expect(throws: CancellationError.self) { try await task.value }
        }
      }
    }
  }
}
