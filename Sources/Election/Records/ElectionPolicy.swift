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
  /// The operator has accepted a policy other than a synchronous quorum. Standbys may then be eligible without every message.
  package var allowsLoss: Bool = false

  package init(
    regions: [String], witness: String?, mode: Mode = .enforcing, continuesAlone: Bool = false, failsBack: Bool = false
  ) {
    (self.regions, self.witness, self.mode) = (regions, witness, mode)
    (self.continuesAlone, self.failsBack) = (continuesAlone, failsBack)
  }

  package var voters: [String] { witness.map { regions + [$0] } ?? regions }

  /// Whether a standby that was eligible under `old` may lack messages that this policy protects.
  func promisesMore(than old: ElectionPolicy) -> Bool {
    mode != .off && old.allowsLoss && !allowsLoss || mode == .enforcing && old.mode != .enforcing
  }

  /// The next term above `term` that belongs to `region`. No two regions ever stand in the same term.
  func term(after term: Term, for region: String) -> Term {
    (term / 3 + 1) * 3 + Term(regions.firstIndex(of: region) ?? 0)
  }
}
