/// An operation did not finish in time.
package struct TimeoutError: Error, CustomStringConvertible {
  package let limit: TimeAmount

  package var description: String { "timed out waiting for a response after \(limit.nanoseconds / 1_000_000) ms" }
}

/// Runs `work` on `loop`. Throws ``TimeoutError`` after `limit`, or `CancellationError` if the caller is cancelled.
///
/// In both cases it does not wait for `work`, which may ignore its cancellation and can still take effect afterwards.
/// - Parameter cancels: false lets abandoned work run to its end.
package func withTimeout<Value: Sendable>(
  _ limit: TimeAmount, on loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any(), cancels: Bool = true,
  _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  try Task.checkCancellation()
  guard limit > .zero else { throw TimeoutError(limit: .zero) }
  let (results, sink) = AsyncThrowingStream<Value, any Error>.makeStream()
  let timer: Scheduled<Void> = loop.scheduleTask(in: limit) { sink.finish(throwing: TimeoutError(limit: limit)) }
  let task: Task<Void, Never> = Task(on: loop) {
    do { sink.yield(try await work()) } catch { sink.finish(throwing: error) }
  }
  defer {
    timer.cancel()
    if cancels { task.cancel() }
  }
  for try await value in results { return value }
  throw CancellationError()
}
