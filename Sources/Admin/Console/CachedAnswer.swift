import EventLoops

/// A result that all requests share for a short time. It is computed on demand, once at a time. Thread-safe.
final class CachedAnswer<Value: Sendable>: Sendable {
  private let latest: NIOLockedValueBox<(value: Value, expiry: NIODeadline)?> = NIOLockedValueBox(nil)
  private let question: Question<Value>

  init(
    on loop: any EventLoop, lifetime: TimeAmount, timeout: TimeAmount,
    _ compute: @escaping @Sendable () async throws -> Value
  ) {
    question = Question(on: loop, limit: timeout) { [latest] in
      let value: Value = try await compute()
      latest.withLockedValue { $0 = (value, .now() + lifetime) }
      return value
    }
  }

  func value() async throws -> Value {
    if let cached = latest.withLockedValue({ $0 }), .now() < cached.expiry { return cached.value }
    do { return try await question.answer().get() } catch is Question<Value>.Silence {
      throw AdminFailure(503, "Timed out collecting the state of the region; try again")
    }
  }
}
