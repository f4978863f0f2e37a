import Compaction
import EventLoops
import Statistics
import TopicLog

/// Builds the reports of one subscription for each other region, and knows how stale their copies are.
///
/// Confined to the topic's loop; `async` members must run in a task on that loop.
package final class SubscriptionReporter: @unchecked Sendable {
  private struct Peer {
    var outbox: ReportOutbox = ReportOutbox(now: .now())
    var isReportComplete: Bool = false
    /// Whether the report in flight leaves out acknowledgements that must follow later.
    var isReportHeld: Bool = false
    /// Whether individual acknowledgements were left out within the compacted view.
    var lacksHoles: Bool = false
    var backlogEntries: Int64?
    /// What the copy excludes, and the last entry that was unacknowledged here when that became known.
    var excluded: (vector: OriginVector, lastUnacknowledged: Position?)?
    /// The ends of its acknowledgements that a table repeats here, and likewise the last such entry.
    var ignored: OriginVector = [:]
    var repeated: (vector: OriginVector, lastUnacknowledged: Position?)?
    /// Set after a provisional reply.
    var doubt: (askAt: NIODeadline, problem: String?)?
    /// The messages that it has consumed without effect here are not after this entry.
    var consumedThrough: Position?
  }

  private static let doubtInterval: TimeAmount = .seconds(2)

  private var peers: [String: Peer] = [:]
  /// Consumers' changes are collected here, and copied to the outboxes only when one is read.
  private var changedAt: NIODeadline?
  private var changedBlocks: Set<Position> = []
  private var lastBlock: Position?
  let wake: () -> Void

  init(onChange: @escaping () -> Void) { wake = onChange }

  // MARK: Changes

  func changed() {
    guard changedAt == nil else { return }
    changedAt = .now()
    wake()
  }

  /// An entry after the mark-delete position was acknowledged, wholly or in part.
  @inline(__always)
  func changed(blockOf position: Position) {
    let block = OriginBlock.start(of: position)
    guard block != lastBlock else { return }
    lastBlock = block
    changedBlocks.insert(block)
  }

  /// The acknowledgements of one region are passed on to the others.
  func relay(blockOf position: Position, from reporter: String) {
    for region in peers.keys where region != reporter {
      peers[region]?.outbox.changed(blocks: [OriginBlock.start(of: position)], at: .now())
    }
    wake()
  }

  func add(_ acknowledged: MessageSet) { updateAll { $0.outbox.add(acknowledged) } }

  /// A table that moved to the region now would keep the old values that it has repeated here.
  func ignored(_ ends: OriginVector, of region: String) {
    guard let old: OriginVector = peers[region]?.ignored else { return }
    let all: OriginVector = old.merging(ends, uniquingKeysWith: max)
    guard all != old, all.count <= MessageSet.maximumOrigins else { return }
    peers[region]?.ignored = all
    changed()
  }

  /// The region has acknowledged messages that must be processed again here, because their transaction is void or lost. Its
  /// output can be in another namespace, where nothing knows of these inputs.
  /// - Parameter last: bounds them in case the region stops reporting; nil if there are none.
  package func consumed(through last: Position?, by region: String) { peers[region]?.consumedThrough = last }

  func ignoredEverywhere(_ ends: OriginVector) {
    for region in peers.keys { ignored(ends, of: region) }
  }

  func restart() {
    updateAll {
      $0.outbox.restart(now: .now())
      ($0.excluded, $0.ignored, $0.repeated, $0.consumedThrough) = (nil, [:], nil, nil)
    }
    wake()
  }

  /// Reports everything again, to one region or to all.
  package func resync(_ only: String? = nil) {
    for region in peers.keys where region == only ?? region { peers[region]?.outbox.resync(now: .now()) }
    wake()
  }

  /// Whether the subscription is replicated to any region, reachable or not.
  package var hasRegions: Bool { !peers.isEmpty }

  func isOnlyRegion(_ region: String) -> Bool { peers.keys.allSatisfy { $0 == region } }

  package func setRegions(_ regions: Set<String>) {
    guard regions != Set(peers.keys) else { return }
    peers = peers.filter { regions.contains($0.key) }
    for region in regions where peers[region] == nil { peers[region] = Peer() }
    wake()
  }

  package func suspend(_ region: String) { peers[region]?.outbox.suspend() }

  package func requestSave(in region: String) { peers[region]?.outbox.requestSave(now: .now()) }

  package func awaitsSave(in region: String) -> Bool { peers[region]?.outbox.wantsSave == true }

  /// Asks the regions that have confirmed everything to save it, unless they have done so.
  package func requestFinalSaves() {
    for (region, peer) in peers where peer.outbox.hasUnsaved && dueAt(for: region) == nil {
      requestSave(in: region)
      wake()
    }
  }

  /// Whether a region has saved every acknowledgement, and its copy would skip no message.
  package func isSettled(_ subscription: Subscription, in region: String) -> Bool {
    dueAt(for: region) == nil && peers[region]?.outbox.hasUnsaved != true
      && stats(of: subscription, in: region)?.wouldSkip != true
  }

  /// Hands consumers' changes to the outboxes. The next change calls `onChange` again.
  package func collect() {
    guard let time = changedAt.take() else { return }
    updateAll { [changedBlocks] in $0.outbox.changed(blocks: changedBlocks, at: time) }
    (changedBlocks, lastBlock) = ([], nil)
  }

  private func updateAll(_ change: (inout Peer) -> Void) {
    for index in peers.values.indices { change(&peers.values[index]) }
  }

  // MARK: Reports

  /// When the next report for a region is due; nil if it has everything.
  package func dueAt(for region: String) -> NIODeadline? {
    collect()
    return peers[region]?.outbox.dueAt ?? peers[region]?.doubt?.askAt
  }

  /// The next report, with about `bytes` of acknowledgements. ``finish(_:from:of:)`` must follow, even if this throws.
  /// - Parameters:
  ///   - replicated: the region has this region's entries up to here.
  ///   - lost: it also has those after the lower bound, which no consumer can have got here.
  ///   - unverifiedAfter: it may mean other messages by this region's later positions.
  package func report(
    of replica: SubscriptionReplica, for region: String, bytes: Int, replicated: Position,
    lost: ClosedRange<Position>? = nil, unverifiedAfter: Position? = nil
  )
    async throws
    -> SubscriptionReport
  {
    let revision = replica.revision
    try await replica.prepare()
    let subscription = try replica.require(revision)
    var progress = SubscriptionReport.Progress(generation: replica.generation, start: replica.record.start ?? [:])
    (progress.readsView, progress.skippedView) = (replica.readsView, replica.record.viewStage == .skipped)
    progress.consumerKind = replica.record.consumerKind
    collect()
    if peers[region]?.lacksHoles == true, !replica.isWithinView {
      peers[region]?.lacksHoles = false
      peers[region]?.outbox.changed(blocks: Self.blocksWithHoles(subscription.cursor), at: .now())
    }
    var blocks =
      peers[region]?.outbox.begin {
        progress.isResync = true
        return (replica.record.acknowledged, Self.blocksWithHoles(subscription.cursor))
      }[...] ?? []
    if progress.isResync || peers[region]?.outbox.needsResync == true, !subscription.properties.isEmpty {
      progress.properties = SubscriptionProperties.encode(subscription.properties)
    }
    (progress.isFlagged, progress.wantsSave) = (subscription.isFlaggedReplicated, awaitsSave(in: region))
    // Blocks come first: an entry that the mark-delete position passes meanwhile is translated below.
    var room = bytes
    while room > bytes / 2, let block = blocks.popFirst() {
      peers[region]?.outbox.take(block: block)
      // The region would deliver a key's removed value, and skip the one that replaced it.
      guard !replica.isWithinView else {
        peers[region]?.lacksHoles = true
        continue
      }
      try await addHoles(in: block, of: replica, revision: revision, to: &progress.acknowledged, room: &room)
    }
    progress.acknowledged.remove(through: progress.start)
    let isTranslated = try await replica.translate()
    try replica.require(revision)
    let taken = peers[region]?.outbox.takeSpans(bytes: room)
    progress.acknowledged.formUnion(taken?.spans ?? MessageSet())
    if let lost { progress.acknowledged.remove(replica.index.local, after: lost.lowerBound, through: lost.upperBound) }
    // A removed value counts as acknowledged only where the value that replaced it has arrived.
    var isHeld: Bool = replicated < replica.record.viewHorizon ?? .earliest
    if isHeld { progress.acknowledged = MessageSet() }
    if let last = unverifiedAfter, progress.removeAcknowledgements(of: replica.index.local, after: last) {
      isHeld = true
    }
    peers[region]?.isReportHeld = isHeld
    peers[region]?.isReportComplete = blocks.isEmpty && isTranslated && taken?.isAll == true
    progress.idFloor = replica.idFloor.level
    let nowMs: Int64 = replica.tableClockMs()
    let mustRepeat: Bool = peers.values.contains { Self.lastToRepeat(for: $0, in: subscription) != nil }
    progress.tableRuns = replica.record.table.reported(nowMs: nowMs, mustRepeat: mustRepeat)
    return SubscriptionReport(subscription.name, .progress(progress))
  }

  /// Takes the reply to the report in flight. Returns whether the next report should follow at once.
  @discardableResult
  package func finish(_ reply: SubscriptionReply, from region: String, of replica: SubscriptionReplica) async -> Bool {
    var reply = reply
    if case .applied = reply { peers[region]?.doubt = nil }
    if case .provisional(let backlog, let excluded, let problem) = reply {
      peers[region]?.doubt = (.now() + Self.doubtInterval, problem)
      reply = .applied(backlogEntries: backlog, excluded: excluded)
    }
    if case .applied(let backlog, let excluded) = reply {
      peers[region]?.backlogEntries = backlog
      do { try await compare(excluded, of: region, with: replica) } catch { reply = .busy }
      if peers[region]?.isReportHeld == true { reply = .busy }
    }
    let isComplete = peers[region]?.isReportComplete == true
    peers[region]?.outbox.finish(reply, isComplete: isComplete, now: .now())
    guard case .applied = reply else { return false }
    return !isComplete || awaitsSave(in: region)
  }

  package func stats(of subscription: Subscription, in region: String) -> SubscriptionCopyStats? {
    collect()
    guard let peer = peers[region] else { return nil }
    var stats = SubscriptionCopyStats(
      subscription: subscription.name, region: region, backlogEntries: peer.backlogEntries,
      problem: peer.outbox.problem ?? peer.doubt?.problem
    )
    if peer.outbox.wasCurrent {
      stats.staleSeconds = peer.outbox.staleSince.map { max(0.001, Double((.now() - $0).nanoseconds) / 1e9) } ?? 0
    }
    if let last = peer.excluded?.lastUnacknowledged, Self.done(in: subscription) < last {
      stats.wouldSkip = true
      stats.problem = "the copy in \(region) starts after messages that are still unacknowledged here, up to \(last)"
    } else if subscription.replica?.hasStaleTable == true {
      stats.wouldSkip = true
      stats.problem =
        "its readCompacted consumer may have kept old values after it changed regions. "
        + "Run `meridian topics reset-cursor` to the earliest message"
    } else if let last: Position = Self.lastToRepeat(for: peer, in: subscription) {
      stats.wouldSkip = true
      stats.problem =
        "the copy in \(region) has acknowledged messages that the readCompacted consumer must repeat here, up to \(last)"
    } else if let last: Position = peer.consumedThrough, Self.done(in: subscription) < last {
      stats.wouldSkip = true
      stats.problem =
        "the copy in \(region) has acknowledged messages that are unacknowledged here, because a void transaction or a "
        + "lost one may have consumed them"
    }
    return stats
  }

  private static func done(in subscription: Subscription) -> Position {
    subscription.replica?.readsView == true ? subscription.compactedMarkDelete : subscription.markDelete
  }

  /// The last entry that the peer has acknowledged, and that a table has yet to repeat here.
  private static func lastToRepeat(for peer: Peer, in subscription: Subscription) -> Position? {
    guard let last: Position = peer.repeated?.lastUnacknowledged, done(in: subscription) < last else { return nil }
    return subscription.replica?.replaysTable == true ? last : nil
  }

  private static func blocksWithHoles(_ cursor: TopicCursor) -> Set<Position> {
    var (blocks, from) = (Set<Position>(), cursor.markDelete)
    while let next = cursor.firstIndividualAcknowledgement(atOrAfter: from) {
      blocks.insert(OriginBlock.start(of: next))
      from = OriginBlock.start(of: next).advanced(by: OriginBlock.size)
    }
    return blocks
  }

  /// Adds the acknowledgements of one block that lie after the mark-delete position.
  private func addHoles(
    in start: Position, of replica: SubscriptionReplica, revision: UInt64, to set: inout MessageSet, room: inout Int
  ) async throws {
    let cursor = try replica.require(revision).cursor
    var done = start.preceding
    while let next = cursor.firstIndividualAcknowledgement(atOrAfter: done.advanced(by: 1)),
      OriginBlock.start(of: next) == start, let block = try await replica.index.block(after: next.preceding)
    {
      try replica.require(revision)
      for run in block.runs.compactMap({ $0.clipped(after: max(done, cursor.markDelete)) }) {
        var spanStart: Position?
        for offset in 0...run.count {
          let (position, original) = (run.first.advanced(by: offset), run.originFirst.advanced(by: offset))
          if offset < run.count, cursor.isAcknowledged(position), !replica.record.expired.contains(position) {
            spanStart = spanStart ?? (offset == 0 ? run.spanStart : original.preceding)
            continue
          }
          if let after = spanStart.take() {
            set.insert(run.origin, after: after, through: original.preceding)
            room -= MessageSet.spanBytes
          }
          // A batch that does not fit is reported once it is acknowledged as a whole.
          if offset < run.count, let remaining = cursor.remainingBatchBits(position),
            MessageSet.batchBytes(words: remaining.count) <= room
          {
            set.insert(run.origin, batch: original, remaining: remaining)
            room -= MessageSet.batchBytes(words: remaining.count)
          }
        }
      }
      done = block.last
    }
  }

  /// Finds out whether the copy has started after entries that are unacknowledged here.
  private func compare(_ excluded: OriginVector, of region: String, with replica: SubscriptionReplica) async throws {
    if peers[region]?.excluded?.vector != excluded {
      let last: Position? = try await lastUnacknowledged(through: excluded, of: region, in: replica)
      peers[region]?.excluded = (excluded, last)
    }
    guard replica.replaysTable, let ignored: OriginVector = peers[region]?.ignored else { return }
    // The rest may arrive late.
    let arrived: OriginVector = ignored.lowered(to: replica.index.head.watermarks)
    guard peers[region]?.repeated?.vector != arrived else { return }
    let last: Position? = try await lastUnacknowledged(through: arrived, of: region, in: replica)
    peers[region]?.repeated = (arrived, last)
    // The other regions must know it in case this one is lost.
    if last != nil { changed() }
  }

  private func lastUnacknowledged(through vector: OriginVector, of region: String, in replica: SubscriptionReplica)
    async throws -> Position?
  {
    let revision = replica.revision
    let cursor = try replica.require(revision).cursor
    var set = MessageSet(through: vector)
    set.remove(through: replica.record.start ?? [:])
    var last: Position?
    if let place = replica.viewStart, !set.isEmpty {
      _ = try await ViewSearch(replica.index).first(from: place, through: replica.record.anchor) { run in
        run.match(set, of: region) { range, _ in last = range.upperBound }
        return false
      }
    }
    for done in [replica.record.excluded, replica.record.acknowledged.ends] { set.remove(through: done ?? [:]) }
    try await replica.index.search(for: set, inBacklogOf: cursor) { runs in
      for run in runs {
        run.match(set, of: region) { range, _ in
          var position = range.upperBound
          while position >= range.lowerBound, cursor.isAcknowledged(position) { position = position.preceding }
          if position >= range.lowerBound { last = position }
        }
      }
    }
    try replica.require(revision)
    return last
  }
}
