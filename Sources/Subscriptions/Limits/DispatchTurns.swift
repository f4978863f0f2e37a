import EventLoops
import Queues

/// The subscriptions that wait for their topic's dispatch rate, in order. Confined to the topic's loop.
final class DispatchTurns: @unchecked Sendable {
  private struct Waiter { weak var subscription: Subscription? }

  /// How long a subscription keeps its turn while it reads what it will deliver. Many waiters shorten it.
  private var readTime: TimeAmount { .microseconds(Int64(200_000 / max(4, waiters.count))) }

  private weak var limiter: DispatchLimiter?
  private let eventLoop: any EventLoop
  private var waiters: Deque<Waiter> = []
  private var timer: Scheduled<Void>?

  init(of limiter: DispatchLimiter, on eventLoop: any EventLoop) {
    self.limiter = limiter
    self.eventLoop = eventLoop
  }

  var isEmpty: Bool { waiters.isEmpty }

  func add(_ subscription: Subscription) {
    waiters.append(Waiter(subscription: subscription))
    schedule()
  }

  /// - Parameter delay: nil to wait until the rate allows a delivery.
  func schedule(in delay: TimeAmount? = nil) {
    timer.take()?.cancel()
    guard let limiter, !waiters.isEmpty else { return }
    timer = eventLoop.scheduleTask(in: delay ?? limiter.delay(now: .now())) { [weak self] in self?.takeTurn() }
  }

  private func takeTurn() {
    timer = nil
    guard let limiter, limiter.wait(now: .now()) == .zero else { return schedule() }
    let subscription: Subscription? = waiters.popFirst()?.subscription
    subscription?.takeTurn()
    let isReading: Bool = subscription.map { $0.readAhead.isReading || $0.replays.isReading } ?? false
    schedule(in: isReading && !limiter.isOverdrawn ? readTime : nil)
  }
}
