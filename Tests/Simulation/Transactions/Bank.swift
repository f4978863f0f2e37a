import AdminClient
import Broker
import Catalog
import EventLoops
import Statistics
import Topics

/// The applications with transactions that run beside the ``Shop``: two tellers who move money between topics, a pipeline of
/// two stages, and a writer of checkpoints that commits as Flink does. Methods that throw advance the time.
final class Bank: @unchecked Sendable {
  static let accounts: [TopicName] = [current.partition(0), current.partition(1), topic("savings")]
  static let inputs: TopicName = topic("inputs")
  static let middle: TopicName = topic("middle")
  static let sink: TopicName = topic("sink")
  static let topics: [TopicName] = kept + [inputs]
  /// The pipeline's.
  static let subscription: String = "pipeline"
  /// It has no consumer. Without retention it keeps the messages for the checks, and with a TTL it expires.
  static let archive: String = "archive"
  private static let current: TopicName = topic("current")
  private static let outputs: TopicName = topic("outputs")
  private static let kept: [TopicName] = accounts + [middle, outputs, sink]

  private let mesh: TopicSimulation
  private let witness: Witness
  private let admin: StoryOperator
  private let plot: TransactionPlot
  private let books: Books
  private let lookout: Lookout
  private let tellers: [Clerk]
  /// The first feeds the pipeline.
  private let workers: [Clerk]
  /// The first writes the checkpoints. The others commit them by ID, and the last is configured with another region.
  private let flink: [Clerk]
  private var stages: [PipelineStage] = []
  private var isOpen: Bool = false
  private var checkpoint: Deal?
  /// False once the next checkpoint is due, even if it is still being written.
  private var holdsCheckpoint: Bool = false
  private var lastActive: String?

  /// Nil for a story without transactions.
  init?(_ mesh: TopicSimulation, _ witness: Witness, _ admin: StoryOperator) {
    guard let plot = witness.story.transactions else { return nil }
    let books: Books = Books(mesh, witness, admin)
    (self.mesh, self.witness, self.admin, self.plot) = (mesh, witness, admin, plot)
    (self.books, lookout) = (books, Lookout(books))
    let order: [String] = mesh.stage.workload.pick(3, of: admin.members.filter { $0 != plot.plainPeer })
    func clerk(_ name: String, _ regions: [String]) -> Clerk {
      Clerk(LibraryClient(name, .java, regions: regions, mesh, witness), books)
    }
    tellers = [clerk("teller-1", order), clerk("teller-2", order.reversed())]
    workers = ["feeder", "stage-1", "stage-2"].map { clerk($0, order) }
    flink = [clerk("flink", order), clerk("flink-near", order), clerk("flink-far", order.reversed())]
    flink[2].client.token = flink[0].client.token
  }

  private static func topic(_ name: String) -> TopicName { try! TopicName("\(Witness.topic)-\(name)") }

  private var stage: Stage { mesh.stage }
  private var dice: Dice { stage.workload }
  private var clerks: [Clerk] { tellers + workers + flink }
  /// Where the pipeline runs, or last ran.
  private var active: RegionLife { admin.region(admin.active ?? lastActive ?? workers[0].client.regions[0]) }

  var clients: [LibraryClient] { clerks.map(\.client) }
  /// What `verify` rightly reports as a difference.
  var voidOutput: [Posting] { Reckoning(books: books, regions: admin.regions, active: active).voidOutput }

