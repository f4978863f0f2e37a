import EventLoops
import Glibc
import TestSupport
import Testing

@Suite(.oneCore, .timeLimit(.minutes(1))) struct StandInTests {
  private func withLoops(
    _ count: Int = 2, standIn: Bool = true, _ body: ([any EventLoop]) async throws -> Void
  ) async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: count, standIn: standIn)
    try await body(Array(group.makeIterator()))
    try await group.shutdownGracefully()
  }

  /// The first loop wakes from a sleep and gives the second `work`. Returns whether its own thread ran that.
  private func handOver(_ loops: [any EventLoop], _ work: @escaping @Sendable () -> Void = {}) async throws -> Bool {
    let done = loops[0].makePromise(of: Bool.self)
    loops[0].scheduleTask(in: .milliseconds(2)) {
      let thread = pthread_self()
      loops[1].execute {
        #expect(loops[1].inEventLoop && !loops[0].inEventLoop)
        work()
        done.succeed(pthread_self() == thread)
      }
    }
    return try await done.futureResult.get()
  }

  /// Stands for a long task: it keeps its loop for five times the 200 µs that a loop may spare.
  private static func useUpSpareTime() {
    let end = NIODeadline.now() + .milliseconds(1)
    while .now() < end {}
  }

  /// A thread that loses its processor has no time to spare.
  private func standIn(_ loops: [any EventLoop], _ work: @escaping @Sendable () -> Void = {}) async throws {
    while try await !handOver(loops, work) {}
  }

  @Test func aLoopWithTimeRunsWhatItHandsOver() async throws {
    try await withLoops { loops in
      try await standIn(loops)
      let isItself = try await loops[0].submit { loops[0].inEventLoop && !loops[1].inEventLoop }.get()
      #expect(isItself)
    }
  }

  @Test func notUnlessTheGroupSaysSo() async throws {
    try await withLoops(standIn: false) { loops in
      for _ in 0..<20 {
        let isOnSameThread = try await handOver(loops)
        #expect(!isOnSameThread)
      }
    }
  }

  @Test func timersAndLongWorkAreLeftToTheLoopsOwnThread() async throws {
    try await withLoops { loops in
      let (begun, ended) = (ManagedAtomic(0), ManagedAtomic(0))
      try await standIn(loops) {
        begun.wrappingIncrement(ordering: .relaxed)
        loops[1].scheduleTask(in: .milliseconds(20)) { ended.wrappingIncrement(ordering: .relaxed) }
      }
      await eventually { ended.load(ordering: .relaxed) == begun.load(ordering: .relaxed) }
      try await standIn(loops) {
        begun.wrappingIncrement(ordering: .relaxed)
        loops[1].executeInNextTurn { ended.wrappingIncrement(ordering: .relaxed) }
        Self.useUpSpareTime()
      }
      await eventually { ended.load(ordering: .relaxed) == begun.load(ordering: .relaxed) }
    }
  }

  @Test func aLongTurnKeepsNoOtherLoopWaiting() async throws {
    try await withLoops { loops in
      let (hasRun, done) = (ManagedAtomic(false), loops[0].makePromise(of: Bool.self))
      loops[0].scheduleTask(in: .milliseconds(2)) {
        loops[1].execute { hasRun.store(true, ordering: .relaxed) }
        Self.useUpSpareTime()
        loops[0].execute {
          let limit = NIODeadline.now() + .seconds(20)
          while !hasRun.load(ordering: .relaxed), .now() < limit { sched_yield() }
          done.succeed(hasRun.load(ordering: .relaxed))
        }
      }
      let hasRunMeanwhile = try await done.futureResult.get()
      #expect(hasRunMeanwhile)
    }
  }

  @Test func noLoopRunsTwiceAtATimeAndNothingIsLost() async throws {
    @Sendable func pass(
      _ left: Int, _ loops: [any EventLoop], _ busy: [ManagedAtomic<Bool>], _ done: EventLoopPromise<Void>
    ) {
      let index = left * left / 3 % loops.count
      let step: @Sendable () -> Void = {
        #expect(!busy[index].exchange(true, ordering: .relaxed))
        if left == 0 { done.succeed(()) } else { pass(left - 1, loops, busy, done) }
        busy[index].store(false, ordering: .relaxed)
      }
      if left % 8 == 0 { loops[index].scheduleTask(in: .microseconds(700), step) } else { loops[index].execute(step) }
    }
    try await withLoops(4) { loops in
      let busy = loops.map { _ in ManagedAtomic(false) }
      let ends = (0..<3).map { _ in loops[0].makePromise(of: Void.self) }
      for (number, end) in ends.enumerated() { pass(4000 + number, loops, busy, end) }
      for end in ends { try await end.futureResult.get() }
    }
  }
}
