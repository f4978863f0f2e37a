/// What the bookies still have of a ledger that restored metadata lists. Each bookie removes a deleted ledger in its own time,
/// so a striped ledger first loses only some of its entries.
package enum LedgerRemains: Sendable {
  /// Nothing shows that an entry was removed. A ledger without metadata counts as whole.
  case whole
  case fragment
  case nothing

  /// Bookies outside the ensembles count too, because restored metadata lacks later repairs. Throws if entries are missing and a
  /// bookie cannot tell whether it has them.
  package init(of id: LedgerID, _ operations: LedgerOperator) async throws {
    let ledger: LedgerSummary
    do { ledger = try await operations.show(id) } catch LedgerError.noSuchLedger {
      self = .whole
      return
    }
    let own: Set<String> = Set(ledger.segments.flatMap(\.ensemble))
    let (registered, unavailable) = try await operations.allBookies()
    let running: Set<String> = Set(registered.map(\.id))
    var answers: Answers = Answers(held: OrphanedLedger(ledgerID: id, bookies: [], lastEntry: -1, key: []))
    await answers.ask(own.intersection(running), operations)
    if !answers.hasEmptyBookie, !answers.held.bookies.isEmpty {
      self = .whole
      return
    }
    await answers.ask(own.symmetricDifference(running), operations)
    let last: EntryID = ledger.lastEntry ?? answers.acknowledged
    if !answers.held.bookies.isEmpty, try await operations.firstMissingEntry(of: answers.held, through: last) == nil {
      self = .whole
      return
    }
    if let doubt: any Error = answers.doubt { throw doubt }
    if let down: String = unavailable.first {
      throw LedgerError.dataUnavailable("\(down) is down, and may have ledger \(id). Start or decommission it.")
    }
    self = answers.held.bookies.isEmpty ? .nothing : .fragment
  }

  private struct Answers {
    /// The bookies that have entries.
    var held: OrphanedLedger
    var acknowledged: EntryID = -1
    var hasEmptyBookie: Bool = false
    var doubt: (any Error)?

    mutating func ask(_ bookies: Set<String>, _ operations: LedgerOperator) async {
      for bookie in bookies.sorted() {
        let part: OrphanedLedger = OrphanedLedger(ledgerID: held.ledgerID, bookies: [bookie], lastEntry: -1, key: [])
        do {
          let end: (last: EntryID, acknowledged: EntryID) = try await operations.end(of: part, fences: false)
          if end.last < 0 { hasEmptyBookie = true } else { held.bookies.append(bookie) }
          acknowledged = max(acknowledged, end.acknowledged)
        } catch {
          doubt = error
        }
      }
    }
  }
}
