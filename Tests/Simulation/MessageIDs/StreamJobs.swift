import AdminClient
import Catalog
import EventLoops
import PulsarClient

/// The applications that store message IDs, beside the ``Shop`` of a ``SeriesPlot``. Methods that throw advance the time.
final class StreamJobs: @unchecked Sendable {
  private static let busy: TopicName = topic("rows")
  /// It gets messages only at the start.
  private static let quiet: TopicName = topic("quiet")

  let client: LibraryClient
  let series: SeriesHistory
  private let mesh: TopicSimulation
  private let witness: Witness
  private let admin: StoryOperator
  private let plot: SeriesPlot
  private var checks: [FeedCheck] = []
  private var producer: RowProducer?
  private var consumers: [LaggingConsumer] = []
  /// It also gets the IDs of messages that no other region has yet.
  private var follower: RowReader?
  private var followed: Int = 0

  /// Nil for a story with local IDs.
  init?(_ mesh: TopicSimulation, _ witness: Witness, _ admin: StoryOperator) {
    guard let plot = witness.story.series else { return nil }
    (self.mesh, self.witness, self.admin, self.plot) = (mesh, witness, admin, plot)
    client = LibraryClient("jobs", .java, regions: mesh.stage.workload.pick(3, of: admin.members), mesh, witness)
    series = SeriesHistory(mesh, witness, plot)
    admin.onPlan = series.notePlan
    if plot.start == .beforeMessages { admin.messageIDs = .shared }
  }

  private static func topic(_ name: String) -> TopicName { try! TopicName("\(Witness.topic)-\(name)") }

  private var stage: Stage { mesh.stage }
  private var story: Story { witness.story }
  private var active: RegionLife { admin.region(admin.active ?? client.regions[0]) }

  func open() throws {
    stage.note("STORY with \(plot.summary)")
    mesh.history.padding = 1000
    try add(Self.busy)
    consumers = [true, false].map { LaggingConsumer(of: Self.busy, isCumulative: $0, client, series) }
    if !story.allowsLoss {
      consumers[0].onLastID = checks[0].remember
    }
    try stage.run(atMost: .seconds(30)) { consumers.allSatisfy(\.hasSubscribed) ? nil : "the jobs cannot subscribe" }
    if !story.has(.trimming) { follower = RowReader(checks[0].feed, .following, .earliest, client) }
    producer = RowProducer(to: Self.busy, client)
    for _ in 0..<3 { work(withinMs: 0) }
    try fill(Self.quiet)
    var feeds: [Feed] = [Feed(topic: witness.topic(0))]
    if story.has(.compaction) { feeds.append(Feed(topic: witness.topic(0), isCompacted: true)) }
    if story.transactions != nil { feeds += [Feed(topic: Bank.sink), Feed(topic: Bank.middle)] }
    checks += feeds.map { FeedCheck($0, series, witness) }
    try settle()
    guard plot.start != .beforeMessages else { return }
    admin.messageIDs = .shared
    guard plot.start == .inActiveRegion else { return }
    work(withinMs: 300)
    try admin.failOver(to: active.name)
    try settle()
  }

  /// Schedules a message, and lets the consumers fall further behind.
  func work(withinMs: Int) {
    client.execute(after: stage.workload.milliseconds(0...withinMs)) { [self] in
      producer?.publish()
      for consumer in consumers where stage.workload.percent(70) {
        stage.after(stage.workload.milliseconds(0...10)) { consumer.work() }
      }
    }
  }

  /// Checks a mesh that has no faults any more, and asks it what the next failover will do.
  func settle(catchesUp: Bool = false) throws {
    try stage.run(atMost: .seconds(40)) { producer?.isIdle == false ? "a row gets no receipt" : nil }
    let rows: [Row] = try inspect(active)
    try witness.expect([("IDs, follower", { self.unfollowed(of: rows) })])
    if catchesUp || stage.workload.percent(25) { try catchUp(with: rows) }
    try series.askStatus(admin)
  }

  /// Returns the rows of the busy topic. The region that has issued the stored IDs may be down.
  @discardableResult
  func inspect(_ region: RegionLife) throws -> [Row] {
    let visitor = LibraryClient("inspector", .go, regions: [region.name], mesh, witness)
    defer { visitor.machine.crash() }
    let inspection = Inspection(region: region, client: visitor, series: series)
    return try inspection.run(checks, bookmarks: bookmarks)[checks[0].feed]?.rows ?? []
  }

