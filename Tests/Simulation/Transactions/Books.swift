import Bytes
import Catalog
import EventLoops
import TopicLog

/// Knows every transaction and posting, and checks R18 as things happen. It believes only clients, bookies and what a
/// region makes readable. ``Reckoning`` has the rules that hold once the mesh has settled.
final class Books: @unchecked Sendable {
  let witness: Witness
  private(set) var deals: [Deal] = []
  private(set) var postings: [Posting] = []
  /// When a life of a region was refilled or added.
  var joinedAt: [Int: NIODeadline] = [:]
  private let history: History
  private let admin: StoryOperator

  init(_ mesh: TopicSimulation, _ witness: Witness, _ admin: StoryOperator) {
    (self.witness, self.admin, history) = (witness, admin, mesh.history)
    mesh.archivist?.books = self
    history.onPosting = { [self] number, bookie, region in arrived(postings[number], at: bookie, in: region) }
  }

  var stage: Stage { witness.stage }
  var story: Story { witness.story }
  /// Whether a forced failover may void a confirmed commit.
  var allowsLoss: Bool { story.allowsLoss }
  var missedSurvivors: Set<String> { admin.missedSurvivors }
  /// A clock that has jumped can end a transaction at once, or an hour late.
  var clockErrorMs: Int64 { history.lives.map(\.clockErrorMs).reduce(0, +) }

  func note(_ deal: Deal, _ text: String) { stage.note("TXN \(deal.name): \(text)") }

  func open(_ purpose: String) -> Deal {
    deals.append(Deal(deals.count, purpose, isAtomic: admin.active != nil, at: stage.now))
    return deals[deals.count - 1]
  }

  func add(to topic: TopicName, amount: Int = 0, in deal: Deal?, from source: Posting? = nil) -> Posting {
    let posting: Posting = Posting(postings.count, to: topic, amount: amount, deal: deal, source: source, at: stage.now)
    postings.append(posting)
    deal?.postings.append(posting)
    return posting
  }

  func postings(in bytes: ByteBuffer) -> [Posting] {
    History.numbers(in: bytes).map { $0 - History.firstPosting }.filter(postings.indices.contains).map { postings[$0] }
  }

  /// Finds the transactions that a failover has overtaken.
  func noteFailovers() {
    let latest: Int = history.lives.map(witness.epoch).max() ?? 0
    for deal in deals where !deal.isSettled && deal.epoch < latest {
      deal.metFailover = true
      if witness.isSplit { deal.metForcedFailover = true }
    }
  }

  // MARK: What happens

  func acknowledged(_ posting: Posting, by region: RegionLife, at position: Position?) {
    posting.receipt = (region, position)
    let owner: String = posting.deal?.description ?? "no transaction"
    stage.note("TXN \(posting) of \(posting.deal?.name ?? owner) is acknowledged by \(region.name)")
    if !posting.isStored(in: region) {
      witness.report("R18, receipts", "\(region.name) acknowledges \(posting) of \(owner), and has not stored it")
    }
    if story.has(.quorum), story.election?.durability.continuesAlone != true,
      history.lives.count(where: posting.isStored) < 2
    {
      witness.report("R18, quorum", "\(region.name) acknowledges \(posting) of \(owner) without a quorum")
    }
    guard let deal = posting.deal else { return }
    deal.writers.insert(region.number)
    deal.epoch = min(deal.epoch, witness.epoch(of: region))
  }

  /// A reader or a consumer gets the posting.
  func shown(_ posting: Posting, at position: Position, in region: RegionLife) {
    let before: Set<Position>? = posting.sightings[region.number]
    // A shared ID has the origin's position, which is not another copy.
    let isLocal: Bool = story.series == nil || region.hasCreated(ledger: position.ledgerID)
    posting.sightings[region.number, default: []].formUnion(isLocal ? [position] : [])
    let isNew: Bool = posting.sightings[region.number] != before
    guard isNew, let deal = posting.deal else { return }
    note(deal, "\(region.name) shows \(posting) at \(position)")
    if deal.ending != .commit { witness.report("R18, aborted", "\(region.name) shows \(posting) of \(deal)") }
    // Another region may get it as history, from each origin separately.
    if deal.isResumed, deal.writers.contains(region.number),
      let lacking = deal.postings.first(where: { !$0.isStored(in: region) })
    {
      witness.report("R18, resumed", "\(region.name) shows \(posting) before it has \(lacking) of \(deal)")
    }
    if deal.voidIn.contains(region.number) {
      witness.report("R18, refill", "\(region.name) shows \(posting) of the void \(deal)")
    }
    guard !deal.writers.contains(region.number) else { return }
    let isPlain: Bool = !deal.isAtomic || region.name == story.transactions?.plainPeer
    stage.tally.note(transaction: isPlain ? .committedOnly : .standbyRelease)
  }

  /// Where nothing could hide a message, it must not arrive before its commit.
  private func arrived(_ posting: Posting, at bookie: String, in region: RegionLife) {
    posting.bookies[region.number, default: []].insert(bookie)
    guard let deal = posting.deal, deal.ending != .commit, !posting.targets.contains(region.number) else { return }
    let areAllActive: Bool = !deal.isAtomic && history.lives.allSatisfy { $0.home(of: .moving).epoch == 0 }
    guard areAllActive || region.name == story.transactions?.plainPeer else { return }
    witness.report("R18, committed only", "\(posting) of \(deal) has entered \(region.name)")
  }
}
