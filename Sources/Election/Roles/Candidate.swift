/// Decides when a region stands for election in one namespace, and whether it has won.
struct Candidate<Home: ElectedHome>: Sendable {
  private var ask: ElectionMessage<Home>.Ask?
  /// No answer brings a request forward, or requests and answers could drive each other into a storm.
  private var nextAsk: BootTime = .distantPast
  private var nextInquiry: BootTime = .distantPast
  private var highestTerm: Term = 0
  private var order: (cause: ElectionCause, until: BootTime)?
  /// What has been audited about the current outage.
  private var reported: ElectionDecision?

  mutating func hear(of term: Term) { highestTerm = max(highestTerm, term) }

  /// Votes that are on their way no longer count.
  mutating func withdraw() { ask = nil }

  mutating func obey(_ cause: ElectionCause, _ site: inout Site<Home>) {
    order = (cause, site.now + ElectionTiming.order)
    site.audit(.ordered(cause))
  }

  mutating func advance(_ voter: Voter<Home>, _ site: inout Site<Home>) {
    if let order, site.hasReached(order.until) {
      self.order = nil
      site.audit(.refused(.noMajority))
    }
    guard let cause = cause(voter, site), isTime(for: cause, voter, &site) else {
      (ask, reported) = (nil, nil)
      return
    }
    if let obstacle = obstacle(to: cause, voter, &site) {
      ask = nil
      if obstacle == .notEligible { inquire(voter, &site) }
      return report(.withheld(cause, obstacle), &site)
    }
    if case .observed = reported, cause.isAutomatic, voter.mandate.policy.mode == .observing { return }
    canvass(for: cause, voter, &site)
  }

  /// The candidate's own vote comes last: until then, it can still back the holder if that returns.
  mutating func count(_ vote: ElectionTicket, _ voter: inout Voter<Home>, _ site: inout Site<Home>) {
    guard let ask, ask.ticket == vote else { return }
    self.ask = nil
    guard ask.mandate.version == voter.mandate.version, ask.term > voter.stored.promised,
      site.now >= voter.freeTime(for: site.name, site)
    else { return }
    if ask.isTrial { return report(.observed(.elected(term: ask.term, ask.cause)), &site) }
    order = nil
    voter.learn(voter.mandate.won(by: site.name, in: ask.term, for: ask.cause), &site)
    site.audit(.elected(term: ask.term, ask.cause))
  }

  private func cause(_ voter: Voter<Home>, _ site: Site<Home>) -> ElectionCause? {
    let mandate: Mandate<Home> = voter.mandate
    // A holder goes on serving while it wins back a voter that a failed election has taken.
    if voter.holds(as: site.name) { return highestTerm > mandate.version.term ? .reelection : nil }
    if mandate.holder == site.name { return .reelection }
    if let successor = mandate.successor, successor.region == site.name { return successor.cause }
    return order?.cause ?? (mandate.policy.mode == .off ? nil : .silence)
  }

  private func isTime(for cause: ElectionCause, _ voter: Voter<Home>, _ site: inout Site<Home>) -> Bool {
    // The end of a session's promise changes the peer's condition, so there is no need to watch the time.
    if voter.mandate.successor?.region != site.name, let holder = site.peers[voter.mandate.holder],
      holder.condition.isPromised, holder.promises.covered.contains(site.namespace)
    {
      return false
    }
    let rank: Int = cause == .silence ? voter.mandate.eligibleStandbys.firstIndex(of: site.name) ?? 0 : 0
    return site.hasReached(voter.candidacyTime(site) + Milliseconds(rank) * ElectionTiming.stagger)
  }

  private func obstacle(
    to cause: ElectionCause, _ voter: Voter<Home>, _ site: inout Site<Home>
  ) -> ElectionDecision.Refusal? {
    guard voter.mandate.admits(site.name, for: cause) else { return .notEligible }
    if voter.mandate.holder != site.name, site.isDoubted(for: cause) { return .notEligible }
    guard cause == .silence else { return nil }
    if site.sickSince != nil { return .sick }
    return site.hasReached(voter.undampedTime(for: site.name, site)) ? nil : .damped
  }

  private mutating func canvass(for cause: ElectionCause, _ voter: Voter<Home>, _ site: inout Site<Home>) {
    let mandate: Mandate<Home> = voter.mandate
    let known: Term = max(highestTerm, voter.stored.promised)
    if ask?.mandate.version != mandate.version || ask?.cause != cause || ask?.term ?? 0 <= known {
      let term: Term = mandate.policy.term(after: known, for: site.name)
      guard ElectionLimits.allows(term) else { return }
      ask = ElectionMessage<Home>.Ask(ticket: site.newTicket(), term: term, cause: cause, mandate: mandate)
    }
    guard let ask, site.hasReached(nextAsk) else { return }
    nextAsk = site.lookAgain(after: ElectionTiming.askAgain)
    tellVoters(.ask(ask), of: mandate, &site)
  }

  /// Another voter may know that this region has become eligible. It answers outdated news with its own.
  private mutating func inquire(_ voter: Voter<Home>, _ site: inout Site<Home>) {
    guard site.hasReached(nextInquiry) else { return }
    nextInquiry = site.lookAgain(after: ElectionTiming.inquireAgain)
    tellVoters(.news(voter.stored), of: voter.mandate, &site)
  }

  private func tellVoters(_ body: ElectionMessage<Home>.Body, of mandate: Mandate<Home>, _ site: inout Site<Home>) {
    for peer in mandate.policy.voters where site.peers[peer]?.condition.isAnswering == true { site.tell(peer, body) }
  }

  private mutating func report(_ decision: ElectionDecision, _ site: inout Site<Home>) {
    if decision != reported { site.audit(decision) }
    reported = decision
  }
}
