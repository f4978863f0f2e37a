import EventLoops

extension EventLoop {
  /// Runs `body` on the loop, so that it can touch what is confined to it without hopping.
  func run<Value>(_ body: () async throws -> Value) async throws -> Value {
    try await withTaskExecutorPreference(self) { try await body() }
  }

  /// Runs `body` on the loop. After `seconds`, it cancels `body` and throws ``StorageTimeout`` without waiting for it,
  /// because a read that others share does not end when it is cancelled.
  package func run<Value: Sendable>(withinSeconds seconds: Int64, _ body: @escaping @Sendable () async throws -> Value)
    async throws -> Value
  {
    let (results, sink) = AsyncThrowingStream<Value, any Error>.makeStream()
    let timer: Scheduled<Void> = scheduleTask(in: .seconds(seconds)) {
      sink.finish(throwing: StorageTimeout(seconds: seconds))
    }
    let task: Task<Void, Never> = Task(on: self) {
      do { sink.yield(try await body()) } catch { sink.finish(throwing: error) }
    }
    defer {
      timer.cancel()
      task.cancel()
    }
    for try await value in results { return value }
    throw CancellationError()
  }
}

package struct StorageTimeout: Error, CustomStringConvertible {
  let seconds: Int64

  package var description: String { "storage did not respond within \(seconds) seconds" }
}
