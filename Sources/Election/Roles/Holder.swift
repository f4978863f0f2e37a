/// What a region does for a namespace while it holds the mandate.
struct Holder<Home: ElectedHome>: Sendable {
  /// A reason can list many topics, and decisions are stored.
  private static var longestReason: Int { 400 }

  var lease: HolderLease<Home>
  private var eligibility: Eligibility<Home>
  private var succession: Succession<Home>
  /// Whether a majority knows that the takeover is finished. A later winner then knows which epoch has been served.
  private var isEstablished: Bool = false
  private var nextPromotion: BootTime = .distantPast

  init(_ mandate: Mandate<Home>, now: BootTime) {
    (lease, eligibility, succession) = (HolderLease(from: mandate.version), Eligibility(mandate), Succession(now: now))
  }

  func entry(_ mandate: Mandate<Home>) -> LeaseTable.Entry? {
    guard isEstablished, !succession.isResigning else { return nil }
    let awaited: [String] = eligibility.awaited(mandate)
    let permit: Permit = Permit(
      term: mandate.version.term, awaited: awaited,
      excluded: mandate.policy.regions.filter { $0 != mandate.holder && !awaited.contains($0) },
      backers: lease.accepted.keys.sorted())
    return LeaseTable.Entry(permit: permit, remainder: lease.remainder)
  }

  func serves(_ site: Site<Home>) -> Bool { isEstablished && !succession.isResigning && site.now < lease.end(site) }

  mutating func advance(_ voter: inout Voter<Home>, _ site: inout Site<Home>) {
    if lease.accepted.values.contains(voter.mandate.version) { agree(&voter, &site) }
    for standby in voter.mandate.policy.regions where site.peers[standby]?.condition.isMissed == true {
      eligibility.exclude(standby, .silent, &voter, &site)
    }
    while let step = voter.mandate.damping.relaxation(seenAt: voter.dampingSeen), site.hasReached(step.at) {
      voter.revise(&site) { $0.damping = step.to }
    }
    promote(voter.mandate, &site)
    succession.advance(&voter, &site)
  }

  mutating func take(_ report: ElectionReport<Home>, _ voter: inout Voter<Home>, _ site: inout Site<Home>) {
    switch report {
    case .stalled(let standby): eligibility.exclude(standby, .stalled, &voter, &site)
    case .awaited(let standby): if site.isSick(standby) { eligibility.exclude(standby, .stalled, &voter, &site) }
    case .incomplete(let standby): eligibility.disqualify(standby, &voter, &site)
    case .lagging(let standby):
      let others: [String] = voter.mandate.eligibleStandbys.filter { $0 != standby }
      guard others.contains(where: { site.peers[$0]?.condition.isHealthy == true }) else { return }
      eligibility.disqualify(standby, &voter, &site)
    case .close(let standby): eligibility.invite(standby, voter.mandate, &site)
    case .caughtUp(let standby, let ticket): eligibility.restore(standby, ticket, &voter, &site)
    case .homeChanged(let home): if home > voter.mandate.home { voter.revise(&site) { $0.home = home } }
    case .failbackFailed(let region, let reason):
      site.audit(.failbackFailed(to: region, reason: String(reason.prefix(Self.longestReason))))
    case .moving(let region, let reason):
      succession.noteMove(to: region, reason)
      site.audit(.moving(to: region, reason))
    case .moveFailed(let region, let reason):
      succession.noteMove(to: region, nil)
      site.audit(.moveFailed(to: region, reason: String(reason.prefix(Self.longestReason))))
    case .withdrawn(let ticket): succession.withdrawn(ticket, now: site.now)
    case .blocked(let term): if term == voter.mandate.version.term { succession.giveWay(voter.mandate, &site) }
    case .promoted(let term, let home):
      guard term == voter.mandate.version.term, let takeover = voter.mandate.takeover else { return }
      voter.revise(&site) { ($0.takeover, $0.home) = (nil, max($0.home, home)) }
      site.audit(.promoted(from: takeover.from, takeover.cause))
    }
  }

  mutating func forgetCatchUps() { eligibility.forgetCatchUps() }

  mutating func handOver(
    to region: String, isDrained: Bool, _ voter: Voter<Home>, _ site: inout Site<Home>
  ) -> ElectionDecision.Refusal? {
    guard region != site.name, voter.mandate.policy.regions.contains(region) else { return .notStandby }
    // A region that has not finished its own takeover may lack messages, so draining it proves nothing.
    let isPlanned: Bool = isDrained && voter.mandate.takeover == nil
    guard isPlanned || voter.mandate.eligible.contains(region) else { return .notEligible }
    let time: BootTime = isPlanned ? site.now : voter.promiseEnd(site)
    succession.resign(to: region, isPlanned ? .planned : .operatorOrder, at: time, &site)
    return nil
  }

  private mutating func agree(_ voter: inout Voter<Home>, _ site: inout Site<Home>) {
    eligibility.agree(on: voter.mandate)
    if voter.mandate.takeover == nil { isEstablished = true }
    guard voter.mandate.needsLease, voter.mandate.policy.mode != .enforcing else { return }
    voter.revise(&site) { $0.needsLease = false }
    site.audit(.leaseLifted)
  }

  private mutating func promote(_ mandate: Mandate<Home>, _ site: inout Site<Home>) {
    guard mandate.takeover != nil, site.hasReached(nextPromotion) else { return }
    let term: Term = mandate.version.term
    guard lease.accepted.values.contains(where: { $0.term == term }) else { return }
    nextPromotion = site.lookAgain(after: ElectionTiming.promoteAgain)
    let sources: [String] = mandate.policy.regions.filter { lease.accepted[$0]?.term == term }
    site.perform(.promote(mandate, term: term, sources: sources))
  }
}
