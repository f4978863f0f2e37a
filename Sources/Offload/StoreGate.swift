import EventLoops
import ObjectStore

/// Limits one kind of a broker's work on object stores: for each store, namespace and tenant, and in total. Thread-safe.
final class StoreGate: Sendable {
  private struct Watch {
    var users: Int = 0
    var outages: Int = 0
    var lastOutage: ObjectStoreError?
  }

  private let limit: FairLimit
  private let watches: NIOLockedValueBox<[SlotOwner: Watch]> = NIOLockedValueBox([:])

  init(_ limits: FairSlots.Limits) { limit = FairLimit(limits.withReserve()) }

  /// If the owner's store proves unavailable during the wait, this throws that error without running `body`. Otherwise each
  /// waiter would need minutes to time out, and would keep its topic loaded until its turn came.
  func withSlot<Value>(for owner: SlotOwner, cost: Int = 1, _ body: () async throws -> Value) async throws -> Value {
    let before: Watch = update(owner) { $0.users += 1 }
    defer { update(owner) { $0.users -= 1 } }
    return try await limit.withSlot(for: owner, cost: cost) { (_: FairLimit.Slot) async throws -> Value in
      let watch: Watch? = watches.withLockedValue { $0[owner] }
      if let watch, watch.outages > before.outages, let outage: ObjectStoreError = watch.lastOutage { throw outage }
      do {
        return try await body()
      } catch let error as ObjectStoreError where error.kind == .unavailable {
        update(owner) { (watch: inout Watch) in
          watch.outages += 1
          watch.lastOutage = error
        }
        throw error
      }
    }
  }

  @discardableResult
  private func update(_ owner: SlotOwner, _ change: (inout Watch) -> Void) -> Watch {
    watches.withLockedValue { (watches: inout [SlotOwner: Watch]) -> Watch in
      var watch: Watch = watches[owner] ?? Watch()
      change(&watch)
      watches[owner] = watch.users == 0 ? nil : watch
      return watch
    }
  }
}
