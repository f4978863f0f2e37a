import Catalog
import PulsarClient
import Statistics

/// Compares what a feed shows now with the IDs that applications have stored. Each check returns its first complaint.
final class FeedCheck {
  struct Resumption {
    let bookmark: Bookmark
    let reader: RowReader
  }

  let feed: Feed
  private var listings: [Listing] = []
  private var ends: [(id: MessageID, from: Listing)] = []
  private let series: SeriesHistory
  private let witness: Witness

  init(_ feed: Feed, _ series: SeriesHistory, _ witness: Witness) {
    (self.feed, self.series, self.witness) = (feed, series, witness)
  }

  private var stage: Stage { witness.stage }
  private var isTrimmed: Bool { witness.story.has(.trimming) }

  func remember(_ listing: Listing) { if !listing.rows.isEmpty { listings.append(listing) } }

  /// A last message ID that must survive any failover of the series.
  func remember(end: MessageID, of region: RegionLife) {
    guard end.entryID >= 0, end != ends.last?.id else { return }
    stage.note("IDS the last ID of \(feed) in \(region.name) is \(series.show(end))")
    ends.append((end, Listing(rows: [], region: region.name, home: region.home(of: .moving), atMs: stage.nowMs)))
  }

  /// The stored IDs remain start IDs, but no series vouches for them any more.
  func allowRenumbering() {
    for index in listings.indices { listings[index].home.sharedIDs = nil }
  }

  /// Places in earlier listings, mostly in the latest.
  func pickBookmarks() -> [Bookmark] {
    guard !feed.isCompacted, let latest = listings.last else { return [] }
    return [latest, stage.workload.pick(listings)].map {
      Bookmark(
        listing: $0,
        index: stage.workload.number((stage.workload.percent(40) ? $0.rows.count - 1 : 0)...$0.rows.count - 1))
    }
  }

  func disorder(in now: Listing) -> String? {
    zip(now.rows, now.rows.dropFirst()).first { $0.id >= $1.id }.map { "IDs do not rise: \(series.show([$0, $1]))" }
  }

  func changedID(in now: Listing) -> String? {
    let current: [String: [Row]] = Dictionary(grouping: now.rows, by: \.name)
    for old in listings {
      let earlier: [String: [Row]] = Dictionary(grouping: old.rows, by: \.name)
      for row in old.rows where old.keeps(row.id, under: now.home) {
        guard let copies = current[row.name] else { continue }
        if copies.contains(row) {
          if old.home.epoch < now.home.epoch { stage.tally.note(series: .keptID) }
        } else if !(isTrimmed || feed.isCompacted)
          || !series.hasTakeover && earlier[row.name]?.count == 1 && isSentOnce(row)
        {
          return "\(series.show([row])) of \(old.origin) is now \(series.show(copies))"
        }
      }
      guard !isTrimmed, !feed.isCompacted, let end = old.rows.last?.id, old.keeps(end, under: now.home) else {
        continue
      }
      if let added = now.rows.first(where: { $0.id <= end && earlier[$0.name] == nil }) {
        return "\(series.show([added])) has appeared before the end \(series.show(end)) of \(old.origin)"
      }
    }
    return nil
  }

  /// Where entries are removed, the other copy of a resent message can remain.
  private func isSentOnce(_ row: Row) -> Bool {
    event(of: row).map { $0.attempts.count == 1 } ?? !witness.story.has(.faults)
  }

  /// A region cannot tell where it had the replicated messages that it has compacted away and trimmed.
  private func mayBeGone(_ row: Row, fromIssuerOf id: MessageID) -> Bool {
    guard isTrimmed, let event = event(of: row) else { return false }
    let isOwn: Bool = event.attempts == [series.issuer(of: id)?.number] && !witness.story.steps.contains(.replace)
    return !isOwn && (event.isDeletion || witness.events.contains { $0 !== event && $0.key == event.key })
  }

  private func event(of row: Row) -> Event? {
    row.name.hasPrefix("event ") ? Int(row.name.dropFirst(6)).map { witness.events[$0] } : nil
  }

