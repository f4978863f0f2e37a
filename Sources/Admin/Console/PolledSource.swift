import EventLoops

/// A source that many pages poll. Callers share one fetch and its result, and each waits for a limited time.
final class PolledSource<Value: Sendable>: Sendable {
  private let question: Question<Value>

  /// A result is reused for a second, or for ten times as long as it took to fetch, up to `maximumAge`.
  init(
    on loop: any EventLoop, timeout: TimeAmount, maximumAge: TimeAmount = .seconds(1),
    _ fetch: @escaping @Sendable () async throws -> Value
  ) {
    let last: NIOLockedValueBox<(value: Value, expiry: NIODeadline)?> = NIOLockedValueBox(nil)
    question = Question(on: loop, limit: timeout) {
      let start: NIODeadline = .now()
      if let known = last.withLockedValue({ $0 }), start < known.expiry { return known.value }
      let value: Value = try await fetch()
      let end: NIODeadline = .now()
      let age: TimeAmount = min(maximumAge, max(.seconds(1), .nanoseconds(10 * (end - start).nanoseconds)))
      last.withLockedValue { $0 = (value, end + age) }
      return value
    }
  }

  /// Starts a fetch, unless one is in flight or the last result is recent.
  func value() -> EventLoopFuture<Value> { question.answer() }
}
