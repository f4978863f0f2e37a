import Queues

/// Memory that many holders share, any of which may stall. Thread-safe; without waiters, it takes no lock.
///
/// Holders take large pieces only from the first quarter. Stalled holders can use that up, but then each further one keeps
/// just a small piece, so the rest lasts for thousands. At the limit, requests wait in order.
package final class MemoryBudget: Sendable {
  /// What a holder may always ask for.
  package static let smallPiece: Int = 32 << 10

  package let limit: Int
  private let used: ManagedAtomic<Int> = ManagedAtomic(0)
  private let isAwaited: ManagedAtomic<Bool> = ManagedAtomic(false)
  private let waiters: NIOLockedValueBox<Deque<(bytes: Int, grant: @Sendable () -> Void)>> = NIOLockedValueBox([])

  package init(limit: Int) { self.limit = max(1, limit) }

  package var bytesInUse: Int { used.load(ordering: .relaxed) }
  package var hasWaiters: Bool { isAwaited.load(ordering: .relaxed) }
  /// What one holder may keep without using it at once.
  package var spare: Int { max(0, limit / 4 - bytesInUse) / 4 }
  /// Whether holders must keep nothing that they cannot use at once.
  package var isTight: Bool { spare < Self.smallPiece }

  /// Takes the bytes, unless the caller must ``wait(for:grant:)``. Tiny requests pass the queue, so quiet topics do not wait.
  package func take(_ bytes: Int) -> Bool {
    let isTiny: Bool = bytes <= Self.smallPiece / 4
    guard isTiny ? bytesInUse < limit + limit / 8 : bytesInUse < limit && !hasWaiters else { return false }
    charge(bytes)
    return true
  }

  /// Calls `grant` on any thread, perhaps at once, when the bytes have been taken for the caller.
  package func wait(for bytes: Int, grant: @escaping @Sendable () -> Void) {
    waiters.withLockedValue {
      $0.append((bytes, grant))
      isAwaited.store(true, ordering: .sequentiallyConsistent)
    }
    serve()
  }

  /// Counts bytes that are in use already. A negative number returns them.
  package func charge(_ bytes: Int) {
    guard bytes != 0 else { return }
    used.wrappingIncrement(by: bytes, ordering: .sequentiallyConsistent)
    if bytes < 0, isAwaited.load(ordering: .sequentiallyConsistent) { serve() }
  }

  private func serve() {
    var grants: [@Sendable () -> Void] = []
    waiters.withLockedValue { waiters in
      while used.load(ordering: .sequentiallyConsistent) < limit, let next = waiters.popFirst() {
        used.wrappingIncrement(by: next.bytes, ordering: .sequentiallyConsistent)
        grants.append(next.grant)
      }
      isAwaited.store(!waiters.isEmpty, ordering: .sequentiallyConsistent)
    }
    for grant in grants { grant() }
  }
}
