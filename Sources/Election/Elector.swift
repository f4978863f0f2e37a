/// One voter's part in the elections of all its namespaces: that of one broker of a region, or of a witness.
///
/// Of three voters, the holder of a namespace serves only while another one has promised not to vote for a rival. The
/// value has no clock or I/O: it takes events and returns actions.
///
/// Safety also depends on rules that only the caller can keep:
/// 1. A voter has one elector at a time. It leads no longer than its metadata lease, and acts on a write only if it still leads.
/// 2. The time is `CLOCK_BOOTTIME`, read at each check. A cached time would be stale after a pause.
/// 3. Votes never go back, so they are not restored from a backup.
/// 4. A namespace that needs a lease gives no receipt and dispatches nothing without a permit.
/// 5. Every broker of the winner and of its source applies the promised term before a takeover collects messages.
/// 6. A handover counts as drained only when every broker has parked its clients.
/// 7. A catch-up takes its mark only when every broker uses a permit that awaits the standby.
/// 8. Only the mandate changes the active region of a namespace that needs a lease.
package struct Elector<Home: ElectedHome>: Sendable {
  private var site: Site<Home>
  private var seats: Seats<Home>
  private var enrolment: Enrolment<Home> = Enrolment()
  private var leadsUntil: BootTime
  private var health: (isSick: Bool, mustHandOver: Bool) = (false, false)

  /// - Parameters:
  ///   - run: a random number for this start.
  ///   - stored: read after the previous elector of this voter has lost the ability to write. A vote that is not well
  ///     formed counts as lost.
  ///   - wallClockMs: carries the damping over a restart. Nil if the boot time does not start again.
  package init(
    name: String, run: UInt64, stored: [String: StoredVote<Home>], leadsUntil: BootTime, now: BootTime,
    wallClockMs: Int64? = nil
  ) {
    (site, seats, self.leadsUntil) = (Site(name: name, run: run, now: now), Seats(run: run), leadsUntil)
    if let wallClockMs { site.wallClockZero = now + -wallClockMs }
    for (namespace, vote) in stored where vote.isWellFormed && vote.mandate.policy.voters.contains(name) {
      seats.add(vote, for: namespace, &site)
    }
  }

  package var leases: LeaseTable { seats.table }
  /// How often a namespace has been worked on. Renewals alone do not raise it.
  package var visits: Int { seats.visits }

  /// The other voters that do not answer.
  package var silentVoters: Set<String> { Set(site.peers.filter { !$0.value.condition.isAnswering }.keys) }
  /// Those that have answered since this elector started.
  package var heardVoters: Set<String> { Set(site.peers.filter { $0.value.leases.answered > .distantPast }.keys) }

  /// Whether this region waits for the other voters' votes: see ``ElectionEvent/rejoin(namespace:_:)``.
  package func isRejoining(_ namespace: String) -> Bool { enrolment.isOrdered(namespace) }

  package func status(of namespace: String) -> ElectionStatus<Home>? {
    guard let voter = seats.all[namespace]?.voter else { return nil }
    return ElectionStatus(
      vote: voter.stored,
      silentVoters: voter.mandate.policy.voters.filter { site.peers[$0]?.condition.isAnswering == false },
      sickVoters: voter.mandate.policy.voters.filter(site.isSick),
      dampedFor: max(voter.nextMove - site.now, 0))
  }

  package mutating func handle(_ event: ElectionEvent<Home>, at now: BootTime) -> [ElectionAction<Home>] {
    site.now = max(site.now, now)
    // The next leader waits out only the promises that were made before it started.
    let isLeading: Bool = site.now < leadsUntil
    switch event {
    case .stored: site.outbox.writeFinished()
    case .leads(let until): leadsUntil = until
    case .writeCheck(let passed, let took): site.sickSince = passed ? nil : site.sickSince ?? site.now + -took
    case .leaving:
      site.isLeaving = true
      for peer in site.peers.keys { site.peers[peer]?.leases.renewNow() }
    case .doubts(let doubts):
      if exchange(&site.doubts, with: doubts) != doubts, isLeading { seats.visitDue(orAll: true, &site) }
    case .tick: break
    case .received(let message, let sender):
      if isLeading, sender != site.name, message.isWellFormed { receive(message, from: sender) }
    case .reports(let reports):
      for (namespace, report) in reports where isLeading {
        seats.visit(namespace, &site) { seat, site in seat.holder?.take(report, &seat.voter, &site) }
      }
    case .rejoin(let namespace, let policy):
      site.namespace = namespace
      if isLeading, seats.all[namespace] == nil, ElectionLimits.allows(namespace) { enrolment.rejoin(policy, &site) }
    case .command(let namespace, let command):
      site.namespace = namespace
      if let refusal = isLeading ? obey(command, in: namespace) : .notLeader { site.audit(.refused(refusal)) }
    }
    if isLeading { advance() }
    return site.outbox.drain()
  }

  private mutating func advance() {
    var hasChanged: Bool = health != (site.sickSince != nil, site.mustHandOver)
    health = (site.sickSince != nil, site.mustHandOver)
    let peers: [String] = site.peers.keys.sorted()
    for peer in peers where site.peers[peer]?.assess(at: site.now) == true { hasChanged = true }
    seats.visitDue(orAll: hasChanged, &site)
    for peer in peers { Renewals.send(to: peer, seats, &site) }
  }

  private mutating func receive(_ message: ElectionMessage<Home>, from sender: String) {
    switch message {
    case .renewal(let renewal):
      Renewals.answer(renewal, from: sender, &seats, &site)
      for claim in renewal.claims where seats.all[claim.namespace] == nil && claim.mandate.holder == sender {
        site.namespace = claim.namespace
        enrolment.ask(about: claim.mandate, &site)
      }
    case .grant(let grant): Renewals.take(grant, from: sender, &seats, &site)
    case .notes(let notes): for note in notes { receive(note, from: sender) }
    }
  }

  private mutating func receive(_ note: ElectionMessage<Home>.Note, from sender: String) {
    guard seats.admits(sender, to: note.namespace, showing: note.body.mandate) else { return }
    guard seats.all[note.namespace] == nil else {
      return seats.visit(note.namespace, &site) { seat, site in seat.receive(note.body, from: sender, &site) }
    }
    site.namespace = note.namespace
    if case .ask(let ask) = note.body { enrolment.ask(about: ask.mandate, &site) }
    guard case .enrolment(site.run, let answer) = note.body, seats.all.count < ElectionLimits.namespaces,
      let vote = enrolment.take(answer, from: sender, site)
    else { return }
    install(vote, for: note.namespace)
    site.audit(.enrolled(term: vote.promised))
  }

  private mutating func obey(_ command: ElectionCommand<Home>, in namespace: String) -> ElectionDecision.Refusal? {
    var refusal: ElectionDecision.Refusal? = .notEnabled
    switch command {
    case .enable(let mandate): return enable(mandate, in: namespace)
    case .forget: return forget(namespace)
    case .configure(let policy): seats.visit(namespace, &site) { refusal = $0.configure(policy, &$1) }
    case .takeOver(let acceptsLoss):
      seats.visit(namespace, &site) { refusal = $0.takeOver(acceptsLoss: acceptsLoss, &$1) }
    case .overrule: seats.visit(namespace, &site) { refusal = $0.overrule(&$1) }
    case .handOver(let region, let isDrained):
      seats.visit(namespace, &site) { seat, site in
        refusal =
          seat.holder == nil ? .notHolder : seat.holder?.handOver(to: region, isDrained: isDrained, seat.voter, &site)
      }
    }
    return refusal
  }

  private mutating func enable(_ mandate: Mandate<Home>, in namespace: String) -> ElectionDecision.Refusal? {
    guard mandate.isWellFormed, mandate.policy.voters.contains(site.name), ElectionLimits.allows(namespace),
      seats.all.count < ElectionLimits.namespaces
    else { return .invalid }
    if let old = seats.all[namespace]?.voter.stored {
      guard old.mandate.isDisabled else { return .stillEnabled }
      guard old.promised < mandate.version.term else { return .oldTerm }
    }
    install(StoredVote(promised: mandate.version.term, mandate: mandate), for: namespace)
    site.audit(.enabled(holder: mandate.holder))
    return nil
  }

  private mutating func forget(_ namespace: String) -> ElectionDecision.Refusal? {
    guard let mandate = seats.all[namespace]?.voter.mandate else { return .notEnabled }
    guard mandate.isDisabled else { return .stillEnabled }
    seats.remove(namespace, &site)
    site.outbox.store(nil, for: namespace)
    site.audit(.forgotten)
    return nil
  }

  private mutating func install(_ vote: StoredVote<Home>, for namespace: String) {
    enrolment.end(namespace)
    seats.add(vote, for: namespace, &site)
    site.outbox.store(vote, for: namespace)
  }
}
