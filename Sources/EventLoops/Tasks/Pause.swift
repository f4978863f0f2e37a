import CLinux
import Synchronization

/// Waits for `time`, by a timer of the loop that the caller runs on, or of a shared loop. Throws `CancellationError` as
/// soon as the task is cancelled, or if the loop ends.
nonisolated(nonsending) public func pause(for time: TimeAmount) async throws {
  try Task.checkCancellation()
  let loop = Loop.current ?? Loop.shared
  let timer = PauseTimer(deadline: loop.now + time)
  try await withTaskCancellationHandler {
    try await withUnsafeThrowingContinuation { continuation in
      timer.continuation = continuation
      loop.insert(timer)
    }
  } onCancel: {
    // This may come before the insertion, which then finds the mark; the continuation is the loop's from there on.
    timer.isCancelled.store(true, ordering: .sequentiallyConsistent)
    loop.execute { if timer.place >= 0 { loop.cancel(timer) } }
  }
}

/// Waits for `time`; see above.
@_disfavoredOverload
nonisolated(nonsending) public func pause(for time: Duration) async throws {
  try await pause(for: TimeAmount(time))
}

/// Waits for `time`, or less if the task is cancelled: for loops that ask `Task.isCancelled` themselves.
nonisolated(nonsending) public func pauseUnlessCancelled(for time: Duration) async {
  // Cancellation is all that a pause throws.
  try? await pause(for: time)
}

extension Loop {
  /// The loop that the caller is on.
  @inline(never) static var current: Loop? {
    meridian_loop().map { Unmanaged<Loop>.fromOpaque($0).takeUnretainedValue() }
  }

  /// One of the shared loops.
  static var shared: Loop {
    guard let loop = MultiThreadedEventLoopGroup.singleton.next() as? Loop else { preconditionFailure("our own loops") }
    return loop
  }
}

/// A task that waits.
final class PauseTimer: LoopTimer, @unchecked Sendable {
  var continuation: UnsafeContinuation<Void, any Error>?
  let isCancelled = Atomic(false)

  override func fire(on loop: Loop) { continuation.take()?.resume() }
  override func drop() { continuation.take()?.resume(throwing: CancellationError()) }
  override var isDropped: Bool { isCancelled.load(ordering: .sequentiallyConsistent) }
}
