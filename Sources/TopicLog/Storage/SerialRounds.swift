import EventLoops

/// Runs one piece of work at a time, and answers every request by a run that began after it.
///
/// Requests that come while a run is under way share the next one. Confined to its loop.
final class SerialRounds: @unchecked Sendable {
  private let eventLoop: any EventLoop
  private let work: @Sendable () async throws -> Void
  private var waiters: [CheckedContinuation<Void, any Error>] = []
  private(set) var isRunning = false

  init(on eventLoop: any EventLoop, work: @escaping @Sendable () async throws -> Void) {
    self.eventLoop = eventLoop
    self.work = work
  }

  /// Returns when a run that began after this call has succeeded; throws what it threw.
  func request() async throws {
    eventLoop.preconditionInEventLoop()
    try await withCheckedThrowingContinuation { continuation in
      waiters.append(continuation)
      guard !isRunning else { return }
      isRunning = true
      Task(on: eventLoop) { await self.run() }
    }
  }

  /// Keeps runs from starting until `resume`, so that the caller can do their work itself. None may be under way.
  func suspend() {
    assert(!isRunning)
    isRunning = true
  }

  func resume() {
    isRunning = !waiters.isEmpty
    if isRunning { Task(on: eventLoop) { await self.run() } }
  }

  private func run() async {
    while !waiters.isEmpty {
      let round = waiters
      waiters = []
      do {
        try await work()
        for waiter in round { waiter.resume() }
      } catch {
        for waiter in round { waiter.resume(throwing: error) }
      }
    }
    isRunning = false
  }
}
