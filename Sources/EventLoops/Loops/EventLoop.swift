import CLinux

/// One thread that works off what it is given, in order: closures, timers, changes of descriptors, and the jobs of the
/// actors and tasks that name it as their executor. It never blocks.
public protocol EventLoop: EventLoopGroup, SerialExecutor, TaskExecutor {
  /// The time that the loop goes by.
  var now: NIODeadline { get }
  /// Whether this is a loop of a `World` that nobody runs at the moment: whoever holds it may act as if on it.
  var isAtRest: Bool { get }
  /// Tells it from other loops. Unlike its address, it is the same in each run of a `World`.
  var id: Int { get }

  /// Runs `task` after everything that was handed over before. Any thread.
  func execute(_ task: @escaping @Sendable () -> Void)
  /// As `execute`, for a task that does not leave the thread. On the loop only; ``assumeIsolated()`` checks that.
  func executeIsolated(_ task: @escaping () -> Void)
  /// Runs `task` at a time or soon after it. Any thread.
  @discardableResult
  func scheduleTask(deadline: NIODeadline, _ task: @escaping @Sendable () throws -> Void) -> Scheduled<Void>
  /// Runs `task` again and again, each time `delay` after it has ended, until it is cancelled or throws. Any thread.
  @discardableResult
  func scheduleRepeatedTask(
    initialDelay: TimeAmount, delay: TimeAmount, _ task: @escaping @Sendable (RepeatedTask) throws -> Void
  ) -> RepeatedTask

  /// Tells `handler` what changes at a descriptor, and keeps it until `deregister`. On the loop only; a loop of a
  /// `World` throws.
  func register(_ descriptor: CInt, handler: any DescriptorHandler) throws
  /// Forgets a descriptor; call it before the descriptor is closed. On the loop only.
  func deregister(_ descriptor: CInt)
  /// Calls `handler` once, when everything of this turn has run and before the loop waits. On the loop only.
  func atEndOfTurn(_ handler: any TurnEndHandler)
  /// Runs `task` in the next turn: whoever has more to do than is fair lets all others go first. On the loop only.
  func executeInNextTurn(_ task: @escaping @Sendable () -> Void)
}

/// What happened at a descriptor.
public struct DescriptorEvents: OptionSet, Sendable {
  /// One bit for each event.
  public let rawValue: UInt8
  /// The events of a bit set.
  @inlinable public init(rawValue: UInt8) { self.rawValue = rawValue }

  /// There is something to read.
  public static let readable = DescriptorEvents(rawValue: 1)
  /// There is room to write.
  public static let writable = DescriptorEvents(rawValue: 2)
  /// The peer writes no more.
  public static let readEnded = DescriptorEvents(rawValue: 4)
  /// Both directions have ended.
  public static let hangUp = DescriptorEvents(rawValue: 8)
  /// The descriptor has an error to tell.
  public static let error = DescriptorEvents(rawValue: 16)
  /// The loop ends: this is the last event, and the handler has to close what it holds.
  public static let loopEnds = DescriptorEvents(rawValue: 32)
}

/// Is told of changes at a descriptor, once for each change (EPOLLET): it reads or writes until EAGAIN, or goes on by
/// itself in a later turn.
public protocol DescriptorHandler: AnyObject {
  /// Something has changed. Called on the loop.
  func descriptorReady(_ events: DescriptorEvents)
}

/// Is told when a turn of the loop ends: the place to send at once what the turn has gathered.
public protocol TurnEndHandler: AnyObject {
  /// Everything of the turn has run. Called on the loop.
  func turnEnds()
}

/// What goes wrong with event loops themselves.
public enum EventLoopError: Error {
  /// The loop, or the group, has ended.
  case shutdown
  /// The loop has no descriptors: it is one of a `World`.
  case unsupportedOperation
}

extension EventLoop {
  /// Whether the caller is on this loop.
  @inlinable public var inEventLoop: Bool { isCurrent || isAtRest }

