import EventLoops
import Transport

/// Repeats a request while it fails as `unavailable`, with exponential backoff and jitter.
struct RetryPolicy: Sendable {
  private let attempts: Int
  private let backoff: BackoffPolicy

  init(_ configuration: ObjectStoreConfiguration) {
    attempts = configuration.attempts
    backoff = BackoffPolicy(initial: Duration(configuration.backoff), maximum: .seconds(10), jitter: 0.5)
  }

  func run<Value>(_ attempt: () async throws -> Value) async throws -> Value {
    var chance: Chance = Chance()
    for failures in 0..<max(0, attempts - 1) {
      do {
        return try await attempt()
      } catch let error as ObjectStoreError where error.kind == .unavailable {
        try await pause(for: backoff.delay(attempt: failures, using: &chance))
      }
    }
    return try await attempt()
  }
}
