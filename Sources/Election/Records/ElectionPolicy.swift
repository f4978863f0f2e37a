/// Who votes on a namespace, and what they may decide without an operator.
package struct ElectionPolicy: Codable, Hashable, Sendable {
  package enum Mode: String, Codable, Sendable {
    case enforcing, observing, off
  }

  /// The regions that store messages, the preferred one first.
  package let regions: [String]
  /// The third voter, if there are only two regions.
  package let witness: String?
  package var mode: Mode
  package var continuesAlone: Bool
  package var failsBack: Bool
  /// The operator has accepted a policy other than a synchronous quorum. Elections do not depend on it.
  package var allowsLoss: Bool = false

  package init(
    regions: [String], witness: String?, mode: Mode = .enforcing, continuesAlone: Bool = false, failsBack: Bool = false
  ) {
    (self.regions, self.witness, self.mode) = (regions, witness, mode)
    (self.continuesAlone, self.failsBack) = (continuesAlone, failsBack)
  }

  package var voters: [String] { witness.map { regions + [$0] } ?? regions }

  /// The next term above `term` that belongs to `region`. No two regions ever stand in the same term.
  func term(after term: Term, for region: String) -> Term {
    (term / 3 + 1) * 3 + Term(regions.firstIndex(of: region) ?? 0)
  }
}
