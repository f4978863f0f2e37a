import Catalog
import Election
import EventLoops
import Synchronization

/// One broker's right to serve a namespace with automatic failover. Its topics and sessions share it. Thread-safe.
package final class NamespaceLease: Sendable {
  package struct Terms: Equatable, Sendable {
    package var needsLease: Bool
    /// The last permit, whether or not it has lapsed. Nil unless this region is the holder.
    package var permit: Permit?
    /// The highest term that this region has promised.
    package var promised: Term

    package init(needsLease: Bool = false, permit: Permit? = nil, promised: Term = 0) {
      (self.needsLease, self.permit, self.promised) = (needsLease, permit, promised)
    }
  }

  /// By the boot clock; `.max` if no lease is needed.
  private let endMs: Atomic<Int64> = Atomic(.max)
  /// The last time at which an earlier value of `endMs` applied. Used only under the lock of `current`.
  private let lastHeldMs: Atomic<Int64> = Atomic(.min)
  private let current: NIOLockedValueBox<Terms> = NIOLockedValueBox(Terms())
  private let isAnyNeeded: ManagedAtomic<Bool>

  package init(isAnyNeeded: ManagedAtomic<Bool> = ManagedAtomic(false)) { self.isAnyNeeded = isAnyNeeded }

  /// Takes a lock.
  package var terms: Terms { current.withLockedValue { $0 } }

  /// Whether receipts and messages may go out now. It reads the clock itself, because a process may have been paused.
  package var isHeld: Bool {
    let end: Int64 = endMs.load(ordering: .acquiring)
    return end == .max || BootClock.nowMs() < end
  }

  /// Whether the lease was held at some moment from `start` on, even if it has run out or was revoked since.
  package func wasHeld(since start: BootTime) -> Bool {
    if endMs.load(ordering: .acquiring) > start.milliseconds { return true }
    return current.withLockedValue { _ in
      endMs.load(ordering: .relaxed) > start.milliseconds || lastHeldMs.load(ordering: .relaxed) >= start.milliseconds
    }
  }

  /// Returns whether topics must be told: the terms have changed, or a lapsed lease has returned.
  @discardableResult
  package func update(_ terms: Terms, until end: BootTime) -> Bool {
    let new: Int64 = terms.needsLease ? end.milliseconds : .max
    if terms.needsLease || terms.promised != 0 { isAnyNeeded.store(true, ordering: .releasing) }
    return current.withLockedValue { current in
      let isChanged: Bool = exchange(&current, with: terms) != terms
      let old: Int64 = endMs.exchange(new, ordering: .acquiringAndReleasing)
      // Read after the exchange, so that it covers every lapse that a topic can have seen.
      let now: Int64 = BootClock.nowMs()
      lastHeldMs.max(min(old - 1, now), ordering: .relaxed)
      return isChanged || old <= now && now < new
    }
  }
}

/// The ``NamespaceLease`` of each namespace that has had a topic or a vote in this broker. Thread-safe.
package final class NamespaceLeases: Sendable {
  private let all: NIOLockedValueBox<[NamespaceName: NamespaceLease]> = NIOLockedValueBox([:])
  private let isAnyNeeded: ManagedAtomic<Bool> = ManagedAtomic(false)

  package init() {}

  /// Whether any namespace has had a vote or needed a lease since the start.
  package var isInUse: Bool { isAnyNeeded.load(ordering: .acquiring) }

  package func lease(of namespace: NamespaceName) -> NamespaceLease {
    all.withLockedValue { all in
      if let known = all[namespace] { return known }
      let new: NamespaceLease = NamespaceLease(isAnyNeeded: isAnyNeeded)
      all[namespace] = new
      return new
    }
  }
}
