/// For whom a slot is used.
package struct SlotOwner: Hashable, Sendable {
  package let tenant: String
  /// Includes the tenant.
  package let namespace: String
  /// The object store that the work depends on; empty for none.
  package let store: String

  /// - Parameter path: begins with `TENANT/NAMESPACE`, as the name of a topic's log does.
  package init(path: String, store: String = "") {
    let parts: [Substring] = path.split(separator: "/", maxSplits: 2)
    tenant = String(parts.first ?? "")
    namespace = parts.prefix(2).joined(separator: "/")
    self.store = store
  }
}

/// Decides who gets the slots of a resource that tenants share.
///
/// A request needs room in all limits at once, so it holds nothing while it waits. A free slot goes to the tenant that holds
/// the least, and within the tenant to the namespace that holds the least. Equals take turns.
package struct FairSlots: Sendable {
  /// A request is admitted while less than each limit is in use, so a costly one is never starved by cheap ones.
  package struct Limits: Sendable {
    fileprivate var total: Int
    fileprivate let tenant: Int
    fileprivate let namespace: Int
    fileprivate let store: Int
    fileprivate var reserve: Int = 0

    /// `store` limits the number of requests. The others limit the sum of their costs.
    package init(total: Int, tenant: Int = .max, namespace: Int = .max, store: Int = .max) {
      self.total = max(1, total)
      self.tenant = max(1, tenant)
      self.namespace = max(1, namespace)
      self.store = max(1, store)
    }

    /// For work that can hang: a tenant that holds nothing gets one slot beyond the total, up to twice the total.
    package func withReserve() -> Limits {
      var limits: Limits = self
      limits.reserve = total
      return limits
    }
  }

  private struct Request {
    let owner: SlotOwner
    let cost: Int
    /// When it got its slot; nil while it waits.
    var grantedAt: Int?
  }

  private struct Usage {
    /// Both those that wait and those that hold a slot.
    var requests: Int = 0
    var held: Int = 0
    var lastTurn: Int = 0
  }

  private var limits: Limits
  /// Numbers the events, and is the source of tickets.
  private var clock: Int = 0
  private var total: Int = 0
  private var tenants: [String: Usage] = [:]
  private var namespaces: [String: Usage] = [:]
  private var stores: [String: Usage] = [:]
  private var requests: [Int: Request] = [:]
  /// The first ticket of each queue is waiting. Later ones may have been withdrawn.
  private var queues: [SlotOwner: ArraySlice<Int>] = [:]

  package init(_ limits: Limits) { self.limits = limits }

  package var hasWaiters: Bool { !queues.isEmpty }

  package func holds(_ ticket: Int) -> Bool { requests[ticket]?.grantedAt != nil }

  /// Returns a ticket, which holds a slot at once if there is room. It must be passed to ``end(_:)``.
  package mutating func request(for owner: SlotOwner, cost: Int = 1) -> Int {
    clock += 1
    let ticket: Int = clock
    requests[ticket] = Request(owner: owner, cost: cost, grantedAt: nil)
    account(owner, requests: 1, slots: 0, cost: 0)
    if hasRoom(for: owner) { grant(ticket) } else { queues[owner, default: []].append(ticket) }
    return ticket
  }

  /// Frees a slot or withdraws a request. Returns the tickets that get a slot as a result.
  package mutating func end(_ ticket: Int) -> [Int] {
    guard let request: Request = requests.removeValue(forKey: ticket) else { return [] }
    guard request.grantedAt != nil else {
      account(request.owner, requests: -1, slots: 0, cost: 0)
      tidyQueue(of: request.owner)
      return []
    }
    account(request.owner, requests: -1, slots: -1, cost: request.cost)
    return resize(total: limits.total)
  }

  /// Changes the total limit. Returns the tickets that get a slot as a result.
  package mutating func resize(total: Int) -> [Int] {
    limits.total = max(1, total)
    var granted: [Int] = []
    while let owner: SlotOwner = nextOwner, let next: Int = queues[owner]?.first {
      grant(next)
      tidyQueue(of: owner)
      granted.append(next)
    }
    return granted
  }

  /// Whether the slots would be shared more evenly if this one went to a waiter. Of a tenant's or namespace's slots, that
  /// is true only for the newest, whose work has made the least progress.
  package func isSurplus(_ ticket: Int) -> Bool {
    guard let own: Request = requests[ticket], let since: Int = own.grantedAt else { return false }
    return queues.keys.contains { (other: SlotOwner) -> Bool in
      let isSameTenant: Bool = other.tenant == own.owner.tenant
      func held(by owner: SlotOwner) -> Int {
        (isSameTenant ? namespaces[owner.namespace] : tenants[owner.tenant])?.held ?? 0
      }
      guard held(by: other) + own.cost < held(by: own.owner) else { return false }
      return !requests.values.contains { (rival: Request) -> Bool in
        guard let grantedAt: Int = rival.grantedAt, grantedAt > since else { return false }
        return isSameTenant ? rival.owner.namespace == own.owner.namespace : rival.owner.tenant == own.owner.tenant
      }
    }
  }

  private func hasRoom(for owner: SlotOwner) -> Bool {
    let tenant: Int = tenants[owner.tenant]?.held ?? 0
    let namespace: Int = namespaces[owner.namespace]?.held ?? 0
    let store: Int = stores[owner.store]?.held ?? 0
    let ceiling: Int = limits.total + (tenant == 0 ? limits.reserve : 0)
    return total < ceiling && tenant < limits.tenant && namespace < limits.namespace && store < limits.store
  }

  private var nextOwner: SlotOwner? {
    guard total < limits.total + limits.reserve else { return nil }
    var best: SlotOwner?
    var bestRank: (Int, Int, Int, Int, Int) = (.max, 0, 0, 0, 0)
    for (owner, queue) in queues where hasRoom(for: owner) {
      let tenant: Usage = tenants[owner.tenant] ?? Usage()
      let namespace: Usage = namespaces[owner.namespace] ?? Usage()
      // The ticket makes the order independent of the dictionary's.
      let ticket: Int = queue.first ?? 0
      let rank: (Int, Int, Int, Int, Int) = (tenant.held, tenant.lastTurn, namespace.held, namespace.lastTurn, ticket)
      if rank < bestRank { (best, bestRank) = (owner, rank) }
    }
    return best
  }

  private mutating func grant(_ ticket: Int) {
    guard var request: Request = requests[ticket] else { return }
    account(request.owner, requests: 0, slots: 1, cost: request.cost)
    request.grantedAt = clock
    requests[ticket] = request
  }

  private mutating func tidyQueue(of owner: SlotOwner) {
    guard var queue: ArraySlice<Int> = queues.removeValue(forKey: owner) else { return }
    while let first: Int = queue.first, requests[first] == nil || holds(first) { queue.removeFirst() }
    if !queue.isEmpty { queues[owner] = queue }
  }

  private mutating func account(_ owner: SlotOwner, requests count: Int, slots: Int, cost: Int) {
    clock += 1
    let now: Int = clock
    func changed(_ present: Usage?, by amount: Int) -> Usage? {
      var usage: Usage = present ?? Usage()
      if present == nil || slots != 0 { usage.lastTurn = now }
      usage.requests += count
      usage.held += amount
      return usage.requests == 0 ? nil : usage
    }
    total += slots * cost
    tenants[owner.tenant] = changed(tenants[owner.tenant], by: slots * cost)
    namespaces[owner.namespace] = changed(namespaces[owner.namespace], by: slots * cost)
    stores[owner.store] = changed(stores[owner.store], by: slots)
  }
}
