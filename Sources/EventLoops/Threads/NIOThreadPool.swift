import CLinux
import Queues
import Synchronization

/// Threads for work that blocks or takes long. Within a `World` the work runs on the caller's loop, in virtual time.
public final class NIOThreadPool: Sendable {
  /// Whether there is still a point in the work.
  public enum WorkItemState: Sendable {
    /// The pool runs.
    case active
    /// The pool has been shut down.
    case cancelled
  }

  private enum Phase { case new, running, ended }

  private struct State {
    var phase = Phase.new
    var waiting = Deque<@Sendable (WorkItemState) -> Void>()
    var threads: [SystemThread] = []
  }

  private let numberOfThreads: Int
  private let name: String
  private let state = NIOLockedValueBox(State())
  /// True while there is work, or nothing to wait for any more.
  private let mustLook = ConditionLock(value: false)

  /// For everything that has no threads of its own and blocks seldom. Never ends.
  public static let singleton: NIOThreadPool = {
    let pool = NIOThreadPool(numberOfThreads: max(2, System.coreCount), name: "blocking")
    pool.start()
    return pool
  }()

  /// A pool that runs nothing before `start`. `name` is what tools show for its threads.
  public init(numberOfThreads: Int, name: String = "pool") {
    precondition(numberOfThreads > 0, "a pool needs a thread")
    self.numberOfThreads = numberOfThreads
    self.name = name
  }

  /// Starts the threads.
  public func start() {
    state.withLockedValue { state in
      guard state.phase == .new else { return }
      state.phase = .running
      state.threads = (0..<numberOfThreads).map { number in SystemThread(name: "\(name)-\(number)") { self.work() } }
    }
  }

  /// Runs `body` on a thread, after what was submitted before has begun.
  public func submit(_ body: @escaping @Sendable (WorkItemState) -> Void) {
    if meridian_current_world() != nil, let loop = Loop.current { return loop.execute { body(.active) } }
    let isAccepted = state.withLockedValue { state in
      guard state.phase != .ended else { return false }
      state.waiting.append(body)
      return true
    }
    guard isAccepted else { return body(.cancelled) }
    mustLook.lock()
    mustLook.unlock(withValue: true, wakingOne: true)
  }

  private func work() {
    while true {
      mustLook.lock(whenValue: true)
      let (body, phase, isLast) = state.withLockedValue { ($0.waiting.popFirst(), $0.phase, $0.waiting.isEmpty) }
      let isMore = !isLast || phase == .ended
      mustLook.unlock(withValue: isMore, wakingOne: isMore)
      if let body { body(phase == .ended ? .cancelled : .active) } else if phase == .ended { return }
    }
  }

  /// Runs `body` on a thread; the future has what it returns or throws.
  public func runIfActive<Value>(
    eventLoop: any EventLoop, _ body: @escaping @Sendable () throws -> Value
  ) -> EventLoopFuture<Value> {
    let promise = eventLoop.makePromise(of: Value.self)
    submit { state in
      switch state {
      case .active: promise.completeWith(Result(catching: body))
      case .cancelled: promise.fail(EventLoopError.shutdown)
      }
    }
    return promise.futureResult
  }

  /// Runs `body` on a thread and returns what it returns. Throws `CancellationError` if the caller's task is cancelled
  /// before it begins, or the pool has ended.
  public func runIfActive<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
    let isCancelled = ManagedAtomic(false)
    return try await withTaskCancellationHandler {
      try await withUnsafeThrowingContinuation { continuation in
        submit { state in
          if isCancelled.load(ordering: .relaxed) || state == .cancelled {
            continuation.resume(throwing: CancellationError())
          } else {
            continuation.resume(with: Result(catching: body))
          }
        }
      }
    } onCancel: {
      isCancelled.store(true, ordering: .relaxed)
    }
  }

  /// Ends the threads when they have done what they have begun; what still waits is told so. Then calls `done`.
  public func shutdownGracefully(_ done: @escaping @Sendable ((any Error)?) -> Void) {
    precondition(self !== Self.singleton, "the shared threads never end")
    let threads = state.withLockedValue { state in
      state.phase = .ended
      return state.threads
    }
    mustLook.lock()
    mustLook.unlock(withValue: true)
    SystemThread.wait(name: "pool-end") {
      for thread in threads { thread.join() }
      // Without threads nobody else does it.
      while let body = self.state.withLockedValue({ $0.waiting.popFirst() }) { body(.cancelled) }
      done(nil)
    }
  }

  /// Ends the threads when they have done what they have begun; what still waits is told so.
  public func shutdownGracefully() async throws {
    await withCheckedContinuation { continuation in shutdownGracefully { _ in continuation.resume() } }
  }
}
