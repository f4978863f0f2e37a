package struct LoanRequest: Codable, Hashable, Sendable {
  var ticket: ElectionTicket
  /// The version of the table that the broker has.
  var known: ElectionTicket
}

/// How much of its leases the leader had left when it answered.
package struct Loan: Codable, Hashable, Sendable {
  struct Share: Codable, Hashable, Sendable {
    var permit: Permit
    var left: Milliseconds
  }

  var ticket: ElectionTicket
  var version: ElectionTicket
  var sessions: [String: Milliseconds]
  /// Nil if the broker has this version.
  var shares: [String: Share]?

  var isWellFormed: Bool {
    let spans: ClosedRange<Milliseconds> = 0...ElectionTiming.lease
    guard sessions.count <= ElectionLimits.namespaces, sessions.values.allSatisfy(spans.contains) else { return false }
    guard let shares else { return true }
    return shares.count <= ElectionLimits.namespaces
      && shares.values.allSatisfy {
        spans.contains($0.left) && ElectionLimits.allows($0.permit.term) && $0.permit.awaited.count <= 2
          && $0.permit.excluded.count <= 2 && $0.permit.backers.count <= 2
      }
  }
}

/// The leases of a broker that does not lead its region. It asks whichever broker leads, once per renewal.
package struct LeaseBorrower: Sendable {
  package private(set) var table: LeaseTable
  private var ticket: ElectionTicket
  private var askedAt: BootTime?

  /// - Parameter run: a random number for this start.
  package init(run: UInt64) {
    ticket = ElectionTicket(run: run)
    table = LeaseTable(version: ElectionTicket(run: run, number: -1))
  }

  /// Answers to earlier requests no longer count.
  package mutating func request(at now: BootTime) -> LoanRequest {
    (ticket.number, askedAt) = (ticket.number + 1, now)
    return LoanRequest(ticket: ticket, known: table.version)
  }

  /// Returns whether the loan was taken. It counts from the request, because the answer may have been on its way for long.
  @discardableResult
  package mutating func receive(_ loan: Loan) -> Bool {
    guard let asked = askedAt, loan.ticket == ticket, loan.isWellFormed else { return false }
    if let shares = loan.shares {
      table = LeaseTable(version: loan.version)
      table.entries = shares.mapValues { LeaseTable.Entry(permit: $0.permit, remainder: asked + $0.left) }
    }
    guard table.version == loan.version else { return false }
    (table.sessionEnds, askedAt) = (loan.sessions.mapValues { asked + $0 }, nil)
    return true
  }
}
