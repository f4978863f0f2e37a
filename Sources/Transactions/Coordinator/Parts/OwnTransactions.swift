import Catalog
import PulsarWire

/// The unfinished transactions that a coordinator drives, and the limits on them.
struct OwnTransactions: Sendable {
  private let settings: CoordinatorSettings
  /// An ID has more than one only after a failover.
  private var transactions: [TransactionID: [OwnTransaction]] = [:]
  private var quota: TransactionQuota
  private(set) var numbers: TransactionNumbers
  private var reservationRecord: UInt64 = 0

  init(_ settings: CoordinatorSettings) {
    self.settings = settings
    quota = TransactionQuota(settings)
    numbers = TransactionNumbers(tag: settings.tag)
  }

  var count: Int { transactions.count }
  var isEmpty: Bool { transactions.isEmpty }
  var ids: [TransactionID] { transactions.keys.sorted() }
  var all: [OwnTransaction] { transactions.values.joined().sorted { $0.key < $1.key } }

  subscript(key: TransactionKey) -> OwnTransaction? { transactions[key.id]?.first { $0.key == key } }

  func all(of id: TransactionID) -> [OwnTransaction] { transactions[id] ?? [] }

  /// Whether one of these transactions, and nothing else, decides about the key's namespace.
  func governs(_ key: TransactionKey) -> Bool {
    all(of: key.id).contains { transaction in
      key.namespace.flatMap(transaction.share(in:)).map { transaction.awaited.isEmpty || !$0.isOvertaken } ?? false
    }
  }

  /// Also true if the namespace may still be added, as after a crash that has lost the record of an enrolment.
  func mayGovern(_ key: TransactionKey) -> Bool {
    if governs(key) { return true }
    guard let whole = self[TransactionKey(key.id)], whole.delegation == nil else { return false }
    return key.namespace.flatMap(whole.share(in:)) == nil
  }

  mutating func replay(_ record: CoordinatorRecord) {
    switch record {
    case .reserved(let counter): numbers.restore(reserved: counter)
    case .opened(let key, let terms):
      if self[key] == nil { insert(OwnTransaction(key: key, terms: terms, isRecovered: true)) }
    case .delegated(let id, _, _, _): update(TransactionKey(id)) { $0.apply(record, isReplay: true) }
    case .joined(let key, _, _, _), .left(let key, _), .adopted(let key), .counted(let key, _, _),
      .decided(let key, _, _), .effective(let key, _, _), .finished(let key):
      update(key) { $0.apply(record, isReplay: true) }
    case .ended, .forgot, .voided, .owners, .crossed: break
    }
  }

  var checkpoint: [CoordinatorRecord] { [.reserved(numbers.reserved)] + all.flatMap(\.checkpoint) }

  /// Answers without waiting for the transaction's record: if that is lost, nothing was added to it.
  mutating func open(
    request: UInt64, timeoutMs: Int64, by caller: TransactionCaller, nowMs: Int64, in journal: inout CoordinatorJournal
  ) {
    func refuse(_ message: String) { journal.emit(.answer(request, .refused(TransactionError(.notAllowed, message)))) }
    let (deadlineMs, overflows): (Int64, Bool) = nowMs.addingReportingOverflow(timeoutMs)
    guard timeoutMs >= 0, timeoutMs <= settings.maximumTimeoutMs, !overflows else {
      return refuse("a transaction's timeout must be 0 to \(settings.maximumTimeoutMs) ms (got \(timeoutMs))")
    }
    var terms: TransactionTerms = TransactionTerms(role: caller.role, openedAtMs: nowMs, deadlineMs: deadlineMs)
    if !caller.role.isEmpty { terms.issuer = caller.issuer ?? settings.region }
    if let message = makeRoom(for: terms, in: &journal) {
      journal.counters.refused += 1
      return refuse(message)
    }
    guard let (number, reservation) = numbers.next(nowMs: nowMs) else {
      return refuse("transaction coordinator \(settings.number) has used up its IDs")
    }
    if let reservation { reservationRecord = journal.log(.reserved(reservation), gating: nil) }
    let id: TransactionID = TransactionID(coordinator: UInt64(settings.number), number: number)
    begin(TransactionKey(id), terms, in: &journal)
    journal.counters.opened += 1
    journal.emit(.answer(request, .done(id)), afterRecord: reservationRecord)
  }

