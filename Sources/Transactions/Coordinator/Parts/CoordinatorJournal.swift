import Catalog
import PulsarWire

/// The circumstances of one event.
struct Moment {
  let nowMs: Int64
  let region: String
  let standing: (NamespaceName) -> NamespaceStanding
}

/// When a call is due. It is repeated soon after an answer that settles nothing, and late if its answer is lost.
struct Attempt: Sendable {
  private static let lostAfterMs: Int64 = 30_000

  private var dueAtMs: Int64 = .min
  private(set) var isInFlight: Bool = false

  /// Whether to make the call now.
  mutating func begin(nowMs: Int64) -> Bool {
    guard nowMs >= dueAtMs else { return false }
    (dueAtMs, isInFlight) = (nowMs + Self.lostAfterMs, true)
    return true
  }

  mutating func end(nowMs: Int64, pauseMs: Int64 = 200) { (dueAtMs, isInFlight) = (nowMs + pauseMs, false) }

  func isAwaited(nowMs: Int64) -> Bool { isInFlight && nowMs < dueAtMs }
}

/// What the parts of a coordinator share: the outcomes, and the way out, on which an action waits for its records.
struct CoordinatorJournal: Sendable {
  /// A busy namespace's crossings are logged this often.
  private static let crossingIntervalMs: Int64 = 3_600_000

  private(set) var outcomes: OutcomeStore
  /// About when each namespace was last used in one transaction with another.
  private(set) var crossings: [NamespaceName: Int64] = [:]
  private(set) var void: [VoidTransaction] = []
  var counters: CoordinatorView.Counters = CoordinatorView.Counters()

  private let region: String
  private let maximumVoid: Int
  private var actions: [CoordinatorAction] = []
  private var written: UInt64 = 0
  private var durable: UInt64 = 0
  /// For each transaction, the last record that its actions wait for, and the reverse.
  private var gates: [TransactionID: UInt64] = [:]
  private var gated: [UInt64: TransactionID] = [:]
  private var held: [UInt64: [CoordinatorAction]] = [:]
  private var changed: [TransactionID] = []
  private var changedSet: Set<TransactionID> = []
  private var calls: UInt64 = 0

  init(_ settings: CoordinatorSettings) {
    outcomes = OutcomeStore(maximumRuns: settings.maximumOutcomeRanges)
    (region, maximumVoid) = (settings.region, settings.maximumVoid)
  }

  mutating func apply(_ record: CoordinatorRecord) {
    switch record {
    case .decided(let key, let decision, let atMs) where decision.isFinal:
      outcomes.insert(key, decision.outcome, atMs: atMs)
    case .effective(let key, let outcome, let atMs): outcomes.insert(key, outcome, atMs: atMs)
    case .ended(let key, let following, let outcome, let atMs):
      outcomes.insert(key, following: following, outcome, atMs: atMs)
    case .forgot(let number): outcomes.forget(through: number)
    case .voided(let transaction):
      void.removeAll { $0.id == transaction.id && $0.namespace == transaction.namespace }
      void.append(transaction)
      if void.count > maximumVoid { dropVoid() }
    case .owners(let owners): outcomes.owners = owners
    case .crossed(let namespace, let atMs): crossings[namespace] = atMs
    default: break
    }
  }

  /// Drops the oldest of the namespace that has the most.
  private mutating func dropVoid() {
    let counts: [NamespaceName: Int] = void.reduce(into: [:]) { $0[$1.namespace, default: 0] += 1 }
    let most: Int? = counts.values.max()
    if let index = void.firstIndex(where: { counts[$0.namespace] == most }) { void.remove(at: index) }
  }

  mutating func noteCrossing(of namespaces: [NamespaceName], nowMs: Int64) {
    for namespace in namespaces where crossings[namespace] ?? .min <= nowMs - Self.crossingIntervalMs {
      log(.crossed(namespace, atMs: nowMs), gating: nil)
    }
  }

  /// Logs a record of a transaction, whose outcome counts against its role.
  mutating func log(_ record: CoordinatorRecord, gating id: TransactionID?, for transaction: OwnTransaction) {
    let hasOutcome: Bool =
      switch record {
      case .ended, .effective: true
      case .decided(_, let decision, _): decision.isFinal
      default: false
      }
    if hasOutcome, transaction.key.namespace == nil {
      let terms: TransactionTerms = transaction.terms
      let owners: OutcomeOwners = OutcomeOwners(
        transaction.shares.isEmpty ? terms.ownerWithoutGrant(in: region) : terms.role)
      if owners != outcomes.owners { log(.owners(owners), gating: nil) }
    }
    log(record, gating: id)
  }

  /// Later actions for `id` wait until the record is durable. Returns the record's number.
  @discardableResult
  mutating func log(_ record: CoordinatorRecord, gating id: TransactionID?) -> UInt64 {
    apply(record)
    actions.append(.log(record))
    written += 1
    if let id {
      (gates[id], gated[written]) = (written, id)
      touch(id)
    }
    return written
  }

  mutating func store(_ outcome: TransactionOutcome, for key: TransactionKey, nowMs: Int64) {
    log(.ended(key, following: 0, outcome, atMs: nowMs), gating: key.id)
  }

  mutating func logged(count: Int) {
    for _ in 0..<min(UInt64(clamping: count), written - durable) {
      durable += 1
      if let id = gated.removeValue(forKey: durable), gates[id] == durable { gates[id] = nil }
      if let released = held.removeValue(forKey: durable) { actions += released }
    }
  }

  mutating func emit(_ action: CoordinatorAction, afterRecord number: UInt64 = 0) {
    if number > durable { held[number, default: []].append(action) } else { actions.append(action) }
  }

  mutating func emit(_ action: CoordinatorAction, for id: TransactionID) { emit(action, afterRecord: gates[id] ?? 0) }

  mutating func emitAfterAllRecords(_ action: CoordinatorAction) { emit(action, afterRecord: written) }

  mutating func takeActions() -> [CoordinatorAction] {
    defer { actions = [] }
    return actions
  }

  /// Has everything about the transaction looked at again before the event ends.
  mutating func touch(_ id: TransactionID) { if changedSet.insert(id).inserted { changed.append(id) } }

  mutating func takeTouched() -> [TransactionID] {
    defer { (changed, changedSet) = ([], []) }
    return changed
  }

  /// Rises with each call.
  mutating func nextCall() -> UInt64 {
    calls += 1
    return calls
  }

  mutating func expireOutcomes(beforeMs: Int64) { outcomes.expire(beforeMs: beforeMs) }

  mutating func expireCrossings(nowMs: Int64) {
    crossings = crossings.filter { $0.value > nowMs - TransactionLimits.crossingMemoryMs }
  }
}

extension NamespaceStanding {
  /// Whether what `region` wrote in `epoch` is still that region's to decide, rather than the active region's to judge.
  func leavesAlone(epoch written: Int, of region: String) -> Bool {
    activeRegion == nil || written > epoch || (written == epoch && activeRegion == region)
  }
}
