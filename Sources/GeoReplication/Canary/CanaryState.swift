import EventLoops
import Statistics

/// The results of one link's canary. It has no I/O or clock. An attempt that hangs counts as failed without any further event.
struct CanaryState: Sendable {
  static let timeoutSeconds: Int64 = 15
  static let noResult: String = "no result from the region's leader broker yet"

  private var attempt: (deadline: NIODeadline, obstacle: String)?
  private var delivery: (at: NIODeadline, latency: TimeAmount)?
  private var failure: (since: NIODeadline, problem: String)?

  var hasFailed: Bool { failure != nil }

  /// Starts an attempt, and returns its deadline.
  mutating func begin(now: NIODeadline) -> NIODeadline {
    let deadline: NIODeadline = now + .seconds(Self.timeoutSeconds)
    attempt = (deadline, "")
    return deadline
  }

  /// Sets the problem to report if the attempt times out in its current step.
  mutating func waiting(_ obstacle: String) { attempt?.obstacle = obstacle }

  mutating func delivered(sentAt: NIODeadline, now: NIODeadline) {
    (attempt, delivery, failure) = (nil, (now, now - sentAt), nil)
  }

  mutating func failed(_ problem: String, now: NIODeadline) {
    failure = (currentFailure(now: now)?.since ?? now, problem)
    attempt = nil
  }

  func status(now: NIODeadline) -> CanaryStatus {
    var status: CanaryStatus = CanaryStatus(problem: delivery == nil ? Self.noResult : nil)
    status.latencyMs = delivery.map { Double($0.latency.nanoseconds) / 1e6 }
    status.ageSeconds = delivery.map { Double((now - $0.at).nanoseconds) / 1e9 }
    if let (since, problem) = currentFailure(now: now) {
      (status.isFailing, status.problem) = (true, problem)
      status.failingSeconds = Double((now - since).nanoseconds) / 1e9
    }
    return status
  }

  private func currentFailure(now: NIODeadline) -> (since: NIODeadline, problem: String)? {
    guard let attempt, now >= attempt.deadline else { return failure }
    return (failure?.since ?? attempt.deadline, attempt.obstacle)
  }
}