  /// One load of a thread-local variable.
  @inlinable var isCurrent: Bool {
    meridian_loop() == UnsafeRawPointer(Unmanaged<AnyObject>.passUnretained(self).toOpaque())
  }

  /// Stops a debug build if the caller is not on this loop.
  @inlinable public func assertInEventLoop(file: StaticString = #fileID, line: UInt = #line) {
    assert(inEventLoop, "not on the event loop", file: file, line: line)
  }

  /// Stops the process if the caller is not on this loop.
  @inlinable public func preconditionInEventLoop(file: StaticString = #fileID, line: UInt = #line) {
    precondition(inEventLoop, "not on the event loop", file: file, line: line)
  }

  /// Runs `task` after `delay`. Any thread.
  @discardableResult @inlinable
  public func scheduleTask(in delay: TimeAmount, _ task: @escaping @Sendable () throws -> Void) -> Scheduled<Void> {
    scheduleTask(deadline: now + delay, task)
  }

  /// A group of one.
  public func next() -> any EventLoop { self }
  /// A group of one.
  public func any() -> any EventLoop { self }
  /// A group of one.
  public func makeIterator() -> EventLoopIterator { EventLoopIterator([self]) }
}

// MARK: futures

// Inlined always: a generic function of an existential cannot be specialized otherwise, and would look types up.
extension EventLoop {
  /// A promise whose future tells its result on this loop.
  @inlinable @inline(__always) public func makePromise<Value>(
    of type: Value.Type = Value.self, file: StaticString = #fileID, line: UInt = #line
  ) -> EventLoopPromise<Value> {
    EventLoopPromise(futureResult: EventLoopFuture(eventLoop: self, result: nil), file: file, line: line)
  }

  /// A future that has succeeded already.
  @inlinable @inline(__always) public func makeSucceededFuture<Value>(_ value: Value) -> EventLoopFuture<Value> {
    EventLoopFuture(eventLoop: self, result: .success(value))
  }

  /// A future that has succeeded already, without a value.
  @inlinable @inline(__always) public func makeSucceededVoidFuture() -> EventLoopFuture<Void> {
    makeSucceededFuture(())
  }

  /// A future that has failed already.
  @inlinable @inline(__always) public func makeFailedFuture<Value>(_ error: any Error) -> EventLoopFuture<Value> {
    EventLoopFuture(eventLoop: self, result: .failure(error))
  }

  /// A future that has its result already.
  @inlinable @inline(__always) public func makeCompletedFuture<Value, Failure: Error>(
    _ result: Result<Value, Failure>
  ) -> EventLoopFuture<Value> {
    EventLoopFuture(eventLoop: self, result: result.mapError { $0 })
  }

  /// A future with what `body` returns or throws; it runs at once.
  @inlinable @inline(__always) public func makeCompletedFuture<Value>(
    withResultOf body: () throws -> Value
  ) -> EventLoopFuture<Value> {
    makeCompletedFuture(Result(catching: body))
  }

  /// Runs `task` on the loop; the future has what it returns or throws.
  @inlinable @inline(__always) public func submit<Value>(_ task: @escaping @Sendable () throws -> Value)
    -> EventLoopFuture<Value>
  {
    let promise = makePromise(of: Value.self)
    execute { promise.completeWith(Result(catching: task)) }
    return promise.futureResult
  }

  /// Runs `task` on the loop; the future has the result of the one that it returns.
  @inlinable @inline(__always) public func flatSubmit<Value>(
    _ task: @escaping @Sendable () -> EventLoopFuture<Value>
  ) -> EventLoopFuture<Value> {
    let promise = makePromise(of: Value.self)
    execute { task().cascade(to: promise) }
    return promise.futureResult
  }

  /// Runs `body` as a task that prefers this loop; the future has what it returns or throws.
  @inlinable @inline(__always) public func makeFutureWithTask<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value
  ) -> EventLoopFuture<Value> {
    let promise = makePromise(of: Value.self)
    promise.completeWithTask(body)
    return promise.futureResult
  }
}
