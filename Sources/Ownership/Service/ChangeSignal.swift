import EventLoops

/// Lets tasks wait for a change without missing one: read ``count``, look, then wait since that count.
package final class ChangeSignal: Sendable {
  private struct State {
    var count = 0
    var lastWaiter = 0
    var waiters: [Int: AsyncStream<Void>.Continuation] = [:]
  }

  private let state = NIOLockedValueBox(State())
  private let loop: any EventLoop

  package init(on loop: any EventLoop) { self.loop = loop }

  package var count: Int { state.withLockedValue { $0.count } }

  package func signal() {
    let waiters = state.withLockedValue { state in
      state.count += 1
      return state.waiters
    }
    for waiter in waiters.values { waiter.finish() }
  }

  /// Also returns at the deadline, and when the task is cancelled.
  package func wait(since count: Int, until deadline: NIODeadline) async {
    let (ended, end) = AsyncStream.makeStream(of: Void.self)
    let waiter = state.withLockedValue { state -> Int? in
      guard state.count == count else { return nil }
      state.lastWaiter += 1
      state.waiters[state.lastWaiter] = end
      return state.lastWaiter
    }
    guard let waiter else { return }
    let alarm = loop.scheduleTask(in: deadline - .now()) { end.finish() }
    for await _ in ended {}
    alarm.cancel()
    state.withLockedValue { $0.waiters[waiter] = nil }
  }

  /// Returns whether `condition` came true in time.
  package func wait(atMost limit: Duration, for condition: () -> Bool) async -> Bool {
    let deadline = NIODeadline.now() + TimeAmount(limit)
    while true {
      let seen = count
      if condition() { return true }
      guard .now() < deadline, !Task.isCancelled else { return false }
      await wait(since: seen, until: deadline)
    }
  }
}
