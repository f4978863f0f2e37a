/// What an elector accepts from a peer or a disk.
package enum ElectionLimits {
  /// Exact in JSON, and far from overflowing.
  package static let number: Int64 = 1 << 53
  package static let nameBytes: Int = 512
  package static let itemsPerMessage: Int = 256
  package static let namespaces: Int = 100_000

  static func allows(_ value: Int64) -> Bool { value >= 0 && value <= number }
  static func allows(_ name: String) -> Bool { !name.isEmpty && name.utf8.count <= nameBytes }
}

extension MandateVersion {
  var isWellFormed: Bool { ElectionLimits.allows(term) && ElectionLimits.allows(revision) }
}

extension ElectionPolicy {
  package var isWellFormed: Bool {
    voters.count == 3 && Set(voters).count == 3 && voters.allSatisfy(ElectionLimits.allows)
  }
}

extension Mandate {
  package var isWellFormed: Bool {
    let named: [String] = [holder, takeover?.from ?? holder, successor?.region ?? holder]
    return policy.isWellFormed && version.isWellFormed && named.allSatisfy(policy.regions.contains)
      && eligible.contains(holder) && eligible == policy.regions.filter(eligible.contains)
      && ElectionLimits.allows(takeover?.abandoned ?? 0) && (0...Damping.mostMoves).contains(damping.moves)
      && (needsLease || policy.mode != .enforcing)
  }
}

extension StoredVote {
  package var isWellFormed: Bool {
    mandate.isWellFormed && ElectionLimits.allows(promised) && promised >= mandate.version.term
      && ElectionLimits.allows(dampedSinceMs ?? 0)
  }
}

extension ElectionMessage {
  /// An elector drops any other message. Tickets are only compared, so every value is harmless.
  package var isWellFormed: Bool {
    switch self {
    case .renewal(let renewal):
      renewal.claims.count <= ElectionLimits.itemsPerMessage && ElectionLimits.allows(renewal.generation)
        && renewal.claims.allSatisfy { ElectionLimits.allows($0.namespace) && $0.mandate.isWellFormed }
    case .grant(let grant):
      grant.accepted.count <= ElectionLimits.itemsPerMessage
        && grant.accepted.allSatisfy { ElectionLimits.allows($0.key) && $0.value.isWellFormed }
    case .notes(let notes):
      notes.count <= ElectionLimits.itemsPerMessage
        && notes.allSatisfy { ElectionLimits.allows($0.namespace) && $0.body.isWellFormed }
    }
  }
}

extension ElectionMessage.Body {
  fileprivate var isWellFormed: Bool {
    switch self {
    case .ask(let ask):
      ask.mandate.isWellFormed && ElectionLimits.allows(ask.term) && ask.term > ask.mandate.version.term
    case .news(let vote), .enrolment(_, let vote): vote.isWellFormed
    case .vote, .enrol: true
    }
  }
}
