import TestSupport
import EventLoops
import Testing

@Suite(.oneCore) struct FutureTests {
  private let loop = MultiThreadedEventLoopGroup.singleton.next()
  private let other = MultiThreadedEventLoopGroup.singleton.next()
  private struct Failure: Error, Equatable { var number = 1 }

  @Test func resultsFlowOn() async throws {
    let (loop, other) = (loop, other)
    let promise = loop.makePromise(of: Int.self)
    let text = promise.futureResult.map { $0 * 2 }.flatMap { number in other.submit { number + 1 } }.map { "\($0)" }
    promise.succeed(4)
    promise.succeed(5)  // too late
    #expect(try await text.get() == "9")
    #expect(try await text.hop(to: other).and(loop.makeSucceededFuture(1)).get() == ("9", 1))
    #expect(try text.wait() == "9")
  }

  @Test func errorsPassValuesAndAreRecoveredFrom() async throws {
    let loop = loop
    let failed: EventLoopFuture<Int> = loop.makeFailedFuture(Failure())
    await #expect(throws: Failure()) { try await failed.map { $0 + 1 }.get() }
    #expect(try await failed.recover { _ in 7 }.get() == 7)
    #expect(try await failed.flatMapError { _ in loop.makeSucceededFuture(8) }.get() == 8)
    await #expect(throws: Failure(number: 2)) {
      try await failed.flatMapErrorThrowing { _ in throw Failure(number: 2) }.get()
    }
    await #expect(throws: Failure()) { try await loop.submit { throw Failure() }.get() }
    await #expect(throws: Failure()) { try await loop.makeFutureWithTask { throw Failure() }.get() }
  }

  @Test func callbacksRunAtOnceOnTheLoopAndInOrder() async throws {
    let loop = loop
    let order = try await loop.submit {
      let log = NIOLockedValueBox<[Int]>([])
      let promise = loop.makePromise(of: Void.self)
      for number in 0..<4 { promise.futureResult.whenComplete { _ in log.withLockedValue { $0.append(number) } } }
      promise.succeed()
      promise.futureResult.whenSuccess { log.withLockedValue { $0.append(4) } }
      promise.futureResult.whenFailure { _ in log.withLockedValue { $0.append(5) } }
      return log.withLockedValue { $0 }
    }.get()
    #expect(order == [0, 1, 2, 3, 4])
  }

  @Test func manyBecomeOne() async throws {
    let promises = (0..<5).map { ($0 % 2 == 0 ? loop : other).makePromise(of: Int.self) }
    let futures = promises.map(\.futureResult)
    let all = EventLoopFuture.whenAllSucceed(futures, on: loop)
    for (index, promise) in promises.enumerated().reversed() { promise.succeed(index) }
    #expect(try await all.get() == [0, 1, 2, 3, 4])
    #expect(try await EventLoopFuture<Int>.whenAllSucceed([], on: loop).get() == [])
    let never = loop.makePromise(of: Int.self)
    let some = futures + [loop.makeFailedFuture(Failure())]
    await #expect(throws: Failure()) {
      try await EventLoopFuture.andAllSucceed(some + [never.futureResult], on: loop).get()
    }
    try await EventLoopFuture.andAllComplete(some, on: loop).get()
    never.succeed(0)
  }

  @Test func aLongChainDoesNotFillTheStack() async throws {
    let loop = loop
    let promise = loop.makePromise(of: Int.self)
    let sum = try await loop.submit { () -> EventLoopFuture<Int> in
      var future = promise.futureResult
      for _ in 0..<100_000 { future = future.flatMap { loop.makeSucceededFuture($0 + 1) } }
      promise.succeed(0)
      return future
    }.get().get()
    #expect(sum == 100_000)
  }
}
