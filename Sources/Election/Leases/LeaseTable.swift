/// The right of a region to serve one namespace while its lease lasts.
package struct Permit: Codable, Hashable, Sendable {
  package let term: Term
  /// The standbys that receipts wait for. A quorum of N regions needs N - 1 of them, or all if there are fewer.
  package let awaited: [String]
  /// The standbys that the region continues without.
  package var excluded: [String] = []
  /// The voters whose sessions cover the namespace.
  package let backers: [String]

  /// Whether a confirmation counts toward the quorum. This protects messages even if clocks fail.
  /// - Parameter promised: the standby's ``StoredVote/promised``, read after it stored the message.
  package func counts(_ standby: String, promised: Term) -> Bool { promised <= term && awaited.contains(standby) }
}

/// Which namespaces a broker may serve, by its own clock. It applies to those whose mandate needs a lease.
package struct LeaseTable: Sendable {
  struct Entry: Equatable, Sendable {
    var permit: Permit
    /// What is left from sessions that have ended.
    var remainder: BootTime
  }

  var entries: [String: Entry] = [:]
  var sessionEnds: [String: BootTime] = [:]
  /// Changes with the entries, but not with a renewal.
  package private(set) var version: ElectionTicket

  init(version: ElectionTicket) { self.version = version }

  /// Nil if the broker must not send receipts or dispatch messages now.
  package func permit(for namespace: String, at now: BootTime) -> Permit? {
    now < leaseEnd(of: namespace) ? entries[namespace]?.permit : nil
  }

  package func leaseEnd(of namespace: String) -> BootTime {
    guard let entry = entries[namespace] else { return .distantPast }
    return entry.permit.backers.reduce(entry.remainder) { max($0, sessionEnds[$1] ?? .distantPast) }
  }

  /// Whether a lease has changed or was renewed. It compares no namespace.
  package func differs(from other: LeaseTable) -> Bool { version != other.version || sessionEnds != other.sessionEnds }

  mutating func set(_ entry: Entry?, for namespace: String) {
    guard entries[namespace] != entry else { return }
    entries[namespace] = entry
    version.number += 1
  }

  /// The leader's answer to another broker of its region.
  package func lend(_ request: LoanRequest, at now: BootTime) -> Loan {
    func left(_ end: BootTime) -> Milliseconds { min(max(end - now, 0), ElectionTiming.lease) }
    let shares: [String: Loan.Share]? =
      request.known == version ? nil : entries.mapValues { Loan.Share(permit: $0.permit, left: left($0.remainder)) }
    return Loan(ticket: request.ticket, version: version, sessions: sessionEnds.mapValues(left), shares: shares)
  }
}
