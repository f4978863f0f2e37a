import Telemetry
import EventLoops

/// How many lookups a broker works on at once, over all connections (`maxConcurrentLookupRequest`).
final class RequestLimit: Sendable {
  private let limit: ManagedAtomic<Int>
  private let running = ManagedAtomic<Int>(0)

  /// - Parameter limit: 0 for none.
  init(_ limit: Int) { self.limit = ManagedAtomic(limit) }

  func setLimit(_ limit: Int) { self.limit.store(limit, ordering: .relaxed) }

  /// Whether one more may begin; if so, `end` must follow.
  func begin() -> Bool {
    let now = running.wrappingIncrementThenLoad(ordering: .relaxed)
    let limit: Int = limit.load(ordering: .relaxed)
    guard limit > 0, now > limit else { return true }
    end()
    Limit.lookups.reached()
    return false
  }

  func end() { running.wrappingDecrement(ordering: .relaxed) }
}