  func lostEnd(in now: Listing) -> String? {
    for (id, old) in ends where old.keeps(id, under: now.home) && old.home.epoch < now.home.epoch {
      if now.rows.contains(where: { $0.id.entry == id.entry }) {
        stage.tally.note(series: .keptEnd)
      } else if !isTrimmed || now.rows.contains(where: { $0.id < id }) {
        return "no message has the last ID \(series.show(id)) of \(old.origin)"
      }
    }
    return nil
  }

  /// Spark builds its end IDs from the ledgers, counting each from entry 0.
  /// - Parameter isDense: whether the topic has no hidden entries or records.
  func mismatch(of stats: TopicInternalStats, with now: Listing, isDense: Bool) -> String? {
    let counts: [Int64] = stats.ledgers.dropLast().map(\.entries) + [stats.currentLedgerEntries]
    let limits: [MessageID] = zip(stats.ledgers, counts).map { MessageID(ledgerID: $0.ledgerId, entryID: $1) }
    let built: [MessageID] = limits.flatMap { limit in (-max(0, limit.entryID)..<0).map(limit.advanced) }
    let shown: Set<MessageID> = Set(now.rows.map(\.id.entry))
    let text: String = "internalStats has ledgers that end before \(limits.map(series.show))"
    if limits != limits.sorted() { return "\(text), which are out of order" }
    if !isTrimmed, let id = shown.subtracting(built).min() { return "\(text), without \(series.show(id))" }
    // A ledger without a size always fits into a batch, so only its last entry can be an end.
    let free: Set<Int64> = Set(stats.ledgers.filter { $0.size == 0 }.map(\.ledgerId))
    let ends: [MessageID] = built.filter { !free.contains($0.ledgerID) || limits.contains($0.advanced(by: 1)) }
    guard isDense, let last = shown.max(), let id = ends.first(where: { $0 < last && !shown.contains($0) }) else {
      return nil
    }
    return "\(text), but no message has the ID \(series.show(id))"
  }

  func isExact(_ bookmark: Bookmark, in now: Listing) -> Bool {
    bookmark.listing.keeps(bookmark.row.id, under: now.home) && now.rows.contains(bookmark.row)
  }

  func fault(of resumption: Resumption, in now: Listing) -> String? {
    let (bookmark, reader): (Bookmark, RowReader) = (resumption.bookmark, resumption.reader)
    let isExact: Bool = isExact(bookmark, in: now)
    if let refusal = reader.refusal { return isExact ? "is refused: \(refusal)" : nil }
    guard reader.end != nil else { return "cannot connect: \(reader.lastError)" }
    let received: Set<String> = Set(reader.rows.map(\.name))
    // Without a quorum, a lost region keeps showing the transactions that its successor has made void.
    let mayBeVoid: Bool = !isExact && series.hasTakeover && witness.story.allowsLoss && Bank.topics.contains(feed.topic)
    let missing: [Row] = bookmark.unread(in: now, wasPartial: isTrimmed || mayBeVoid).filter {
      !received.contains($0.name)
    }
    if let row = missing.first(where: { isExact || !mayBeGone($0, fromIssuerOf: reader.start) }) {
      return "misses \(series.show([row]))"
    }
    // After a step back, a library takes the previous batch again.
    guard isExact, reader.way != .after || reader.start == bookmark.row.id else { return nil }
    let due: [Row] = now.rows.filter { $0.id > bookmark.row.id || reader.way == .including && $0 == bookmark.row }
    let repeats: Bool = reader.rows.dropFirst(due.count).contains(where: now.rows.contains)
    return reader.rows.starts(with: due) && !repeats ? nil : "should get exactly \(series.show(due))"
  }

  func describe(_ resumption: Resumption) -> String {
    let (bookmark, reader): (Bookmark, RowReader) = (resumption.bookmark, resumption.reader)
    return "a reader of \(feed) that had \(series.show([bookmark.row])) from \(bookmark.listing.origin) continues "
      + "\(reader.way) \(series.show(reader.start)) (\(reader.start)), drops \(series.show(reader.dropped)), "
      + "gets \(series.show(reader.rows))"
  }
}
