import Queues

/// Limits how many tasks do something at the same time. The others wait in order of arrival.
package final class ConcurrencyLimit: Sendable {
  private typealias Waiter = CheckedContinuation<Void, any Error>

  private struct State {
    var free: Int
    var lastTicket: Int = 0
    /// May contain the tickets of cancelled tasks.
    var order: Deque<Int> = Deque()
    var waiters: [Int: Waiter] = [:]
  }

  private let state: NIOLockedValueBox<State>

  package init(_ limit: Int) { state = NIOLockedValueBox(State(free: max(1, limit))) }

  /// Throws `CancellationError` if the task is cancelled while it waits.
  package func withSlot<Value>(_ body: () async throws -> Value) async throws -> Value {
    try await enter()
    defer { leave() }
    return try await body()
  }

  private func enter() async throws {
    let ticket: Int = state.withLockedValue { state in
      state.lastTicket += 1
      return state.lastTicket
    }
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { (waiter: Waiter) in
        let result: Result<Void, any Error>? = state.withLockedValue { state in
          if Task.isCancelled { return .failure(CancellationError()) }
          guard state.free == 0 else {
            state.free -= 1
            return .success(())
          }
          state.order.append(ticket)
          state.waiters[ticket] = waiter
          return nil
        }
        if let result { waiter.resume(with: result) }
      }
    } onCancel: {
      state.withLockedValue { $0.waiters.removeValue(forKey: ticket) }?.resume(throwing: CancellationError())
    }
  }

  private func leave() {
    let next: Waiter? = state.withLockedValue { state in
      while let ticket = state.order.popFirst() {
        if let waiter = state.waiters.removeValue(forKey: ticket) { return waiter }
      }
      state.free += 1
      return nil
    }
    next?.resume()
  }
}
