extension Task where Failure == any Error {
  /// Starts a task that runs on `loop` wherever it is not bound to an actor.
  @discardableResult
  public init(
    on loop: any EventLoop, priority: TaskPriority? = nil,
    @_inheritActorContext @_implicitSelfCapture operation: sending @escaping @isolated(any) () async throws -> Success
  ) {
    self.init(executorPreference: loop, priority: priority, operation: operation)
  }
}

extension Task where Failure == Never {
  /// Starts a task that runs on `loop` wherever it is not bound to an actor.
  @discardableResult
  public init(
    on loop: any EventLoop, priority: TaskPriority? = nil,
    @_inheritActorContext @_implicitSelfCapture operation: sending @escaping @isolated(any) () async -> Success
  ) {
    self.init(executorPreference: loop, priority: priority, operation: operation)
  }
}

extension EventLoop {
  /// Runs `body` on the loop and waits for it. This cannot fail: a loop that has ended still runs what it is given.
  @discardableResult
  public func perform<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
    await withUnsafeContinuation { continuation in execute { continuation.resume(returning: body()) } }
  }
}
