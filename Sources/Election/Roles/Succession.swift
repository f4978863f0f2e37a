/// Decides when a holder gives a namespace away: on an order, when it is sick or blocked, or to fail back.
struct Succession<Home: ElectedHome>: Sendable {
  private var pending: (to: Mandate<Home>.Successor, at: BootTime)?
  private var withdrawal: ElectionTicket?
  /// The target of a planned failover that counts toward damping.
  private var dampedTarget: String?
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

  mutating func noteMove(to region: String, _ reason: MoveReason?) {
    dampedTarget = reason == .deadAddress ? region : nil
  }

  mutating func withdrawn(_ ticket: ElectionTicket, now: BootTime) { if ticket == withdrawal { pending?.at = now } }

  /// Lets the other survivor try a takeover. Only the first winner does, or the two could pass it back and forth.
  mutating func giveWay(_ mandate: Mandate<Home>, _ site: inout Site<Home>) {
    guard pending == nil, let takeover = mandate.takeover, takeover.cause.isAutomatic, takeover.abandoned == 0,
      let heir = Self.heirs(mandate, site).first(where: { $0 != takeover.from })
    else { return }
    // No broker has had a permit in this term.
    resign(to: heir, .reelection, at: site.now, &site)
  }

  private static func heirs(_ mandate: Mandate<Home>, _ site: Site<Home>) -> [String] {
    mandate.eligibleStandbys.filter { site.peers[$0]?.condition.isHealthy == true }
  }

  mutating func advance(_ voter: inout Voter<Home>, _ site: inout Site<Home>) {
    if pending == nil { watchHealth(voter, &site) }
    guard let pending else { return considerFailback(voter, &site) }
    guard site.hasReached(pending.at) else { return }
    voter.revise(&site) {
      $0.successor = pending.to
      if pending.to.cause == .planned { $0.makeEligible(pending.to.region) }
      if pending.to.cause == .planned, pending.to.region == dampedTarget { $0.damping = $0.damping.afterMove }
    }
    // If the successor does not win in this time, the region stands again.
    voter.keepPromise(until: site.now + ElectionTiming.promise)
    site.tell(pending.to.region, .news(voter.stored))
  }

  private mutating func watchHealth(_ voter: Voter<Home>, _ site: inout Site<Home>) {
    let mandate: Mandate<Home> = voter.mandate
    let mustYield: Bool =
      site.doubts[site.namespace] == true && mandate.takeover == nil && !Self.heirs(mandate, site).isEmpty
    guard site.mustHandOver || mustYield, mandate.policy.mode != .off else {
      reported = nil
      return
    }
    guard let heir = Self.heirs(mandate, site).first else {
      return report(.withheld(.sickness, .noStandby), &site)
    }
    if !mustYield, let sickSince = site.sickSince, mandate.isMove(to: heir),
      !site.hasReached(min(voter.nextMove, sickSince + ElectionTiming.outage))
    {
      return report(.withheld(.sickness, .damped), &site)
    }
    guard mandate.policy.mode == .enforcing else { return report(.observed(.handingOver(to: heir, .sickness)), &site) }
    resign(to: heir, .sickness, at: voter.promiseEnd(site), &site)
    let ticket: ElectionTicket = site.newTicket()
    withdrawal = ticket
    site.perform(.withdraw(ticket))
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