  func open() throws {
    // A read can take records with the messages.
    mesh.history.padding = 1000
    for region in admin.members {
      try admin.send("PUT", AdminClient.path(of: Self.current) + "/partitions", body: "2", in: region)
      for topic in Self.topics.dropFirst(2) { try admin.send("PUT", AdminClient.path(of: topic), in: region) }
      guard plot.hasExpiry else { continue }
      try admin.send("POST", AdminClient.path(of: Self.sink) + "/messageTTL", query: ["messageTTL": "1"], in: region)
    }
    for topic in witness.story.has(.trimming) ? Self.kept : plot.hasExpiry ? [Self.sink] : [] {
      try admin.send(
        "PUT", AdminClient.path(of: topic) + "/subscription/\(Self.archive)", query: ["replicated": "true"],
        body: #"{"ledgerId":-1,"entryId":-1}"#, in: active.name)
    }
    stages = [
      PipelineStage(from: Self.inputs, to: Self.middle, workers[1], books),
      PipelineStage(from: Self.middle, to: Self.outputs, workers[2], books),
    ]
    try stage.run(atMost: .seconds(30)) {
      stages.allSatisfy(\.consumer.isSubscribed) ? nil : "the pipeline cannot subscribe"
    }
    isOpen = true
    work(withinMs: 0)
  }

  // MARK: Work

  /// Schedules a transfer and an input for the pipeline, without waiting.
  func work(withinMs: Int) {
    guard isOpen else { return }
    let (teller, feeder, size): (Clerk, Clerk, Int) = (dice.pick(tellers), workers[0], dice.pick([1, 1, 2, 3]))
    teller.assign(after: stage.workload.milliseconds(0...withinMs)) { await teller.transfer() }
    feeder.assign(after: stage.workload.milliseconds(0...withinMs)) { await feeder.sendPlain(size, to: Self.inputs) }
  }

  /// Writes a checkpoint, and leaves it open until ``commitCheckpoint()`` or `limit`.
  func writeCheckpoint(holdingAtMost limit: TimeAmount) throws {
    guard checkpoint == nil else { return }
    // While all regions are active, it holds back the replication that a failover waits for.
    let hold: TimeAmount = admin.active == nil || dice.percent(25) ? stage.workload.milliseconds(0...1500) : limit
    holdsCheckpoint = true
    flink[0].assign(isRequired: true) { [self] in
      let deal: Deal = await flink[0].transact("checkpoint", ending: nil) { deal in
        for size in [dice.number(1...2), 1] {
          try await flink[0].send((0..<size).map { _ in books.add(to: Self.sink, in: deal) })
        }
      }
      guard deal.ending == nil else { return }
      (deal.isPrepared, deal.isHeld, checkpoint) = (true, true, deal)
      guard holdsCheckpoint else { return commitCheckpoint() }
      stage.after(hold) { [self] in if checkpoint === deal { commitCheckpoint() } }
    }
    try stage.wait(.seconds(5)) { flink[0].isIdle }
  }

  /// Adds to the open checkpoint after a planned failover, as Flink does without noticing it.
  func continueCheckpoint() throws {
    books.noteFailovers()
    guard let deal = checkpoint, deal.isAtomic, deal.metFailover, !deal.metForcedFailover else {
      return
    }
    // Its time limit must not commit it meanwhile.
    checkpoint = nil
    flink[0].assign(isRequired: true) { await self.extend(deal) }
    try stage.run(atMost: .seconds(60)) { flink[0].isIdle ? nil : "\(deal) gets no receipt after the failover" }
    checkpoint = deal
    stage.after(.seconds(10)) { [self] in if checkpoint === deal { commitCheckpoint() } }
  }

  private func extend(_ deal: Deal) async {
    deal.isResumed = true
    do {
      for _ in 0..<dice.number(1...2) { try await flink[0].send([books.add(to: Self.sink, in: deal)]) }
      stage.tally.note(transaction: .resumption)
    } catch {
      witness.report("R18, resumed", "\(deal) cannot continue after a planned failover: \(error)")
    }
  }

  /// The same, but `former` learns of the commit before it gets the new messages.
  func commitCheckpoint(aheadOf former: String) throws {
    try admin.setPaused(true, from: active.name, to: former)
    try continueCheckpoint()
    commitCheckpoint()
    try stage.wait(.seconds(2))
    try admin.setPaused(false, from: active.name, to: former)
  }

  /// As `AutoClusterFailover` does after its delay. The refill of a closed region can be waiting for this client's commit.
  private func leaveClosedRegion(_ client: LibraryClient) {
    guard let region = mesh.regions.first(where: { $0.name == client.regions[0] }) else { return }
    let isClosed: () -> Bool = { region.brokers.contains { $0.core?.broker.clientGate.isClosed == true } }
    guard isClosed() else { return }
    stage.after(.seconds(10)) { if isClosed() { client.unreachable.insert(region.name) } }
  }

  func commitCheckpoint() {
    holdsCheckpoint = false
    guard let deal = checkpoint.take() else { return }
    let clerk: Clerk = deal.isAtomic ? flink[dice.number(1...2)] : flink[1]
    leaveClosedRegion(clerk.client)
    clerk.assign(isRequired: true) { [self] in
      books.noteFailovers()
      let isOvertaken: Bool = deal.metFailover
      await clerk.coordinators.end(deal, .commit)
      if isOvertaken, deal.answer == .committed { stage.tally.note(transaction: .adoption) }
    }
  }

  // MARK: Checks

  func noteJoined(_ region: RegionLife) { books.joinedAt[region.number] = stage.now }

  /// A standby that is about to be refilled must not get what the active region has made void.
  func expectVerdicts(in region: RegionLife) {
    // Otherwise the active region may have no trace of it.
    guard !witness.story.has(.trimming), books.joinedAt[active.number] == nil else { return }
    for deal in books.deals
    where deal.isSettled && deal.isAtomic && !deal.postings.contains(where: { $0.isShown(in: active) }) {
      deal.voidIn.insert(region.number)
    }
  }

  /// Called four times per second.
  func check() {
    books.noteFailovers()
    if isOpen { lookout.look(in: mesh.regions) }
  }

  /// Waits until every transaction has ended everywhere, apart from the checkpoint, and checks the books.
  /// - Parameter only: the regions that are left; nil for all.
  func settle(in only: [RegionLife]? = nil) throws {
    guard isOpen else { return }
    let regions: [RegionLife] = only ?? admin.regions
    let reckoning: Reckoning = Reckoning(books: books, regions: regions, active: active)
    var nextLoad: NIODeadline = stage.now + .seconds(2)
    func unfinished() -> String? {
      if books.clockErrorMs > 0 { for clerk in clerks { clerk.abortAbandoned() } }
      if stage.now >= nextLoad {
        nextLoad = stage.now + .seconds(2)
        lookout.load(in: regions)
      }
      if let deal = books.deals.first(where: { $0.answer == nil && $0.ending != .abandon && !$0.isHeld }) {
        return "\(deal) does not end"
      }
      return clerks.first { !$0.isIdle }.map { "\($0.client.machine.name) gets no receipt" }
    }
    // What the lookout has seen is older than the transactions that have just ended, so all must hold twice in a row.
    for _ in 0..<2 {
      try stage.wait(.milliseconds(250))
      try witness.expect(
        within: .seconds(40),
        [("R18, progress", unfinished), ("R18, undecided", { self.lookout.undecided(in: regions) })] + reckoning.checks)
    }
    guard !witness.violations.contains(where: { $0.check.hasPrefix("R18") }) else {
      throw Violation("the bank cannot go on")
    }
    for deal in books.deals where !deal.isSettled && (deal.answer != nil || deal.ending == .abandon) {
      deal.isSettled = true
      if deal.ending == .abandon { stage.tally.note(transaction: .timeout) }
    }
  }

  /// The pipeline must process a terminated topic, even after another role has taken all the transactions that it can get.
  private func drainLastInputs() throws {
    // Otherwise, inputs could still arrive from another region.
    guard isOpen, admin.active != nil, !books.deals.contains(where: \.metForcedFailover) else { return }
    try Hoarder.fill(active, mesh, books)
    let feeder: Clerk = workers[0]
    stages[0].isPaused = true
    feeder.assign { await feeder.sendPlain(2, to: Self.inputs) }
    try stage.run(atMost: .seconds(40)) { feeder.isIdle ? nil : "the last inputs get no receipt" }
    feeder.client.machine.crash()
    try admin.send("POST", AdminClient.path(of: Self.inputs) + "/terminate", in: active.name)
    stages[0].isPaused = false
    try settle()
  }

  /// Ends the applications, and checks that they leave nothing behind.
  func close() throws {
    commitCheckpoint()
    try settle()
    if dice.percent(50) { try drainLastInputs() }
    lastActive = admin.active
    Reckoning(books: books, regions: admin.regions, active: active).noteMilestones()
    lookout.load(in: admin.regions)
    try stage.wait(.milliseconds(500))
    // A standby cannot follow the acknowledgements of messages that it has in another order, or that are void there.
    let isInStep: Bool = books.joinedAt.isEmpty && !books.deals.contains(where: \.metForcedFailover)
    let followers: [RegionLife] = isInStep ? admin.regions.filter { $0.name != plot.plainPeer } : [active]
    try witness.expect([("R18, backlog", { self.lookout.backlog(in: followers) }), ("R18, lag", { self.lag })])
    try witness.expect([("R18, coordinators", { self.lookout.busyCoordinator(in: self.admin.regions) })])
    for client in clients { client.machine.crash() }
    guard witness.story.has(.idleUnloading) else { return }
    var loaded: [(broker: BrokerHost, topic: TopicName)] = admin.regions.flatMap(\.brokers).flatMap { broker in
      Self.topics.map { (broker, $0) }
    }
    let hasLostRegion: Bool = mesh.history.lives.contains(where: \.isLost)
    func stillLoaded() -> String? {
      // A broker holds topics for the report on a lost region, with or without transactions. Their streams stay open, and
      // keep the copies in other regions loaded.
      let held: [TopicName] = admin.regions.flatMap(\.brokers).flatMap { $0.core?.broker.holder.heldNames ?? [] }
      loaded.removeAll { hasLostRegion && held.contains($0.topic) }
      loaded.removeAll { !$0.broker.topics.map(\.name).contains($0.topic) }
      return loaded.first.map { "\($0.broker.name) does not unload \($0.topic)" }
    }
    try witness.expect(within: .seconds(30), [("R18, unloading", stillLoaded)])
  }

  /// With all regions active, real readers must get all that each region has ever shown.
  func read(compacted: Bool) throws {
    if compacted { try admin.compact(Self.kept, in: admin.members) }
    let results: NIOLockedValueBox<[String: Set<Int>]> = NIOLockedValueBox([:])
    let readers: [LibraryClient] = admin.members.map { region in
      let client: LibraryClient = LibraryClient("auditor-of-\(region)", .java, regions: [region], mesh, witness)
      for topic in Self.kept {
        client.persist { [books] in
          let postings: [Posting] = try await PostingConsumer.read(topic, compacted: compacted, client, books)
          results.withLockedValue { $0["\(region) \(topic)"] = Set(postings.map(\.number)) }
        }
      }
      return client
    }
    try stage.wait(.seconds(15)) { results.withLockedValue(\.count) == readers.count * Self.kept.count }
    for reader in readers { reader.machine.crash() }
    for region in admin.regions {
      for topic in Self.kept {
        let reader: String = "a reader of \(topic.localName)\(compacted ? " (compacted)" : "") in \(region.name)"
        guard let read = results.withLockedValue({ $0["\(region.name) \(topic)"] }) else {
          return witness.report("R18, readers", "\(reader) does not reach the last message")
        }
        let joinedAt: NIODeadline = books.joinedAt[region.number] ?? .distantPast
        guard
          let lacking = books.postings.first(where: {
            $0.topic == topic && $0.isShown(in: region) && !read.contains($0.number)
              && !stage.excuse(
                "\($0)", by: .retention,
                if: mayBeTrimmed($0) || witness.story.has(.trimming) && $0.createdAt <= joinedAt)
          })
        else { continue }
        witness.report("R18, readers", "\(reader) lacks \(lacking) of \(lacking.deal?.description ?? "no transaction")")
      }
    }
    for check in Reckoning(books: books, regions: admin.regions, active: active).checks {
      if let text = check.complaint() { witness.report(check.name, text) }
    }
  }

  /// The archive passes void messages where they are hidden, and its copy follows in the region that kept them.
  private func mayBeTrimmed(_ posting: Posting) -> Bool {
    witness.story.has(.trimming) && books.allowsLoss && posting.deal?.metForcedFailover == true
      && !admin.regions.allSatisfy(posting.isShown)
  }

  private var lag: String? {
    for region in admin.regions {
      guard let links = region.brokers[0].lag?.links else { return "\(region.name) reports no lag" }
      if let link = links.first(where: { $0.behindMessages != 0 && admin.members.contains($0.to) }) {
        return "\(region.name) still reports a lag towards \(link.to): \(link.reason)"
      }
    }
    return nil
  }
}
