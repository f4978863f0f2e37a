import PulsarWire
import TopicLog

/// The messages of one subscription that undecided transactions have acknowledged.
///
/// Invariants: a message is pending in at most one transaction, and at most one transaction acknowledges cumulatively.
package struct PendingAcknowledgements: Sendable {
  /// What one transaction has pending.
  package struct Summary: Hashable, Sendable {
    package var id: TransactionID
    /// The entries that it has acknowledged individually, wholly or in part.
    package var entries: Int
    /// The position of its cumulative acknowledgement.
    package var cumulative: Position?
  }

  /// An entry that is no longer held, or a part of it.
  typealias Released = (position: Position, part: BatchPart?)

  private struct Holder {
    let id: TransactionID
    /// Nil for the whole entry.
    var part: BatchPart?
  }

  private struct Claims {
    var stored: AcknowledgementClaim = AcknowledgementClaim()
    /// Those whose intents are being written, by ticket.
    var proposed: [UInt64: AcknowledgementClaim] = [:]
    var held: [Position] = []
  }

  private var holders: [Position: [Holder]] = [:]
  private var transactions: [TransactionID: Claims] = [:]
  private var cumulative: (id: TransactionID, end: Position)?
  private var lastTicket: UInt64 = 0

  package var isEmpty: Bool { transactions.isEmpty }
  package var cumulativeOwner: TransactionID? { cumulative?.id }

  /// By ID.
  package var summaries: [Summary] {
    transactions.sorted { $0.key < $1.key }.map { id, claims in
      Summary(id: id, entries: claims.held.count, cumulative: cumulative?.id == id ? cumulative?.end : nil)
    }
  }

  /// Without an index, whether any message of the entry is pending.
  package func isPending(_ position: Position, batchIndex: Int? = nil) -> Bool {
    if let cumulative, position <= cumulative.end { return true }
    return holders[position]?.contains { holder in batchIndex.flatMap { holder.part?.contains($0) } ?? true } ?? false
  }

  /// Those messages of an entry's `remaining` ones that are not pending.
  func free(_ position: Position, of remaining: BatchPart) -> BatchPart {
    if let cumulative, position <= cumulative.end { return remaining.intersection([]) }
    return (holders[position] ?? []).reduce(remaining) { $0.subtracting($1.part ?? $0) }
  }

  /// Whether a part of an entry, or without one the whole entry, is pending already.
  func covers(_ position: Position, _ part: BatchPart?) -> Bool {
    if let part { return free(position, of: part).isEmpty }
    if let cumulative, position <= cumulative.end { return true }
    return holders[position]?.contains { $0.part == nil } ?? false
  }

  // MARK: Changes

  /// Holds the messages while their intent is written. A transaction may repeat its own acknowledgements.
  /// - Returns: the ticket for ``confirm(_:of:)`` or ``withdraw(_:of:)``.
  mutating func propose(_ claim: AcknowledgementClaim, of id: TransactionID) throws(ClaimRefusal) -> UInt64 {
    if let (position, other) = conflict(of: claim, id) {
      throw .conflict("Transaction \(id) cannot acknowledge \(position): it is pending in transaction \(other).")
    }
    if claim.cumulativeEnd != nil, let cumulative, cumulative.id != id {
      throw .conflict("Transaction \(id) cannot acknowledge cumulatively until transaction \(cumulative.id) has ended.")
    }
    lastTicket += 1
    transactions[id, default: Claims()].proposed[lastTicket] = claim
    hold(claim, id)
    return lastTicket
  }

  /// The intent is in the log.
  mutating func store(_ claim: AcknowledgementClaim, of id: TransactionID) {
    transactions[id, default: Claims()].stored.formUnion(claim)
    hold(claim, id)
  }

  mutating func confirm(_ ticket: UInt64, of id: TransactionID) {
    guard let claim: AcknowledgementClaim = transactions[id]?.proposed.removeValue(forKey: ticket) else { return }
    transactions[id]?.stored.formUnion(claim)
  }

  /// The intent was refused. Returns what it named individually, in order.
  mutating func withdraw(_ tickets: [UInt64], of id: TransactionID) -> [Released] {
    guard var rest: Claims = transactions[id] else { return [] }
    var named: [Released] = []
    for ticket in tickets {
      rest.proposed.removeValue(forKey: ticket)?.forEachIndividual { named.append(($0, $1)) }
    }
    end(id)
    rest.held = []
    if rest.stored != AcknowledgementClaim() || !rest.proposed.isEmpty {
      transactions[id] = rest
      for claim in [rest.stored] + rest.proposed.values { hold(claim, id) }
    }
    return named.sorted { $0.position < $1.position }
  }

  /// Returns what the transaction has acknowledged individually, in order.
  @discardableResult
  mutating func end(_ id: TransactionID) -> [Released] {
    guard let held: [Position] = transactions.removeValue(forKey: id)?.held else { return [] }
    if cumulative?.id == id { cumulative = nil }
    var released: [Released] = []
    for position in held.sorted() {
      guard let index: Int = holders[position]?.firstIndex(where: { $0.id == id }) else { continue }
      released.append((position, holders[position]?.remove(at: index).part))
      if holders[position]?.isEmpty == true { holders[position] = nil }
    }
    return released
  }

  /// Tickets are not issued again.
  mutating func removeAll() { (holders, transactions, cumulative) = ([:], [:], nil) }

  private mutating func hold(_ claim: AcknowledgementClaim, _ id: TransactionID) {
    if let end: Position = claim.cumulativeEnd {
      cumulative = (id, max(end, cumulative?.id == id ? cumulative?.end ?? end : end))
    }
    claim.forEachIndividual { position, part in
      guard let index: Int = holders[position]?.firstIndex(where: { $0.id == id }) else {
        holders[position, default: []].append(Holder(id: id, part: part))
        transactions[id]?.held.append(position)
        return
      }
      let known: BatchPart? = holders[position]?[index].part
      holders[position]?[index].part = part.flatMap { known?.union($0) }
    }
  }

  /// The first entry of the claim that another transaction holds.
  private func conflict(of claim: AcknowledgementClaim, _ id: TransactionID) -> (Position, TransactionID)? {
    guard transactions.count > (transactions[id] == nil ? 0 : 1) else { return nil }
    var first: (Position, TransactionID)?
    func check(_ position: Position, _ part: BatchPart?) {
      guard position < first?.0 ?? .latest else { return }
      if let cumulative, cumulative.id != id, position <= cumulative.end { return first = (position, cumulative.id) }
      let other: Holder? = holders[position]?.first { holder in
        holder.id != id && part.flatMap { holder.part?.overlaps($0) } ?? true
      }
      if let other { first = (position, other.id) }
    }
    claim.forEachIndividual(check)
    if let end: Position = claim.cumulativeEnd {
      for position in holders.keys where position <= end { check(position, nil) }
    }
    return first
  }
}
