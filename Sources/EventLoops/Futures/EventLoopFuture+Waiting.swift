extension EventLoopFuture {
  /// Waits for the result. A caller that runs on the future's loop stays there.
  @inlinable nonisolated(nonsending) public func get() async throws -> Value where Value: Sendable {
    if let known { return try known.get() }
    return try await withUnsafeThrowingContinuation { continuation in
      observe { continuation.resume(with: $0) }
    }
  }

  @inlinable var known: Result<Value, any Error>? { eventLoop.inEventLoop ? result : nil }

  /// Blocks the thread until the result is there; never on an event loop.
  public func wait() throws -> Value where Value: Sendable {
    precondition(!eventLoop.inEventLoop || result != nil, "an event loop cannot wait for itself")
    let isDone = ConditionLock(value: false)
    let slot = NIOLockedValueBox<Result<Value, any Error>?>(nil)
    observe { result in
      slot.withLockedValue { $0 = result }
      isDone.lock()
      isDone.unlock(withValue: true)
    }
    isDone.lock(whenValue: true)
    isDone.unlock()
    guard let result = slot.withLockedValue({ $0 }) else { throw EventLoopError.shutdown }
    return try result.get()
  }
}

extension EventLoopFuture {
  /// Waits for the end of something that is over either way, such as the closing of a connection.
  public func settled() async {
    await withUnsafeContinuation { continuation in whenComplete { _ in continuation.resume() } }
  }
}
