/// A voter's promise to one other region, which covers many namespaces with one time.
///
/// Namespaces only ever join a session. If one must leave, the session ends and the holder claims the others again. A
/// grant therefore cannot be mistaken to cover a namespace that it does not.
struct PromiseSession: Sendable {
  private(set) var id: ElectionTicket
  private(set) var end: BootTime = .distantPast
  private(set) var covered: Set<String> = []
  /// The holder's run and generation.
  private var claimant: ElectionTicket?
  private var isBroken: Bool = false

  init(run: UInt64) { id = ElectionTicket(run: run) }

  func isOutdated(_ sender: ElectionTicket) -> Bool {
    claimant.map { $0.run == sender.run && sender.number < $0.number } ?? false
  }

  func continues(with sender: ElectionTicket) -> Bool { !isBroken && claimant == sender }

  /// Returns the namespaces that are no longer covered. Each must keep the promise until ``end`` by itself.
  mutating func restart(with sender: ElectionTicket) -> [String] {
    defer { covered = [] }
    (id.number, claimant, isBroken) = (id.number + 1, sender, false)
    return covered.sorted()
  }

  mutating func extend(at now: BootTime) { end = now + ElectionTiming.promise }
  mutating func cover(_ namespace: String) { covered.insert(namespace) }

  mutating func drop(_ namespace: String) {
    if covered.remove(namespace) != nil { isBroken = true }
  }
}
