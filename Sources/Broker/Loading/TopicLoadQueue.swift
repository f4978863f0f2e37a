import Catalog
import EventLoops

/// Makes topic loads wait until a ``LoadSchedule`` starts them. Thread-safe.
///
/// A queued load moves to the clients' queue when a client asks for its topic. At shutdown, queued loads fail without
/// recovering their topics.
final class TopicLoadQueue: Sendable {
  private typealias Waiter = CheckedContinuation<LoadSchedule.Ticket, any Error>

  private struct State {
    var schedule: LoadSchedule
    var waiters: [LoadSchedule.Ticket: Waiter] = [:]
    var isTimerSet: Bool = false
    var isClosed: Bool = false
  }

  private let loop: any EventLoop
  private let state: NIOLockedValueBox<State>

  /// - Parameter loop: runs the timer that detects stalled loads. The timer is set only while loads are queued.
  init(limits: LoadSchedule.Limits = LoadSchedule.Limits(), on loop: any EventLoop) {
    self.loop = loop
    state = NIOLockedValueBox(State(schedule: LoadSchedule(limits: limits)))
  }

  /// Returns when the topic may be loaded. Pass the result to ``leave(_:)`` afterwards. Throws after ``close()``.
  func enter(_ topic: TopicName) async throws -> LoadSchedule.Ticket {
    try await withCheckedThrowingContinuation { (waiter: Waiter) in
      var isQueued: Bool = false
      update { state in
        guard !state.isClosed else { return }
        state.waiters[state.schedule.add(topic)] = waiter
        isQueued = true
      }
      if !isQueued { waiter.resume(throwing: Self.shuttingDown) }
    }
  }

  func leave(_ ticket: LoadSchedule.Ticket) { update { $0.schedule.finish(ticket) } }

  /// Gives the topic's load priority while `body` runs, whichever task has asked for that load.
  func prioritizing<Value>(_ topic: TopicName, _ body: () async throws -> Value) async rethrows -> Value {
    update { $0.schedule.clientArrived(for: topic) }
    defer { update { $0.schedule.clientLeft(topic) } }
    return try await body()
  }

  /// Fails the queued loads and all later ones, so that a shutdown does not recover topics only to close them.
  func close() {
    let waiters: [Waiter] = state.withLockedValue { state in
      defer { state = State(schedule: LoadSchedule(), isClosed: true) }
      return state.waiters.sorted { $0.key < $1.key }.map(\.value)
    }
    for waiter in waiters { waiter.resume(throwing: Self.shuttingDown) }
  }

  private static var shuttingDown: BrokerError { .notReady("The broker is shutting down") }

  /// Applies a change, and then starts the loads that the change allows.
  private func update(_ change: (inout State) -> Void) {
    let now: NIODeadline = .now()
    var started: [(ticket: LoadSchedule.Ticket, waiter: Waiter?)] = []
    let stall: NIODeadline? = state.withLockedValue { state in
      change(&state)
      for ticket in state.schedule.start(now: now) {
        started.append((ticket, state.waiters.removeValue(forKey: ticket)))
      }
      guard !state.isTimerSet, let stall = state.schedule.nextStall else { return nil }
      state.isTimerSet = true
      return stall
    }
    for (ticket, waiter) in started { waiter?.resume(returning: ticket) }
    guard let stall else { return }
    loop.scheduleTask(in: stall - now) { [weak self] in
      self?.update { state in
        state.isTimerSet = false
        state.schedule.dropStalled(now: .now())
      }
    }
  }
}
