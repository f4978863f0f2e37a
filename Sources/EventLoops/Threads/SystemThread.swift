import CLinux
import Glibc

/// A thread of the operating system that runs one function, for work that blocks.
public final class SystemThread: Sendable {
  private let done = ConditionLock(value: false)

  /// Starts a thread. `name` is what tools show; the system keeps 15 bytes of it.
  @discardableResult
  public init(name: String = "meridian", _ body: @escaping @Sendable () -> Void) {
    let start = Start { [done] in
      meridian_name_thread(name)
      body()
      done.lock()
      done.unlock(withValue: true)
    }
    var thread = pthread_t()
    let failure = pthread_create(
      &thread, nil,
      { argument in
        if let argument { Unmanaged<Start>.fromOpaque(argument).takeRetainedValue().body() }
        return nil
      }, Unmanaged.passRetained(start).toOpaque())
    precondition(failure == 0, "The system refuses to start a thread: \(String(cString: strerror(failure)))")
    pthread_detach(thread)
  }

  /// Runs `body`, which waits for other threads, on a thread of its own. In a `World` the caller runs it: nothing may reach a
  /// world from outside.
  static func wait(name: String, _ body: @escaping @Sendable () -> Void) {
    if meridian_current_world() == nil { SystemThread(name: name, body) } else { body() }
  }

  /// Blocks until the function has returned.
  public func join() {
    done.lock(whenValue: true)
    done.unlock()
  }

  /// Whether its work is done.
  public var hasEnded: Bool { done.value }

  private final class Start {
    let body: @Sendable () -> Void
    init(_ body: @escaping @Sendable () -> Void) { self.body = body }
  }
}
