/// One voter's terms and promises for one namespace. A promise is always to the holder of the stored mandate.
struct Voter<Home: ElectedHome>: Sendable {
  private(set) var stored: StoredVote<Home>
  private(set) var dampingSeen: BootTime
  /// The part of the promise that no session extends.
  private var ownPromiseEnd: BootTime
  private var favourite: (region: String, until: BootTime)?

  /// Promises are not stored, so a voter that starts assumes that it has just made one.
  init(_ stored: StoredVote<Home>, _ site: Site<Home>) {
    self.stored = stored
    dampingSeen = stored.dampedSinceMs.map { min(site.wallClockZero + $0, site.now) } ?? site.now
    ownPromiseEnd = site.now + ElectionTiming.promise
  }

  var mandate: Mandate<Home> { stored.mandate }
  var nextMove: BootTime { mandate.damping.nextMove(seenAt: dampingSeen) }

  func holds(as region: String) -> Bool {
    mandate.holder == region && mandate.version.term == stored.promised && mandate.successor == nil
  }

  func promiseEnd(_ site: Site<Home>) -> BootTime {
    guard let session = site.peers[mandate.holder]?.promises, session.covered.contains(site.namespace) else {
      return ownPromiseEnd
    }
    return max(ownPromiseEnd, session.end)
  }

  /// From when damping lets `candidate` replace a holder that stays silent.
  func undampedTime(for candidate: String, _ site: Site<Home>) -> BootTime {
    guard mandate.isMove(to: candidate) else { return .distantPast }
    return min(nextMove, promiseEnd(site) + (ElectionTiming.outage - ElectionTiming.promise))
  }

  /// From when this voter may vote for `candidate`.
  func freeTime(for candidate: String, _ site: Site<Home>) -> BootTime {
    let excluded: BootTime = favourite.flatMap { $0.region == candidate ? nil : $0.until } ?? .distantPast
    if candidate == mandate.successor?.region { return .distantPast }
    return candidate == mandate.holder && mandate.successor == nil ? excluded : max(excluded, promiseEnd(site))
  }

  /// From when this voter may stand itself. After a vote for the holder, it lets the holder try again first: two candidates
  /// whose requests have crossed would otherwise become free together, and keep voting for each other.
  func candidacyTime(_ site: Site<Home>) -> BootTime {
    let free: BootTime = freeTime(for: site.name, site)
    guard let favourite, favourite.region == mandate.holder, mandate.holder != site.name,
      mandate.successor?.region != site.name
    else { return free }
    return max(free, favourite.until + ElectionTiming.stagger)
  }

  mutating func keepPromise(until end: BootTime) { ownPromiseEnd = max(ownPromiseEnd, end) }

  /// Takes a mandate if it is newer.
  mutating func learn(_ other: Mandate<Home>, _ site: inout Site<Home>) {
    guard other.version > mandate.version else { return }
    if other.version.term > mandate.version.term { support(other.holder, in: other.version.term, &site) }
    if other.damping != mandate.damping {
      dampingSeen = site.now
      stored.dampedSinceMs = other.damping.moves > 0 ? max(site.now - site.wallClockZero, 0) : nil
    }
    stored.mandate = other
  }

  /// Writes the holder's next mandate.
  mutating func revise(_ site: inout Site<Home>, _ change: (inout Mandate<Home>) -> Void) {
    var next: Mandate<Home> = mandate
    change(&next)
    next.version.revision += 1
    learn(next, &site)
  }

  /// Returns whether the sender's session now covers the namespace.
  mutating func accept(_ claim: Mandate<Home>, from sender: String, _ site: inout Site<Home>) -> Bool {
    guard claim.version.term >= stored.promised, claim.version >= mandate.version else {
      site.tell(sender, .news(stored))
      return false
    }
    learn(claim, &site)
    site.peers[sender]?.promises.cover(site.namespace)
    return true
  }

  /// The caller has passed the candidate's mandate to ``learn(_:_:)``, so both are judged by the newer one.
  mutating func answer(_ ask: ElectionMessage<Home>.Ask, from candidate: String, _ site: inout Site<Home>) {
    guard ask.mandate.version == mandate.version, ask.term >= stored.promised else {
      return site.tell(candidate, .news(stored))
    }
    guard mandate.admits(candidate, for: ask.cause), site.now >= freeTime(for: candidate, site) else { return }
    // The candidate may have been cut off from the holder for longer than the holder has been silent.
    guard ask.cause != .silence || site.now >= undampedTime(for: candidate, site) else { return }
    if !ask.isTrial, ask.term > stored.promised {
      support(candidate, in: ask.term, &site)
      site.audit(.voted(for: candidate, term: ask.term, ask.cause))
    }
    site.tell(candidate, .vote(ask.ticket))
  }

  private mutating func support(_ region: String, in term: Term, _ site: inout Site<Home>) {
    if region != mandate.holder {
      keepPromise(until: promiseEnd(site))
      site.peers[mandate.holder]?.promises.drop(site.namespace)
    }
    stored.promised = max(stored.promised, term)
    favourite = (region, site.now + ElectionTiming.exclusion)
  }
}
