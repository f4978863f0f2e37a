/// An event loop as those see it who are on it: closures need not be `Sendable`, as they never leave the thread.
public struct NIOIsolatedEventLoop {
  @usableFromInline let loop: any EventLoop

  @inlinable init(_ loop: any EventLoop) { self.loop = loop }

  /// The loop as everybody sees it.
  @inlinable public func nonisolated() -> any EventLoop { loop }

  /// Runs `task` after everything that was handed over before.
  @inlinable public func execute(_ task: @escaping () -> Void) { loop.executeIsolated(task) }

  /// Runs `task` on the loop, later; the future has what it returns or throws.
  @inlinable public func submit<Value>(_ task: @escaping () throws -> Value) -> EventLoopFuture<Value> {
    let promise = loop.makePromise(of: Value.self)
    execute { promise.completeWith(Result(catching: task)) }
    return promise.futureResult
  }

  /// Runs `task` on the loop, later; the future has the result of the one that it returns.
  @inlinable public func flatSubmit<Value>(
    _ task: @escaping () -> EventLoopFuture<Value>
  ) -> EventLoopFuture<Value> {
    let promise = loop.makePromise(of: Value.self)
    execute { task().cascade(to: promise) }
    return promise.futureResult
  }

  /// Runs `task` at a time or soon after it.
  @discardableResult @inlinable
  public func scheduleTask(deadline: NIODeadline, _ task: @escaping () throws -> Void) -> Scheduled<Void> {
    loop.scheduleTask(deadline: deadline, unsafeBitCast(task, to: (@Sendable () throws -> Void).self))
  }

  /// Runs `task` after `delay`.
  @discardableResult @inlinable
  public func scheduleTask(in delay: TimeAmount, _ task: @escaping () throws -> Void) -> Scheduled<Void> {
    scheduleTask(deadline: loop.now + delay, task)
  }
}

@available(*, unavailable)
extension NIOIsolatedEventLoop: Sendable {}

extension EventLoop {
  /// The loop for a caller who is on it; stops the process otherwise.
  @inlinable public func assumeIsolated() -> NIOIsolatedEventLoop {
    preconditionInEventLoop()
    return NIOIsolatedEventLoop(self)
  }
}

/// A value that belongs to an event loop and may be carried through other threads back to it.
public struct NIOLoopBound<Value>: @unchecked Sendable {
  /// The loop that the value belongs to.
  public let eventLoop: any EventLoop
  @usableFromInline var bound: Value

  /// Binds `value` to the loop that the caller is on.
  @inlinable public init(_ value: Value, eventLoop: any EventLoop) {
    eventLoop.preconditionInEventLoop()
    self.eventLoop = eventLoop
    bound = value
  }

  /// The value, on its loop only.
  @inlinable public var value: Value {
    get {
      eventLoop.preconditionInEventLoop()
      return bound
    }
    set {
      eventLoop.preconditionInEventLoop()
      bound = newValue
    }
  }
}
