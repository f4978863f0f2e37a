import Queues

/// Lets a limited number of operations run at once; the others wait in order of arrival. Thread-safe.
package final class ConcurrencyLimit: Sendable {
  private struct State {
    var free: Int
    var waiting: Deque<CheckedContinuation<Void, Never>> = []
  }

  private let state: NIOLockedValueBox<State>

  package init(_ limit: Int) { state = NIOLockedValueBox(State(free: limit)) }

  package func withSlot<Value>(_ body: () async throws -> Value) async rethrows -> Value {
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      let isFree = state.withLockedValue { state in
        guard state.free > 0 else {
          state.waiting.append(continuation)
          return false
        }
        state.free -= 1
        return true
      }
      if isFree { continuation.resume() }
    }
    defer { releaseSlot() }
    return try await body()
  }

  private func releaseSlot() {
    let next = state.withLockedValue { state -> CheckedContinuation<Void, Never>? in
      let next = state.waiting.popFirst()
      if next == nil { state.free += 1 }
      return next
    }
    next?.resume()
  }
}
