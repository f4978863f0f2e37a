import Queues

/// Memory that many holders share, any of which may stall (R21). Thread-safe; without waiters, it takes no lock.
///
/// Holders take large pieces only from the first quarter. Stalled holders can use that up, but then each further one keeps
/// just a small piece, so the rest lasts for thousands. A tenant leaves an eighth of what it holds free for the others, so
/// a lone tenant can reach the limit, and all together an eighth more. Beyond that, a namespace that holds next to nothing
/// gets one piece, up to a quarter more, and such a tenant up to a half more. Freed memory goes to the tenant that holds the least.
package final class MemoryBudget: Sendable {
  /// One namespace's access to the budget.
  package struct Share: Sendable {
    package let budget: MemoryBudget
    fileprivate let account: Account

    /// Takes the bytes, unless the caller must ``wait(for:grant:)``.
    package func take(_ bytes: Int) -> Bool {
      guard !budget.hasWaiters && budget.fits(bytes, account) || budget.passesQueue(bytes, account) else {
        return false
      }
      charge(bytes)
      return true
    }

    /// Calls `grant` on any thread, perhaps at once, when the bytes have been taken for the caller.
    package func wait(for bytes: Int, grant: @escaping @Sendable () -> Void) { budget.wait(bytes, account, grant) }

    /// Counts bytes that are in use already. A negative number returns them.
    package func charge(_ bytes: Int) {
      guard bytes != 0 else { return }
      budget.count(bytes, account)
      if bytes < 0, budget.isAwaited.load(ordering: .sequentiallyConsistent) { budget.serve() }
    }
  }

  /// Bytes that have been taken, and that return when the last reference ends.
  package final class Reservation: Sendable {
    private let share: Share
    private let bytes: Int

    package init(taken bytes: Int, from share: Share) { (self.bytes, self.share) = (bytes, share) }

    package convenience init(charging bytes: Int, to share: Share) {
      share.charge(bytes)
      self.init(taken: bytes, from: share)
    }

    deinit { share.charge(-bytes) }
  }

  /// Of a namespace, or without a `tenant`, of a tenant.
  fileprivate final class Account: Sendable {
    let held: ManagedAtomic<Int> = ManagedAtomic(0)
    let tenant: Account?

    init(in tenant: Account?) { self.tenant = tenant }

    var own: Int { held.load(ordering: .sequentiallyConsistent) }
    var ofTenant: Int { (tenant ?? self).own }
  }

  private struct Waiter {
    let turn: Int
    let bytes: Int
    let grant: @Sendable () -> Void
  }

  private struct WeakAccount { weak var account: Account? }

  private struct State {
    /// None is empty.
    var queues: [(account: Account, waiters: Deque<Waiter>)] = []
    var turns: Int = 0
    var accounts: [String: WeakAccount] = [:]
    var countAfterSweep: Int = 0

    mutating func account(_ name: String, in tenant: Account?) -> Account {
      if let known: Account = accounts[name]?.account { return known }
      if accounts.count > 2 * countAfterSweep + 16 {
        accounts = accounts.filter { $0.value.account != nil }
        countAfterSweep = accounts.count
      }
      let account: Account = Account(in: tenant)
      accounts[name] = WeakAccount(account: account)
      return account
    }
  }

  /// What a holder may always ask for.
  package static let smallPiece: Int = 32 << 10

  package let limit: Int
  /// A namespace or tenant that holds at most this many bytes is a light user.
  private let little: Int
  private let used: ManagedAtomic<Int> = ManagedAtomic(0)
  private let isAwaited: ManagedAtomic<Bool> = ManagedAtomic(false)
  private let ownerless: Account = Account(in: nil)
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  package init(limit: Int) { (self.limit, little) = (max(1, limit), min(8 * Self.smallPiece, limit / 128)) }

  package var bytesInUse: Int { used.load(ordering: .relaxed) }
  package var hasWaiters: Bool { isAwaited.load(ordering: .relaxed) }
  /// What one holder may keep without using it at once.
  package var spare: Int { max(0, limit / 4 - bytesInUse) / 4 }
  /// Whether holders must keep nothing that they cannot use at once.
  package var isTight: Bool { spare < Self.smallPiece }
  /// For the work of no namespace, which counts as one tenant.
  package var common: Share { Share(budget: self, account: ownerless) }

  /// - Parameter namespace: `TENANT/NAMESPACE`, or any other name that begins with `TENANT/`.
  package func share(of namespace: String) -> Share {
    state.withLockedValue { state in
      let tenant: Account = state.account(String(namespace.prefix { $0 != "/" }), in: nil)
      return Share(budget: self, account: state.account(namespace + "/", in: tenant))
    }
  }

  /// A large request counts as an eighth of the limit, so that it fits at all.
  private func fits(_ bytes: Int, _ account: Account) -> Bool {
    let counted: Int = min(bytes, limit / 8)
    return used.load(ordering: .sequentiallyConsistent) + counted + (account.ofTenant + counted) / 8 < limit + limit / 8
  }

  /// Quiet topics, namespaces and tenants do not wait for memory that others may keep for minutes.
  private func passesQueue(_ bytes: Int, _ account: Account) -> Bool {
    let total: Int = used.load(ordering: .sequentiallyConsistent)
    if bytes <= Self.smallPiece / 4, total < limit + limit / 8 { return true }
    let counted: Int = min(bytes, limit / 8)
    let reserve: Int = account.ofTenant <= little ? limit / 2 : limit / 4
    if account.own <= little, total + counted < limit + reserve { return true }
    return account.ofTenant + bytes <= little
  }

  private func count(_ bytes: Int, _ account: Account) {
    used.wrappingIncrement(by: bytes, ordering: .sequentiallyConsistent)
    account.held.wrappingIncrement(by: bytes, ordering: .sequentiallyConsistent)
    account.tenant?.held.wrappingIncrement(by: bytes, ordering: .sequentiallyConsistent)
  }

  private func wait(_ bytes: Int, _ account: Account, _ grant: @escaping @Sendable () -> Void) {
    state.withLockedValue { state in
      state.turns += 1
      let waiter: Waiter = Waiter(turn: state.turns, bytes: bytes, grant: grant)
      if let index = state.queues.firstIndex(where: { $0.account === account }) {
        state.queues[index].waiters.append(waiter)
      } else {
        state.queues.append((account, [waiter]))
      }
      isAwaited.store(true, ordering: .sequentiallyConsistent)
    }
    serve()
  }

  private func serve() {
    var grants: [@Sendable () -> Void] = []
    state.withLockedValue { state in
      while let index: Int = nextQueue(in: state), let next: Waiter = state.queues[index].waiters.popFirst() {
        count(next.bytes, state.queues[index].account)
        grants.append(next.grant)
        if state.queues[index].waiters.isEmpty { state.queues.remove(at: index) }
      }
      isAwaited.store(!state.queues.isEmpty, ordering: .sequentiallyConsistent)
    }
    for grant in grants { grant() }
  }

  /// Nil until the request whose turn it is fits. Smaller requests of heavier users would starve it.
  private func nextQueue(in state: State) -> Int? {
    var best: (index: Int, bytes: Int, rank: (Int, Int, Int, Int))?
    for (index, queue) in state.queues.enumerated() {
      guard let first: Waiter = queue.waiters.first else { continue }
      let lane: Int = passesQueue(first.bytes, queue.account) ? 0 : 1
      let rank: (Int, Int, Int, Int) = (lane, queue.account.ofTenant, queue.account.own, first.turn)
      if best.map({ rank < $0.rank }) ?? true { best = (index, first.bytes, rank) }
    }
    guard let best, best.rank.0 == 0 || fits(best.bytes, state.queues[best.index].account) else { return nil }
    return best.index
  }
}
