import EventLoops
import Queues

/// Limits how many topics of a broker are compacted at once, and with that the memory of their key tables.
package final class CompactionSlots: Sendable {
  private struct State {
    var free: Int
    var waiting: Deque<CheckedContinuation<Void, Never>> = Deque()
  }

  private let state: NIOLockedValueBox<State>

  package init(count: Int) { state = NIOLockedValueBox(State(free: max(1, count))) }

  /// Callers are served in order. Each must call ``release()``.
  func acquire() async {
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      let isFree: Bool = state.withLockedValue { state in
        guard state.free > 0 else {
          state.waiting.append(continuation)
          return false
        }
        state.free -= 1
        return true
      }
      if isFree { continuation.resume() }
    }
  }

  func release() {
    let next: CheckedContinuation<Void, Never>? = state.withLockedValue { state in
      if state.waiting.isEmpty { state.free += 1 }
      return state.waiting.popFirst()
    }
    next?.resume()
  }
}
