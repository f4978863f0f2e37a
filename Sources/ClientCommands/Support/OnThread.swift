import EventLoops

/// Runs `body`, which blocks, on a thread of its own.
package func onThread<R: Sendable>(_ body: @escaping @Sendable () throws -> R) async throws -> R {
  try await withCheckedThrowingContinuation { continuation in
    SystemThread { continuation.resume(with: Result { try body() }) }
  }
}
