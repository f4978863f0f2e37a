import Bytes
import EventLoops
import Telemetry

/// How many lookups a broker works on at once, over all connections (`maxConcurrentLookupRequest`).
final class RequestLimit: Sendable {
  private let limit: ManagedAtomic<Int>
  private let running: NIOLockedValueBox<Holdings<Name?>> = NIOLockedValueBox(Holdings())

  /// - Parameter limit: 0 for none.
  init(_ limit: Int) { self.limit = ManagedAtomic(limit) }

  func setLimit(_ limit: Int) { self.limit.store(limit, ordering: .relaxed) }

  /// Whether one more may begin; if so, `end` must follow.
  /// - Parameter role: nil without authentication, when clients cannot be told apart.
  func begin(for role: Name? = nil) -> Bool {
    let share: FairShare = FairShare(limit: limit.load(ordering: .relaxed))
    return running.withLockedValue { running in
      guard share.limit <= 0 || share.admits(holding: role == nil ? 0 : running[role], of: running.total) else {
        Limit.lookups.reached()
        return false
      }
      running[role] += 1
      return true
    }
  }

  func end(for role: Name? = nil) { running.withLockedValue { $0[role] -= 1 } }
}
