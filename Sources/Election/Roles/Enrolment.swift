/// Lets a voter vote again on namespaces of which it has no record.
///
/// Either other voter may rely on something that it has forgotten, so it needs the votes of both. A witness asks by itself.
/// A region may have lost messages too, so it asks only on an operator's order, and starts as a standby that is not eligible.
struct Enrolment<Home: ElectedHome>: Sendable {
  private var answers: [String: (sender: String, vote: StoredVote<Home>)] = [:]
  /// The voters that the orders have named.
  private var ordered: [String: [String]] = [:]

  func ask(about mandate: Mandate<Home>, _ site: inout Site<Home>) {
    if mandate.policy.witness == site.name { ask(mandate.policy, &site) }
  }

  mutating func rejoin(_ policy: ElectionPolicy, _ site: inout Site<Home>) {
    guard policy.isWellFormed, policy.regions.contains(site.name), ordered.count < ElectionLimits.namespaces else {
      return
    }
    ordered[site.namespace] = policy.voters
    ask(policy, &site)
  }

  func isOrdered(_ namespace: String) -> Bool { ordered[namespace] != nil }

  mutating func end(_ namespace: String) { (answers[namespace], ordered[namespace]) = (nil, nil) }

  /// The vote to store, once both other voters have answered.
  mutating func take(_ vote: StoredVote<Home>, from sender: String, _ site: Site<Home>) -> StoredVote<Home>? {
    let isWitness: Bool = vote.mandate.policy.witness == site.name
    guard isWitness || ordered[site.namespace] == vote.mandate.policy.voters else { return nil }
    guard let other = answers[site.namespace], other.sender != sender,
      other.vote.mandate.policy.voters == vote.mandate.policy.voters
    else {
      if answers.count < ElectionLimits.namespaces { answers[site.namespace] = (sender, vote) }
      return nil
    }
    answers[site.namespace] = nil
    let newer: Mandate<Home> = other.vote.mandate.version > vote.mandate.version ? other.vote.mandate : vote.mandate
    guard
      isWitness || Self.startsAfresh(vote, of: sender, newer) || Self.startsAfresh(other.vote, of: other.sender, newer)
    else { return nil }
    return StoredVote(promised: max(vote.promised, other.vote.promised), mandate: newer)
  }

  private func ask(_ policy: ElectionPolicy, _ site: inout Site<Home>) {
    guard policy.mode != .off else { return }
    for voter in policy.voters where voter != site.name { site.tell(voter, .enrol(run: site.run)) }
  }

  /// Whether the holder of the newest mandate has answered, after it withdrew every standby's eligibility.
  private static func startsAfresh(_ vote: StoredVote<Home>, of sender: String, _ newest: Mandate<Home>) -> Bool {
    vote.mandate.version == newest.version && vote.promised == newest.version.term && newest.holder == sender
      && newest.successor == nil && newest.takeover == nil && newest.eligibleStandbys.isEmpty
  }
}
