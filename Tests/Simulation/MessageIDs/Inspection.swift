import Broker
import Catalog
import EventLoops
import PulsarClient
import Statistics

/// One visit to the active region. It reads each feed to its last ID, and resumes from stored IDs. Its methods advance the time.
struct Inspection {
  let region: RegionLife
  let client: LibraryClient
  let series: SeriesHistory

  private var witness: Witness { client.witness }
  private var stage: Stage { client.stage }

  /// Returns the listings of the feeds that could be read.
  func run(_ checks: [FeedCheck], bookmarks: (FeedCheck) -> [Bookmark]) throws -> [Feed: Listing] {
    let listings: [Feed: Listing] = try list(checks.map(\.feed))
    var resumed: [(check: FeedCheck, resumption: FeedCheck.Resumption, now: Listing)] = []
    for check in checks {
      guard let now = listings[check.feed] else { continue }
      report("order", check.disorder(in: now), check.feed, now)
      report("kept IDs", check.changedID(in: now), check.feed, now)
      report("end IDs", check.lostEnd(in: now), check.feed, now)
      for bookmark in bookmarks(check) {
        let start: (way: RowReader.Way, id: MessageID) = stage.workload.pick(bookmark.starts)
        resumed.append(
          (check, .init(bookmark: bookmark, reader: RowReader(check.feed, start.way, start.id, client)), now))
      }
      check.remember(now)
    }
    try stage.wait(.seconds(15)) { resumed.allSatisfy { $0.check.fault(of: $0.resumption, in: $0.now) == nil } }
    for (check, resumption, now) in resumed { try judge(resumption, check, now) }
    let readers: [RowReader] = resumed.map(\.resumption.reader)
    for reader in readers { reader.close() }
    if let check = stage.workload.pick(1, of: checks.filter { !$0.feed.isCompacted }).first,
      let now = listings[check.feed]
    {
      try checkLedgers(check, now)
    }
    try stage.run(atMost: .seconds(20)) {
      readers.first(where: \.hasSubscription).map { "a reader of \($0.feed) cannot unsubscribe: \($0.lastError)" }
    }
    return listings
  }

  /// A reader waits in vain if its last message is trimmed or compacted away meanwhile, so it gets further attempts.
  private func list(_ feeds: [Feed], attempts: Int = 3) throws -> [Feed: Listing] {
    let readers: [RowReader] = feeds.map { RowReader($0, .after, .earliest, client) }
    try stage.wait(.seconds(20)) { readers.allSatisfy { $0.end != nil } }
    try stage.wait(.seconds(8)) { readers.allSatisfy(\.isAtEnd) }
    var listings: [Feed: Listing] = [:]
    for reader in readers {
      reader.close()
      let end: MessageID = reader.end ?? .earliest
      let count: Int? = reader.rows.lastIndex { $0.id.entry == end.entry }.map { $0 + 1 }
      let now = Listing(
        rows: Array(reader.rows.prefix(reader.isAtEnd ? count ?? 0 : .max)), region: region.name,
        home: region.home(of: .moving), atMs: stage.nowMs)
      stage.note(
        "IDS \(now.origin) shows \(reader.feed) to \(series.show(end)): \(series.show(reader.rows, limit: .max))")
      if reader.isAtEnd {
        listings[reader.feed] = now
      } else if attempts > 1, witness.story.has(.compaction) {
        listings[reader.feed] = try list([reader.feed], attempts: attempts - 1)[reader.feed]
      } else {
        report(
          "last ID", "a reader does not reach \(series.show(end)); its last error: \(reader.lastError)", reader.feed,
          now)
      }
    }
    return listings
  }

  private func judge(_ resumption: FeedCheck.Resumption, _ check: FeedCheck, _ listing: Listing) throws {
    stage.note("IDS \(check.describe(resumption))")
    var now: Listing = listing
    // Only what is still retained was certainly there for the reader.
    if witness.story.has(.trimming), check.fault(of: resumption, in: now) != nil {
      now = try list([check.feed])[check.feed] ?? now
    }
    let fault: String? = check.fault(of: resumption, in: now)
    report("start IDs", fault.map { "\(check.describe(resumption)), and \($0)" }, check.feed, now)
    guard resumption.bookmark.listing.home.epoch < now.home.epoch else { return }
    stage.tally.note(series: check.isExact(resumption.bookmark, in: now) ? .exactStart : .translatedStart)
  }

  private func checkLedgers(_ check: FeedCheck, _ now: Listing) throws {
    guard now.home.series != nil else { return }
    let (topic, answer): (TopicName, NIOLockedValueBox<TopicInternalStats?>) = (check.feed.topic, .init(nil))
    // The admin API would show Meridian's own client the stored ledgers.
    try region.operateAndWait("list the ledgers of \(check.feed)", on: .moving) { broker in
      let stats: TopicInternalStats? = try await SharedIDReports(broker).internalStats(of: topic)
      answer.withLockedValue { $0 = stats }
    }
    guard let stats = answer.withLockedValue({ $0 }) else {
      return report("ledgers", "the topic does not show shared IDs", check.feed, now)
    }
    let isDense: Bool = witness.story.transactions == nil && !series.hasTakeover
    report("ledgers", check.mismatch(of: stats, with: now, isDense: isDense), check.feed, now)
  }

  private func report(_ check: String, _ complaint: String?, _ feed: Feed, _ now: Listing) {
    guard let complaint else { return }
    series.report(check, "\(complaint); \(now.origin) shows \(feed) as \(series.show(now.rows))", on: feed.topic)
  }
}
