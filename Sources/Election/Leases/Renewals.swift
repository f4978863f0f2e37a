/// The exchange of renewals and grants. While nothing changes, it touches no namespace.
enum Renewals<Home: ElectedHome> {
  typealias Message = ElectionMessage<Home>

  static func send(to name: String, _ seats: Seats<Home>, _ site: inout Site<Home>) {
    guard let session = site.peers[name]?.leases, session.isDue(at: site.now) else { return }
    let wantsPromise: Bool = session.isAnswering(at: site.now)
    let claims: [Message.Claim] = (wantsPromise ? session.unclaimed.sorted() : []).compactMap { namespace in
      seats.all[namespace].map { Message.Claim(namespace: namespace, mandate: $0.voter.mandate) }
    }
    // A mandate that has run out of numbers must not spoil the renewal of the others.
    for page in claims.filter(\.mandate.isWellFormed).pages {
      let renewal: Message.Renewal = Message.Renewal(
        ticket: site.newTicket(), generation: session.generation, wantsPromise: wantsPromise,
        isSick: site.sickSince != nil, claims: page, isLeaving: site.isLeaving ? true : nil)
      site.peers[name]?.leases.sending(renewal.ticket, at: site.now)
      site.outbox.send(.renewal(renewal), to: name)
    }
  }

  static func answer(
    _ renewal: Message.Renewal, from name: String, _ seats: inout Seats<Home>, _ site: inout Site<Home>
  ) {
    var grant: Message.Grant = Message.Grant(ticket: renewal.ticket, session: nil, accepted: [:])
    let claimant: ElectionTicket = ElectionTicket(run: renewal.ticket.run, number: renewal.generation)
    if site.peers[name]?.promises.isOutdated(claimant) == true { return }
    site.peers[name]?.saysItIsSick = renewal.isSick
    site.peers[name]?.hear(run: renewal.ticket.run, isLeaving: renewal.isLeaving == true)
    if renewal.wantsPromise {
      continueSession(with: name, claimant, &seats, &site)
      for claim in renewal.claims where claim.mandate.holder == name && claim.mandate.successor == nil {
        guard seats.admits(name, to: claim.namespace, showing: claim.mandate) else { continue }
        seats.visit(claim.namespace, &site) { seat, site in
          if seat.voter.accept(claim.mandate, from: name, &site) {
            grant.accepted[claim.namespace] = claim.mandate.version
          }
        }
      }
      // A witness that has lost its disk shows an empty session, so that the holder claims everything again.
      grant.session = site.peers[name]?.promises.id ?? ElectionTicket(run: site.run)
    }
    site.outbox.send(.grant(grant), to: name)
  }

  static func take(_ grant: Message.Grant, from name: String, _ seats: inout Seats<Home>, _ site: inout Site<Home>) {
    guard let sent = site.peers[name]?.leases.answer(to: grant.ticket, at: site.now), let session = grant.session
    else { return }
    if let old = site.peers[name]?.leases, old.id != session { endSession(with: name, lasting: old.end, &seats, &site) }
    site.peers[name]?.leases.extend(in: session, from: sent)
    seats.table.sessionEnds[name] = site.peers[name]?.leases.end
    for (namespace, version) in grant.accepted.sorted(by: { $0.key < $1.key }) {
      guard seats.admits(name, to: namespace, showing: nil) else { continue }
      seats.visit(namespace, &site) { seat, site in
        guard version <= seat.voter.mandate.version else { return }
        seat.holder?.lease.record(version, from: name)
        if version == seat.voter.mandate.version { site.peers[name]?.leases.claimed(namespace) }
      }
    }
  }

  private static func continueSession(
    with name: String, _ claimant: ElectionTicket, _ seats: inout Seats<Home>, _ site: inout Site<Home>
  ) {
    if let old = site.peers[name]?.promises, !old.continues(with: claimant) {
      for namespace in site.peers[name]?.promises.restart(with: claimant) ?? [] {
        seats.visit(namespace, &site) { seat, _ in seat.voter.keepPromise(until: old.end) }
      }
    }
    site.peers[name]?.promises.extend(at: site.now)
  }

  private static func endSession(
    with name: String, lasting end: BootTime, _ seats: inout Seats<Home>, _ site: inout Site<Home>
  ) {
    for namespace in seats.all.filter({ $0.value.holder?.lease.accepted[name] != nil }).keys.sorted() {
      site.peers[name]?.leases.claim(namespace)
      seats.visit(namespace, &site) { seat, _ in seat.holder?.lease.endSession(with: name, lasting: end) }
    }
  }
}
