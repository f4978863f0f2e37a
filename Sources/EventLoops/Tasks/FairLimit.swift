/// Limits how many tasks do something at the same time, and shares the slots among tenants as ``FairSlots`` decides.
/// Thread-safe.
package final class FairLimit: Sendable {
  /// Lets work that can be resumed later find out whether it should give up its slot.
  package struct Slot: Sendable {
    fileprivate let limit: FairLimit
    fileprivate let ticket: Int

    /// Whether any task waits for a slot.
    package var isAwaited: Bool { limit.state.withLockedValue { $0.slots.hasWaiters } }
    /// See ``FairSlots/isSurplus(_:)``.
    package var isSurplus: Bool { limit.state.withLockedValue { $0.slots.isSurplus(ticket) } }
  }

  private typealias Waiter = CheckedContinuation<Void, any Error>

  private struct State {
    var slots: FairSlots
    var waiters: [Int: Waiter] = [:]
  }

  private let state: NIOLockedValueBox<State>

  package init(_ limits: FairSlots.Limits) { state = NIOLockedValueBox(State(slots: FairSlots(limits))) }

  /// Throws `CancellationError` if the task is cancelled while it waits.
  package func withSlot<Value>(for owner: SlotOwner, cost: Int = 1, _ body: (Slot) async throws -> Value) async throws
    -> Value
  {
    let ticket: Int = state.withLockedValue { $0.slots.request(for: owner, cost: cost) }
    defer { end(ticket) }
    try await wait(for: ticket)
    return try await body(Slot(limit: self, ticket: ticket))
  }

  private func wait(for ticket: Int) async throws {
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { (waiter: Waiter) in
        let result: Result<Void, any Error>? = state.withLockedValue { state in
          if Task.isCancelled { return .failure(CancellationError()) }
          if state.slots.holds(ticket) { return .success(()) }
          state.waiters[ticket] = waiter
          return nil
        }
        if let result { waiter.resume(with: result) }
      }
    } onCancel: {
      state.withLockedValue { $0.waiters.removeValue(forKey: ticket) }?.resume(throwing: CancellationError())
    }
  }

  private func end(_ ticket: Int) {
    let next: [Waiter] = state.withLockedValue { (state: inout State) -> [Waiter] in
      var granted: [Waiter] = []
      for other in state.slots.end(ticket) {
        if let waiter: Waiter = state.waiters.removeValue(forKey: other) { granted.append(waiter) }
      }
      return granted
    }
    for waiter in next { waiter.resume() }
  }
}
