import TestSupport
import EventLoops
import Testing

@Suite(.oneCore) struct ShutdownTests {
  private final class Held: Sendable {}

  @Test func aLoopEndsWithWorkOutstanding() async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 2)
    let loop = group.next()
    weak var held: Held?
    do {
      let object = Held()
      held = object
      loop.scheduleTask(in: .hours(1)) { _ = object }
      loop.scheduleRepeatedTask(initialDelay: .hours(1), delay: .hours(1)) { _ in _ = object }
    }
    let pausing = Task(on: loop) { try await pause(for: .hours(1)) }
    let answer = loop.submit { 1 }
    try await group.shutdownGracefully()
    #expect(try await answer.get() == 1)
    await #expect(throws: CancellationError.self) { try await pausing.value }
    #expect(held == nil)
  }

  @Test func whatComesAfterTheEndStillRuns() async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let loop = group.next()
    try group.syncShutdownGracefully()
    for _ in 0..<50 { #expect(try await loop.submit { loop.inEventLoop }.get()) }
    #expect(await Task(on: loop) { loop.inEventLoop }.value)
    await #expect(throws: CancellationError.self) {
      try await Task(on: loop) { try await pause(for: .milliseconds(1)) }.value
    }
  }

  @Test func aGroupGivesEachLoopInItsTurn() throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 3)
    let loops = Array(group.makeIterator())
    #expect(loops.count == 3)
    #expect((0..<6).map { _ in group.next() }.map(ObjectIdentifier.init) == (loops + loops).map(ObjectIdentifier.init))
    let any = try loops[1].submit { group.any() === loops[1] }.wait()
    #expect(any)
    try group.syncShutdownGracefully()
    #expect(MultiThreadedEventLoopGroup.recommendedCount(cores: 2) == 2)
    #expect(MultiThreadedEventLoopGroup.recommendedCount(cores: 16) == 12)
  }
}
