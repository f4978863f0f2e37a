/// Lets a witness vote again on namespaces of which it has no record.
///
/// Either region may rely on something that the witness has forgotten, so it needs the votes of both. A region that
/// has lost its votes may have lost messages too, and is never enrolled this way.
struct Enrolment<Home: ElectedHome>: Sendable {
  private var answers: [String: (sender: String, vote: StoredVote<Home>)] = [:]

  func ask(about mandate: Mandate<Home>, _ site: inout Site<Home>) {
    guard mandate.policy.witness == site.name, mandate.policy.mode != .off else { return }
    for region in mandate.policy.regions { site.tell(region, .enrol(run: site.run)) }
  }

  /// The vote to store, once both regions have answered.
  mutating func take(_ vote: StoredVote<Home>, from sender: String, _ site: Site<Home>) -> StoredVote<Home>? {
    guard vote.mandate.policy.witness == site.name else { return nil }
    guard let other = answers[site.namespace], other.sender != sender,
      other.vote.mandate.policy.voters == vote.mandate.policy.voters
    else {
      if answers.count < ElectionLimits.namespaces { answers[site.namespace] = (sender, vote) }
      return nil
    }
    answers[site.namespace] = nil
    let newer: Mandate<Home> = other.vote.mandate.version > vote.mandate.version ? other.vote.mandate : vote.mandate
    return StoredVote(promised: max(vote.promised, other.vote.promised), mandate: newer)
  }
}
