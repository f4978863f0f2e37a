import Election

/// Whose confirmations count toward the quorum of a namespace that needs a lease. It does not depend on any clock.
struct QuorumFence: Equatable, Sendable {
  enum Role: Sendable {
    case counted
    /// Receipts wait for the standby, but it may have voted for another region before it confirmed.
    case uncounted
    /// The voters have agreed that the region continues without this standby.
    case excluded
    /// A destination of the topic that is not a voter.
    case outsider
  }

  /// Nil while the region does not hold the namespace.
  let permit: Permit?

  func role(of region: String, promised: Term?) -> Role {
    guard let permit else { return .uncounted }
    guard permit.awaited.contains(region) else { return permit.excluded.contains(region) ? .excluded : .outsider }
    return permit.counts(region, promised: promised ?? .max) ? .counted : .uncounted
  }
}

extension QuorumFence {
  /// Nil if the namespace needs no lease.
  init?(_ terms: NamespaceLease.Terms) {
    guard terms.needsLease else { return nil }
    self.init(permit: terms.permit)
  }
}
