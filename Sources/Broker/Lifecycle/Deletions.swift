import EventLoops

/// The deletions that are being carried out: each once, however many ask for it.
final class Deletions<Job: Hashable & Sendable>: Sendable {
  private let running = NIOLockedValueBox<[Job: Task<Void, any Error>]>([:])

  /// Carries `deletion` out by `body`, or waits for whoever does.
  func run(
    _ deletion: Job, on loop: any EventLoop, _ body: @escaping @Sendable () async throws -> Void
  ) async throws {
    let task = running.withLockedValue { running -> Task<Void, any Error> in
      if let task = running[deletion] { return task }
      let task = Task(on: loop) {
        defer { self.running.withLockedValue { $0[deletion] = nil } }
        try await body()
      }
      running[deletion] = task
      return task
    }
    try await task.value
  }
}
