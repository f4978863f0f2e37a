/// The roles of one voter in one namespace.
struct Seat<Home: ElectedHome>: Sendable {
  var voter: Voter<Home>
  var holder: Holder<Home>?
  private var candidate: Candidate<Home> = Candidate()
  private var claimed: MandateVersion?

  init(_ stored: StoredVote<Home>, _ site: Site<Home>) { voter = Voter(stored, site) }

  /// Before each event. A holder's own vote is promised to it for as long as a broker may use its lease.
  mutating func prepare(_ site: Site<Home>) {
    if let holder { voter.keepPromise(until: holder.lease.safeEnd(site)) }
  }

  /// After each event.
  mutating func advance(_ site: inout Site<Home>) {
    guard voter.mandate.policy.witness != site.name else { return }
    prepare(site)
    followMandate(&site)
    holder?.advance(&voter, &site)
    followMandate(&site)
    candidate.advance(voter, &site)
  }

  mutating func receive(_ body: ElectionMessage<Home>.Body, from sender: String, _ site: inout Site<Home>) {
    switch body {
    case .ask(let ask):
      voter.learn(ask.mandate, &site)
      voter.answer(ask, from: sender, &site)
    case .vote(let ticket): candidate.count(ticket, &voter, &site)
    case .news(let vote):
      voter.learn(vote.mandate, &site)
      candidate.hear(of: vote.promised)
      if vote.mandate.version < voter.mandate.version { site.tell(sender, .news(voter.stored)) }
    case .enrol(let run):
      // The sender may have voted for this region and forgotten it.
      candidate.withdraw()
      // A region has also forgotten its copies, on which the other standby's eligibility can rest.
      for standby in voter.mandate.policy.regions where sender != voter.mandate.policy.witness {
        holder?.take(.incomplete(standby: standby), &voter, &site)
      }
      site.tell(sender, .enrolment(run: run, voter.stored))
    case .enrolment: break
    }
  }

  mutating func configure(_ policy: ElectionPolicy, _ site: inout Site<Home>) -> ElectionDecision.Refusal? {
    guard holder != nil else { return .notHolder }
    guard policy.regions == voter.mandate.policy.regions, policy.witness == voter.mandate.policy.witness else {
      return .invalid
    }
    let isStricter: Bool = policy.promisesMore(than: voter.mandate.policy)
    // The region may still need the messages of the eligible standbys.
    guard !isStricter || voter.mandate.takeover == nil else { return .takingOver }
    if isStricter { holder?.forgetCatchUps() }
    voter.revise(&site) {
      ($0.policy, $0.needsLease) = (policy, $0.needsLease || policy.mode == .enforcing)
      if isStricter { $0.eligible = [$0.holder] }
    }
    site.audit(.configured(policy))
    return nil
  }

  mutating func takeOver(acceptsLoss: Bool, _ site: inout Site<Home>) -> ElectionDecision.Refusal? {
    let cause: ElectionCause = acceptsLoss ? .operatorAcceptsLoss : .operatorOrder
    guard voter.mandate.holder != site.name, voter.mandate.policy.witness != site.name else { return .notStandby }
    guard voter.mandate.admits(site.name, for: cause), !site.isDoubted(for: cause) else { return .notEligible }
    candidate.obey(cause, &site)
    return nil
  }

  mutating func overrule(_ site: inout Site<Home>) -> ElectionDecision.Refusal? {
    guard voter.mandate.policy.witness != site.name else { return .notStandby }
    let next: Mandate<Home> = voter.mandate.overruled(by: site.name, after: voter.stored.promised)
    guard next.isWellFormed else { return .invalid }
    voter.learn(next, &site)
    site.audit(.overruled(term: next.version.term))
    return nil
  }

  /// Leaves the sessions, before the seat is removed.
  func vacate(_ site: inout Site<Home>) {
    for peer in voter.mandate.policy.voters {
      site.peers[peer]?.promises.drop(site.namespace)
      if holder != nil { site.peers[peer]?.leases.giveUp(site.namespace) }
    }
  }

  private mutating func followMandate(_ site: inout Site<Home>) {
    let mandate: Mandate<Home> = voter.mandate
    if voter.holds(as: site.name) {
      if holder == nil { holder = Holder(mandate, now: site.now) }
      guard claimed != mandate.version else { return }
      claimed = mandate.version
      for peer in mandate.policy.voters { site.peers[peer]?.leases.claim(site.namespace) }
    } else if holder != nil {
      // No region can win while the lease lasts, unless a voter has forgotten a vote or a clock has stopped.
      if mandate.holder != site.name, mandate.needsLease, holder?.serves(site) == true {
        site.audit(.overlapped(with: mandate.holder))
      }
      holder = nil
      for peer in mandate.policy.voters { site.peers[peer]?.leases.giveUp(site.namespace) }
      if mandate.successor == nil { site.audit(.steppedDown(term: voter.stored.promised)) }
    }
  }
}
