/// The namespaces of one voter. Every change goes through here, so that it is stored, scheduled and shown in the leases.
struct Seats<Home: ElectedHome>: Sendable {
  private(set) var all: [String: Seat<Home>] = [:]
  private(set) var visits: Int = 0
  var table: LeaseTable
  private var agenda: Agenda = Agenda()

  init(run: UInt64) { table = LeaseTable(version: ElectionTicket(run: run)) }

  mutating func add(_ vote: StoredVote<Home>, for namespace: String, _ site: inout Site<Home>) {
    for peer in vote.mandate.policy.voters where peer != site.name && site.peers[peer] == nil {
      site.peers[peer] = Peer(run: site.run, now: site.now)
    }
    remove(namespace, &site)
    all[namespace] = Seat(vote, site)
    agenda.set(namespace, to: site.now)
  }

  mutating func remove(_ namespace: String, _ site: inout Site<Home>) {
    site.namespace = namespace
    all.removeValue(forKey: namespace)?.vacate(&site)
    table.set(nil, for: namespace)
  }

  mutating func visit(
    _ namespace: String, _ site: inout Site<Home>, _ change: (inout Seat<Home>, inout Site<Home>) -> Void = { _, _ in }
  ) {
    guard var seat = all[namespace] else { return }
    let (promised, version) = (seat.voter.stored.promised, seat.voter.mandate.version)
    (site.namespace, site.nextLook, visits) = (namespace, .distantFuture, visits + 1)
    seat.prepare(site)
    change(&seat, &site)
    seat.advance(&site)
    if seat.voter.stored.promised != promised || seat.voter.mandate.version != version {
      site.outbox.store(seat.voter.stored, for: namespace)
    }
    all[namespace] = seat
    agenda.set(namespace, to: site.nextLook)
    table.set(seat.holder?.entry(seat.voter.mandate), for: namespace)
  }

  mutating func visitDue(orAll everything: Bool, _ site: inout Site<Home>) {
    let due: [String] = agenda.takeDue(at: site.now)
    for namespace in everything ? all.keys.sorted() : due { visit(namespace, &site) }
  }

  /// Whether `sender` has a say in the namespace, and the mandate that it shows is about the same voters.
  func admits(_ sender: String, to namespace: String, showing mandate: Mandate<Home>?) -> Bool {
    guard let policy = all[namespace]?.voter.mandate.policy ?? mandate?.policy else { return false }
    return policy.voters.contains(sender)
      && mandate.map { $0.policy.regions == policy.regions && $0.policy.witness == policy.witness } ?? true
  }
}
