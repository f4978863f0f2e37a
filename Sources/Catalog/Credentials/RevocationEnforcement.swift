/// Whether one region refuses the tokens of a revocation.
package struct RevocationEnforcement: Codable, Hashable, Sendable {
  /// From best to worst.
  package enum State: String, Codable, CaseIterable, Sendable {
    /// It accepts no tokens of the revoking region.
    case unaffected
    case enforced
    /// It may still confirm without an operator's help.
    case pending
    /// It could not be asked.
    case unknown
    case notEnforced

    package var isSafe: Bool { self == .unaffected || self == .enforced }
  }

  package var region: String
  package let state: State
  package let detail: String

  package init(_ region: String, _ state: State, _ detail: String) {
    (self.region, self.state, self.detail) = (region, state, detail)
  }

  package static func worst(of all: [RevocationEnforcement]) -> RevocationEnforcement? {
    State.allCases.reversed().compactMap { state in all.first { $0.state == state } }.first
  }
}
