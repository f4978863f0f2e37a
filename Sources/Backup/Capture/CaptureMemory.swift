import EventLoops

/// What the backups to one store use of the broker's memory for reads. If the store hangs, they stop reading before
/// consumers lack memory, however many namespaces there are.
struct CaptureMemory: Sendable {
  let shared: MemoryBudget
  /// Reads and uploads. Open packs do not count, because only further reads let them leave.
  let inFlight: MemoryBudget

  init(of shared: MemoryBudget) { (self.shared, inFlight) = (shared, MemoryBudget(limit: shared.limit / 8)) }

  /// Leaves half of the room for large pieces to consumers.
  var spare: Int { max(0, shared.spare - shared.limit / 32) }

  func reserve(_ bytes: Int) async {
    for budget in [inFlight.common, shared.common] where !budget.take(bytes) {
      await withCheckedContinuation { granted in budget.wait(for: bytes) { granted.resume() } }
    }
  }

  /// A negative number returns memory.
  func charge(_ bytes: Int) {
    shared.common.charge(bytes)
    inFlight.common.charge(bytes)
  }
}
