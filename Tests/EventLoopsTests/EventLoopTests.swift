import TestSupport
import EventLoops
import Testing

@Suite(.oneCore) struct EventLoopTests {
  private let group = MultiThreadedEventLoopGroup.singleton

  @Test func workRunsInOrder() async throws {
    let loop = group.next()
    let log = NIOLockedValueBox<[Int]>([])
    for number in 0..<3_000 {
      loop.execute {
        log.withLockedValue { $0.append(number) }
        if number == 2_999 { loop.execute { log.withLockedValue { $0.append(3_000) } } }
      }
    }
    try await loop.submit {}.get()
    try await loop.submit {}.get()
    #expect(log.withLockedValue { $0 } == Array(0...3_000))
  }

  @Test func manyThreadsHandOverAtOnce() async throws {
    let loop = group.next()
    let last = NIOLockedValueBox([Int](repeating: -1, count: 4))
    await withTaskGroup(of: Void.self) { tasks in
      for thread in 0..<4 {
        tasks.addTask {
          for number in 0..<20_000 {
            loop.execute {
              last.withLockedValue {
                #expect($0[thread] == number - 1)
                $0[thread] = number
              }
            }
          }
        }
      }
    }
    try await loop.submit {}.get()
    #expect(last.withLockedValue { $0 } == [Int](repeating: 19_999, count: 4))
  }

  @Test func timersRunInTheOrderOfTheirTimes() async throws {
    let loop = group.next()
    let log = NIOLockedValueBox<[Int]>([])
    let done = loop.makePromise(of: Void.self)
    let start = NIODeadline.now()
    loop.execute {
      let base = NIODeadline.now() + .milliseconds(5)
      for number in [3, 1, 2, 0] {
        loop.scheduleTask(deadline: base + .milliseconds(Int64(number))) { log.withLockedValue { $0.append(number) } }
      }
      let cancelled = loop.scheduleTask(deadline: base) { log.withLockedValue { $0.append(-1) } }
      for number in 10..<20 {
        loop.scheduleTask(deadline: base + .milliseconds(4)) { log.withLockedValue { $0.append(number) } }
      }
      loop.scheduleTask(deadline: base + .milliseconds(4)) { done.succeed() }
      cancelled.cancel()
    }
    try await done.futureResult.get()
    #expect(NIODeadline.now() - start >= .milliseconds(9))
    #expect(log.withLockedValue { $0 } == [0, 1, 2, 3] + Array(10..<20))
  }

  @Test func aRepeatedTaskEndsWhenItIsCancelledOrThrows() async throws {
    let loop = group.next()
    let (cancelled, thrown) = (loop.makePromise(of: Int.self), loop.makePromise(of: Int.self))
    let count = ManagedAtomic(0)
    loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(1)) { task in
      guard count.wrappingIncrementThenLoad(ordering: .relaxed) == 3 else { return }
      task.cancel()
      loop.scheduleTask(in: .milliseconds(10)) { cancelled.succeed(count.load(ordering: .relaxed)) }
    }
    let attempts = ManagedAtomic(0)
    loop.scheduleRepeatedTask(initialDelay: .zero, delay: .milliseconds(1)) { _ in
      attempts.wrappingIncrement(ordering: .relaxed)
      loop.scheduleTask(in: .milliseconds(10)) { thrown.succeed(attempts.load(ordering: .relaxed)) }
      throw EventLoopError.shutdown
    }
    #expect(try await cancelled.futureResult.get() == 3)
    #expect(try await thrown.futureResult.get() == 1)
  }

  @Test func aCancelledTimerLetsGoAtOnce() async throws {
    let loop = group.next()
    weak var held: Held?
    let timer: Scheduled<Void>
    do {
      let object = Held()
      held = object
      timer = loop.scheduleTask(in: .hours(1)) { _ = object }
    }
    #expect(held != nil)
    timer.cancel()
    try await loop.submit {}.get()
    #expect(held == nil)
  }

  @Test func theEndOfATurnComesOnceAfterEverything() async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let loop = group.next()
    let handler = EndOfTurn(loop)
    loop.execute {
      loop.atEndOfTurn(handler)
      loop.execute { loop.execute { handler.note("work") } }
    }
    #expect(try await handler.ended.futureResult.get() == ["work", "end"])
    try await group.shutdownGracefully()
  }

  private final class Held: Sendable {}

  private final class EndOfTurn: TurnEndHandler, Sendable {
    private let log = NIOLockedValueBox<[String]>([])
    let ended: EventLoopPromise<[String]>
    init(_ loop: any EventLoop) { ended = loop.makePromise() }
    func note(_ text: String) { log.withLockedValue { $0.append(text) } }
    func turnEnds() {
      note("end")
      ended.succeed(log.withLockedValue { $0 })
    }
  }

  /// Whoever goes on in the next turn lets everything that this one owes go first.
  @Test func theNextTurnIsBehindTheEndOfThisOne() async throws {
    final class End: TurnEndHandler {
      let log: NIOLockedValueBox<[String]>
      init(_ log: NIOLockedValueBox<[String]>) { self.log = log }
      func turnEnds() { log.withLockedValue { $0.append("end") } }
    }
    // A loop of its own: beside much of others' the turn may end earlier.
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let loop = group.next()
    let log = NIOLockedValueBox<[String]>([])
    let done = loop.makePromise(of: Void.self)
    loop.execute {
      loop.executeInNextTurn {
        log.withLockedValue { $0.append("next") }
        done.succeed(())
      }
      loop.execute { log.withLockedValue { $0.append("this") } }
      loop.atEndOfTurn(End(log))
    }
    try await done.futureResult.get()
    #expect(log.withLockedValue { $0 } == ["this", "end", "next"])
    try await group.shutdownGracefully()
  }
}