  /// Returns why there is no room for another transaction; nil if there is.
  mutating func makeRoom(for terms: TransactionTerms, in journal: inout CoordinatorJournal) -> String? {
    switch quota.verdict(on: terms) {
    case .admitted: break
    case .displaces(let id) where self[TransactionKey(id)]?.mayBeDelegated == true:
      drop(TransactionKey(id), in: &journal)
    case .displaces(let id): update(TransactionKey(id)) { $0.wish(commits: false, in: &journal) }
    case .refused(let message): return message
    }
    return nil
  }

  mutating func begin(_ key: TransactionKey, _ terms: TransactionTerms, in journal: inout CoordinatorJournal) {
    drop(key, in: &journal)
    insert(OwnTransaction(key: key, terms: terms))
    journal.log(.opened(key, terms), gating: nil)
    journal.touch(key.id)
  }

  /// Forgets the transaction without an outcome.
  mutating func drop(_ key: TransactionKey, in journal: inout CoordinatorJournal) {
    update(key) { $0.log(.finished(key), in: &journal) }
  }

  /// Takes over judged parts: to write a verdict to them, or without one, to adopt them.
  mutating func take(
    _ parts: [TransactionPart], as key: TransactionKey, verdict: TransactionOutcome?, epoch: Int, nowMs: Int64,
    in journal: inout CoordinatorJournal
  ) {
    guard let namespace = key.namespace else { return }
    let earliest: TransactionTerms? = parts.compactMap { $0.terms(nowMs: nowMs) }.min { $0.deadlineMs < $1.deadlineMs }
    begin(key, earliest ?? TransactionTerms(role: "", openedAtMs: nowMs, deadlineMs: nowMs), in: &journal)
    update(key) { transaction in
      transaction.join(parts.map(\.topic), epoch: epoch, isAtomic: true, in: &journal)
      transaction.log(
        .counted(key, namespace, participants: OwnTransaction.count(parts.map(\.destinations))), in: &journal)
      let decision: TransactionDecision? = verdict.map { TransactionDecision($0, isImmediate: true, isFinal: true) }
      transaction.log(decision.map { .decided(key, $0, atMs: nowMs) } ?? .adopted(key), in: &journal)
    }
  }

  mutating func update(_ key: TransactionKey, _ change: (inout OwnTransaction) -> Void) {
    guard let index = transactions[key.id]?.firstIndex(where: { $0.key == key }) else { return }
    let wasEmpty: Bool? = transactions[key.id]?[index].isEmpty
    change(&transactions[key.id, default: []][index])
    guard let changed: OwnTransaction = transactions[key.id]?[index] else { return }
    if changed.isEmpty != wasEmpty { quota.note(key.id, changed.terms, isEmpty: changed.isEmpty) }
    guard changed.isFinished else { return }
    transactions[key.id]?.remove(at: index)
    if transactions[key.id]?.isEmpty == true { transactions[key.id] = nil }
    quota.count(changed.terms, by: -1)
  }

  mutating func updateAll(of id: TransactionID, _ change: (inout OwnTransaction) -> Void) {
    let keys: [TransactionKey] = all(of: id).map(\.key)
    for key in keys { update(key, change) }
  }

  private mutating func insert(_ transaction: OwnTransaction) {
    transactions[transaction.key.id, default: []].append(transaction)
    quota.count(transaction.terms, by: 1)
    if transaction.isEmpty { quota.note(transaction.key.id, transaction.terms, isEmpty: true) }
  }
}