  /// The active region is about to store the shop's topic again, which renumbers it without a failover.
  func expectReplacement() {
    for check in checks where check.feed.topic == witness.topic(0) { check.allowRenumbering() }
  }

  func close() throws {
    try settle(catchesUp: true)
    series.finish()
    client.machine.crash()
  }

  private func bookmarks(for check: FeedCheck) -> [Bookmark] {
    guard check === checks[0], let rows = follower?.rows, rows.count > followed else { return check.pickBookmarks() }
    defer { followed = rows.count }
    // Its IDs may have been raised, so no series vouches for them.
    let listing = Listing(rows: rows, region: "the follower", home: NamespaceHome(), atMs: stage.nowMs)
    return check.pickBookmarks()
      + stage.workload.pick(2, of: Array(followed..<rows.count)).map { Bookmark(listing: listing, index: $0) }
  }

  private func unfollowed(of rows: [Row]) -> String? {
    guard let follower else { return nil }
    let seen: Set<String> = Set(follower.rows.map(\.name))
    return rows.first { $0.isForAllRegions && !seen.contains($0.name) }.map {
      "a reader that last reconnected after \(series.show(follower.start)) misses \(series.show([$0])); it got "
        + "\(series.show(follower.rows)), and dropped \(series.show(follower.dropped)); its last error: \(follower.lastError)"
    }
  }

  private func catchUp(with rows: [Row]) throws {
    let confirmed: [String] = mesh.history.lives.contains(where: \.isLost) ? [] : producer?.acknowledged ?? []
    func fault(of consumer: LaggingConsumer) -> String? {
      // A shared subscription discards the chunks that have lost their first.
      let due: [String] = confirmed + rows.filter { consumer.isCumulative || !$0.isChunk }.map(\.name)
      return due.first { !consumer.seen.contains($0) }.map { "\(consumer.name) misses \($0): \(consumer.fate(of: $0))" }
    }
    for consumer in consumers { consumer.isCatchingUp = true }
    try stage.wait(.seconds(20)) { consumers.allSatisfy { fault(of: $0) == nil } }
    for text in consumers.compactMap(fault) { series.report("consumers", text, on: Self.busy) }
    for consumer in consumers { consumer.isCatchingUp = false }
  }

  private func add(_ topic: TopicName) throws {
    try admin.send("PUT", AdminClient.path(of: topic), in: active.name)
    checks.append(FeedCheck(Feed(topic: topic), series, witness))
  }

  private func fill(_ topic: TopicName) throws {
    try add(topic)
    let writer = LibraryClient("writer", .java, regions: [active.name], mesh, witness)
    let producer = RowProducer(to: topic, writer)
    for _ in 0..<2 { producer.publish() }
    try stage.run(atMost: .seconds(30)) { producer.isIdle ? nil : "\(topic.localName) gives no receipt" }
    writer.machine.crash()
  }

  // MARK: Incidents

  func prepare(step: Int) throws {
    guard step == plot.incidentStep, let incident = plot.incident else { return }
    series.note("INCIDENT \(incident) while \(active.name) is active")
    series.forgetPromises()
    switch incident {
    case .crash:
      for broker in admin.regions.flatMap(\.brokers) { broker.crash(for: .milliseconds(200)) }
      try stage.wait(.seconds(3))
    case .newTopic: try fill(Self.topic("new"))
    case .localMessage:
      producer?.publish(only: [stage.workload.pick(admin.members)])
      if stage.workload.percent(70) { producer?.publish() }
    case .localSubscription:
      try admin.send("PUT", AdminClient.path(of: Self.quiet) + "/subscription/local", in: active.name)
    case .restoredStandby: try restoreStandby()
    case .release:
      try admin.release()
      try inspect(stage.workload.pick(admin.regions))
      try admin.failOver(to: stage.workload.pick(admin.members))
    case .optOut:
      admin.messageIDs = .local
      try admin.failOver(to: active.name)
      admin.messageIDs = .shared
    }
    try settle()
    guard incident == .localSubscription else { return }
    // A planned failover would refuse to leave it behind.
    try admin.send("DELETE", AdminClient.path(of: Self.quiet) + "/subscription/local", in: active.name)
  }

  private func restoreStandby() throws {
    let backup = try RegionBackup(stage.workload.pick(admin.regions.filter { $0 !== active }))
    for _ in 0..<3 { work(withinMs: 1000) }
    try stage.wait(.seconds(3))
    try backup.restore {}
    work(withinMs: 0)
    try stage.wait(.seconds(3))
  }
}
