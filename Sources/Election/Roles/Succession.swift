/// Decides when a holder gives a namespace away: on an order, when it is sick, or to fail back.
struct Succession<Home: ElectedHome>: Sendable {
  private var pending: (to: Mandate<Home>.Successor, at: BootTime)?
  private var nextFailback: BootTime
  /// What has been audited about the current sickness.
  private var reported: ElectionDecision?

  init(now: BootTime) { nextFailback = now + ElectionTiming.failback }

  var isResigning: Bool { pending != nil }

  /// - Parameter time: when no broker of this region serves any more.
  mutating func resign(to region: String, _ cause: ElectionCause, at time: BootTime, _ site: inout Site<Home>) {
    pending = (Mandate<Home>.Successor(region: region, cause: cause), time)
    site.audit(.handingOver(to: region, cause))
  }

  mutating func advance(_ voter: inout Voter<Home>, _ site: inout Site<Home>) {
    if pending == nil { watchHealth(voter, &site) }
    guard let pending else { return considerFailback(voter, &site) }
    guard site.hasReached(pending.at) else { return }
    voter.revise(&site) {
      $0.successor = pending.to
      if pending.to.cause == .planned { $0.makeEligible(pending.to.region) }
    }
    // If the successor does not win in this time, the region stands again.
    voter.keepPromise(until: site.now + ElectionTiming.promise)
    site.tell(pending.to.region, .news(voter.stored))
  }

  private mutating func watchHealth(_ voter: Voter<Home>, _ site: inout Site<Home>) {
    let mandate: Mandate<Home> = voter.mandate
    guard site.mustHandOver, mandate.policy.mode != .off else {
      reported = nil
      return
    }
    guard let heir = mandate.eligibleStandbys.first(where: { site.peers[$0]?.condition.isHealthy == true }) else {
      return report(.withheld(.sickness, .noStandby), &site)
    }
    if mandate.isMove(to: heir), !site.hasReached(voter.nextMove) {
      return report(.withheld(.sickness, .damped), &site)
    }
    guard mandate.policy.mode == .enforcing else { return report(.observed(.handingOver(to: heir, .sickness)), &site) }
    resign(to: heir, .sickness, at: voter.promiseEnd(site), &site)
  }

  private mutating func considerFailback(_ voter: Voter<Home>, _ site: inout Site<Home>) {
    let mandate: Mandate<Home> = voter.mandate
    guard mandate.policy.failsBack, mandate.policy.mode != .off, mandate.takeover == nil,
      let first = mandate.policy.regions.first, mandate.eligibleStandbys.contains(first),
      let peer = site.peers[first], peer.condition.isHealthy,
      site.hasReached(max(nextFailback, voter.nextMove, peer.healthySince + ElectionTiming.failback))
    else { return }
    nextFailback = site.lookAgain(after: ElectionTiming.failback)
    guard mandate.policy.mode == .enforcing else { return site.audit(.observed(.failingBack(to: first))) }
    site.audit(.failingBack(to: first))
    site.perform(.failBack(to: first))
  }

  private mutating func report(_ decision: ElectionDecision, _ site: inout Site<Home>) {
    if decision != reported { site.audit(decision) }
    reported = decision
  }
}
