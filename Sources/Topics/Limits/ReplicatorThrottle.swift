import Subscriptions
import EventLoops

/// Keeps a replicator to the rate that policies set for what goes to another region (`replicatorDispatchRate`). Confined to
/// the topic's loop.
public final class ReplicatorThrottle: @unchecked Sendable {
  private let limiter = DispatchLimiter()
  private var timer: Scheduled<Void>?

  /// No limit, until ``entries(atMost:of:on:resume:)`` has seen one.
  public init() {}

  package static func isNeeded(under policies: EffectivePolicies) -> Bool {
    policies.replicatorDispatchRate?.isLimit == true
  }

  /// How many entries may be read now; 0 if none: then `resume` is called when some may be.
  public func entries(
    atMost count: Int, of policies: EffectivePolicies, on loop: any EventLoop, resume: @escaping @Sendable () -> Void
  ) -> Int {
    if limiter.apply(policies.replicatorDispatchRate) {
      timer?.cancel()
      timer = nil
    }
    guard limiter.limit != nil else { return count }
    let pause = limiter.wait(now: .now())
    guard pause == .zero else {
      if timer == nil {
        timer = loop.scheduleTask(in: pause) { [weak self] in
          self?.timer = nil
          resume()
        }
      }
      return 0
    }
    // An entry has a message at least: what is read at once does not go far beyond the limit.
    return limiter.limit?.messages.map { max(1, $0.whole(atMost: count)) } ?? count
  }

  /// So much was sent.
  public func sent(messages: Int, bytes: Int) {
    guard limiter.limit != nil else { return }
    limiter.take(messages: messages, bytes: bytes, now: .now())
  }
}
