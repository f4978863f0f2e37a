import EventLoops

/// The delay between a failed ``OutboundStream`` and the next one. It doubles with each consecutive failure.
struct StreamBackoff: Sendable {
  private static let maximumDoublings: Int = 20

  private(set) var failures: Int = 0

  /// Returns the delay.
  mutating func failed(_ timings: ReplicatorState.Configuration) -> TimeAmount {
    let doublings: Int = min(failures, Self.maximumDoublings)
    failures = doublings + 1
    return .nanoseconds(
      max(1, min(timings.backoffInitial.nanoseconds << doublings, timings.backoffMaximum.nanoseconds)))
  }

  /// For a failure that only an operator can correct.
  mutating func skipToMaximum() { failures = max(failures, Self.maximumDoublings) }

  mutating func reset() { failures = 0 }
}
