/// Keeps a holder's receipts waiting for every standby that some majority could still elect.
struct Eligibility<Home: ElectedHome>: Sendable {
  /// The standbys that are eligible in the last agreed mandate or a later one.
  private var electable: Set<String>
  private var rejoining: [String: ElectionTicket] = [:]
  private var observedAbsent: Set<String> = []

  /// What a majority has stored is not known yet.
  init(_ mandate: Mandate<Home>) { electable = Set(mandate.policy.regions) }

  func awaited(_ mandate: Mandate<Home>) -> [String] {
    mandate.policy.regions.filter {
      $0 != mandate.holder && (!mandate.policy.continuesAlone || electable.contains($0) || rejoining[$0] != nil)
    }
  }

  /// Another voter has stored the holder's current mandate.
  mutating func agree(on mandate: Mandate<Home>) { electable = Set(mandate.eligible) }

  mutating func exclude(
    _ standby: String, _ absence: ElectionDecision.Absence, _ voter: inout Voter<Home>, _ site: inout Site<Home>
  ) {
    let mandate: Mandate<Home> = voter.mandate
    rejoining[standby] = nil
    guard mandate.policy.continuesAlone, mandate.takeover == nil, mandate.eligibleStandbys.contains(standby) else {
      return
    }
    if mandate.policy.mode == .enforcing {
      voter.revise(&site) { $0.eligible.removeAll { $0 == standby } }
      site.audit(.excluded(standby: standby, absence))
    } else if mandate.policy.mode == .observing, observedAbsent.insert(standby).inserted {
      site.audit(.observed(.excluded(standby: standby, absence)))
    }
  }

  /// Under every policy. Receipts still wait for the standby, unless the region may continue alone.
  mutating func disqualify(_ standby: String, _ voter: inout Voter<Home>, _ site: inout Site<Home>) {
    rejoining[standby] = nil
    guard voter.mandate.takeover == nil, voter.mandate.eligibleStandbys.contains(standby) else { return }
    voter.revise(&site) { $0.eligible.removeAll { $0 == standby } }
    site.audit(.excluded(standby: standby, .incomplete))
  }

  /// Receipts wait for the standby before it catches up. Otherwise it would never be known to have everything.
  mutating func invite(_ standby: String, _ mandate: Mandate<Home>, _ site: inout Site<Home>) {
    observedAbsent.remove(standby)
    guard mandate.policy.regions.contains(standby), !mandate.eligible.contains(standby), mandate.takeover == nil,
      site.peers[standby]?.condition.isHealthy == true
    else { return }
    let ticket: ElectionTicket = rejoining[standby] ?? site.newTicket()
    rejoining[standby] = ticket
    site.perform(.catchUp(standby: standby, ticket))
  }

  /// Those that have begun prove nothing under a stricter policy.
  mutating func forgetCatchUps() { rejoining = [:] }

  mutating func restore(
    _ standby: String, _ ticket: ElectionTicket, _ voter: inout Voter<Home>, _ site: inout Site<Home>
  ) {
    guard rejoining[standby] == ticket else { return }
    rejoining[standby] = nil
    electable.insert(standby)
    voter.revise(&site) { $0.makeEligible(standby) }
    site.audit(.restored(standby: standby))
  }
}
