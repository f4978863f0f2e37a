import PulsarWire
import Compaction
import Access
import Catalog
import EventLoops
import Statistics
import Telemetry
import TopicLog
import Topics

/// What a replicator remembers while its entries travel through relays.
struct Following {
  /// Whether the relay topology has no link to the region.
  var isIndirect: Bool = false
  var isBusy: Bool = false
  /// Gap records that are known to be durable.
  var savedGaps: [ReplicationGap] = []
  var isSaving: Bool = false
  /// The entry after the cursor, if it is known to be owed.
  var owed: Position?
  /// The region list of that entry.
  var owedRegions: [String]?
  /// A watermark that cannot be true of this log.
  var contradicted: Watermark?
  var lastProgress: NIODeadline = .now()
  /// The refill that the history was last resent for, or found unnecessary.
  var orderID: Int64 = 0
  /// The refill in which the replicator last resumed. Unlike `orderID`, late marks of a replaced copy do not set it.
  var resumedOrderID: Int64?
  /// Whether a refill without the other region can still restore entries here.
  var isOmittedFromRefill: Bool = false
}

/// Without a stream, the cursor follows the watermarks that relays pass on, so lag and retention stay true from end to end.
extension Replicator {
  /// How long relayed entries may go unconfirmed before the path counts as broken.
  private static let confirmationTimeout: TimeAmount = .seconds(10)

  var localOrigin: OriginKey { OriginKey(region: link.region, incarnation: link.incarnation) }
  private var mayFollow: Bool { stream == nil && state.stage.purpose != nil && state.skipOrder == nil }
  private var firstUnread: Position? { topic.history.first(after: state.acknowledged) }

  /// Whether the region has not confirmed this region's entries that a refill has returned. Only lanes can send those.
  var lacksRestored: Bool { topic.restoredThrough ?? .earliest > state.lastStored ?? .earliest }

  /// Restored entries keep their old positions, which precede the cursor. Relays must not conclude that they are not owed.
  private var owesRestored: Bool {
    guard lacksRestored else { return false }
    guard refillID == nil else { return true }
    guard case .earliest = topic.policies.applied.replicationStartPoint else { return false }
    return state.remote.gaps.count == 0 && lag(now: .now()).map { $0.messages == head.localMessages } != false
  }

  /// Nil until the latest skip is durable. After a crash, the region's watermark would otherwise count as proof that it stores
  /// the entries which relays have skipped.
  func relayTerms() -> RelayGrant.Terms? {
    let skips: [ReplicationGap] = state.remote.gaps.records.filter { $0.reason == .skipped }
    guard skips.allSatisfy(following.savedGaps.contains) else {
      if !following.isSaving, state.stage != .stopped { save(skips) }
      return nil
    }
    return RelayGrant.Terms(
      incarnation: state.remote.incarnation, stored: state.lastStored ?? .earliest,
      done: owesRestored ? .earliest : firstUnread?.predecessor ?? max(state.acknowledged, topic.log.lastConfirmed),
      isDirect: stream != nil,
      gaps: state.remote.gaps, isLimited: stream?.isBandwidthLimited == true, history: transactionHistory)
  }

  private func save(_ skips: [ReplicationGap]) {
    following.isSaving = true
    saveProperties()
    flushProperties().whenComplete { [self] result in
      following.isSaving = false
      guard case .success = result else { return relay?.schedule() ?? () }
      following.savedGaps = skips
      relay?.renewGrant()
    }
  }

  var awaitsMarks: Bool {
    let isUnknown: Bool = state.remote.incarnation == nil || state.remote.isNew(link.remoteIncarnation)
    return mayFollow
      && (following.owed != nil && firstUnread != nil || following.isIndirect && (isUnknown || owesHistory))
  }

  /// Whether a refill has begun that the replicator has not acted on.
  var owesHistory: Bool { refillID ?? following.orderID != following.orderID }

  var refillID: Int64? { topic.refillOrder.flatMap { $0.purpose == .refill && $0.region == link.remote ? $0.id : nil } }

  func applyRelayPolicies() {
    checkOmittedRegion()
    // Relays may have delivered entries that this replicator never sent.
    if relay != nil, topic.relay == nil, state.remote.incarnation != nil {
      state.noteSent(through: topic.log.lastConfirmed)
    }
    relay = topic.relay as? RelayHost
    let wasIndirect: Bool = following.isIndirect
    following.isIndirect = topic.policies.plan.indirectClusters.contains(link.remote)
    // The marks that are known may predate the loss that the refill is for.
    if owesHistory { relay?.renewGrant(rewound: link.remote) }
    guard state.stage != .notStarted, wasIndirect != following.isIndirect || owesHistory else { return }
    guard !state.stage.isIdle else { return wake() }
    // A stream that is being opened would overtake the restored entries.
    if wasIndirect != following.isIndirect || state.stage.flow != nil || relay?.owesRestored(to: link.remote) == true {
      fail(state.epoch, "reopening the stream after a change of policy", isOfTopic: false)
    }
  }

  /// The last entry that was sent to any region, from where a relay or a refill may have passed it on.
  var lastSentAnywhere: Position {
    guard relay == nil else { return topic.log.lastConfirmed }
    return topic.runningReplicators.values.compactMap { ($0 as? Replicator)?.state.lastEverSent }.max() ?? .earliest
  }

  /// The slowest cursor among the regions that are reached through this one.
  var slowestCursorBehind: Position? {
    let plan: ReplicationPlan = topic.policies.plan
    return plan.indirectClusters.filter { region in
      region != link.remote
        && (plan.relay?.isLinked(link.remote, region) == true
          || plan.relay?.path(from: link.region, to: region, through: plan.remoteClusters.contains)?.contains(
            link.remote) == true)
    }.compactMap { topic.log.cursors[Topic.replicatorCursorName($0)]?.markDelete }.min()
  }

  /// The table or the local grant may have changed.
  func relayChanged() {
    withdrawGapsOfEmptyCopy()
    guard stream == nil else { return pump() }
    guard let relay, !following.isBusy else { return }
    if firstUnread == nil || reviewTransactionHold() { following.lastProgress = .now() }
    notePeerCapability()
    // The owed entry may be a record that has become history, or that the region has turned out not to support.
    if let transactions, transactions.isNewRule(transactionRule) { following.owed = nil }
    // Marks from before the current epoch may predate a loss that the replicator has dealt with.
    guard let marks = relay.table.marks[link.remote], let mark = marks.marks[localOrigin],
      mark.epoch == relay.currentEpoch
    else { return passUnowed(confirming: nil) }
    let (incarnation, stored): (UInt64, Position) = (marks.region.incarnation, state.lastStored ?? .earliest)
    let isRebuilt: Bool = state.remote.incarnation ?? incarnation != incarnation
    if mark.disputed == stored || owesHistory && stored == .earliest && mark.watermark.position == .earliest {
      wake()
      return followLoss(to: mark.watermark, of: incarnation)
    }
    guard !isRebuilt else { return }
    if mayFollow { following.orderID = refillID ?? 0 }
    if state.remote.incarnation == nil {
      state.follow(nil, incarnation: incarnation)
      saveProperties()
      relay.schedule()
    }
    if marks.hasTransactions, mark.watermark != following.contradicted {
      confirmations.note(marks.vouch, through: mark.watermark.position)
      topic.replicatorAdvanced()
    }
    // The region files gaps by the origin's name, so those of an earlier incarnation lie outside this log.
    for gap in mark.gaps.records where gap.through >= firstUnread ?? .latest && gap.through < mark.watermark.position {
      state.noteGap(gap)
    }
    passUnowed(
      confirming: mark.watermark.position > stored && mark.watermark != following.contradicted ? mark.watermark : nil)
  }

  /// Moves the cursor to the watermark, and over the entries after it that are not for the region.
  private func passUnowed(confirming watermark: Watermark?) {
    let (log, before): (TopicLog, Position) = (topic.log, state.acknowledged)
    guard mayFollow else { return }
    var expected: Watermark?
    if let watermark {
      if watermark.position > before { noteRelayedTransactions() }
      noteOrphaned(watermark.position)
      checkAdopted(against: watermark.position, isResuming: false)
      if watermark.position <= before || watermark.position < log.firstPosition ?? .earliest
        || watermark.position <= log.trimmedThrough || log.lastConfirmed == .earliest
      {
        state.follow(watermark.position, incarnation: state.remote.incarnation)
        saveProperties()
        relay?.schedule()
        if let end = unreadViewEnd, watermark.position > before {
          noteViewIsSent(through: end)
          passView(through: watermark.position)
          following.lastProgress = .now()
          return passUnowed(confirming: nil)
        }
      } else if log.contains(watermark.position) {
        expected = watermark
      } else {
        following.contradicted = watermark
      }
    }
    guard let first = expected?.position ?? firstUnread,
      expected != nil || first != following.owed || skipsPathless && isStranded
    else { return }
    following.isBusy = true
    topic.history.read(from: first, maxEntries: configuration.maxReadEntries, maxBytes: 256 << 10, readAhead: false) {
      [weak self, expected] result in
      guard let self else { return }
      following.isBusy = false
      guard mayFollow, state.acknowledged == before, case .success(let entries) = result else {
        return relay?.schedule() ?? ()
      }
      guard !entries.isEmpty else { return unreadViewEnd.map(passView) ?? relay?.schedule() ?? () }
      pass(entries, from: expected)
      relayChanged()
    }
  }

  private func pass(_ entries: LogEntries, from watermark: Watermark?) {
    guard let first = entries.first else { return }
    let before: (cursor: Position, lag: LagState.Figures?) = (state.acknowledged, lag(now: .now()))
    chain.reading(from: first.position, entryBefore: topic.log.position(before:))
    if let watermark {
      let facts: ReplicatorState.EntryFacts = EntryFilter.place(of: first)
      let own: Watermark = Watermark(position: facts.position, storedAtMs: facts.storedAtMs)
      following.contradicted = own.position != watermark.position || own.contradicts(watermark) ? watermark : nil
      guard following.contradicted == nil else { return }
      audit.passed(watermark.position)
      state.follow(watermark.position, incarnation: state.remote.incarnation)
      _ = state.skip(facts)
      following.lastProgress = .now()
      if let old = before.lag, let new = lag(now: .now()), new.messages < old.messages, new.bytes < old.bytes {
        figures.noteSent(
          messages: Int(clamping: old.messages - new.messages), bytes: Int(clamping: old.bytes - new.bytes), now: .now()
        )
      }
    }
    following.owed = nil
    for entry in entries where entry.position > state.acknowledged {
      let verdict: EntryFilter.Verdict = decide(filter.judge(entry), entry)
      var regions: [String]?
      if case .send(_, _, let metadata) = verdict { regions = metadata.replicateTo }
      guard case .skip(let facts) = skipsPathless && lacksPath(regions) ? giveUp(entry) : verdict else {
        (following.owed, following.owedRegions) = (firstUnread, regions)
        break
      }
      audit.passed(facts.position)
      noteSkipped(entry, facts)
      _ = state.skip(facts)
    }
    relay?.schedule()
    perform(state.acknowledged > before.cursor ? [.markDelete(state.acknowledged)] : [])
  }

  /// Whether a message's own region list excludes every path. It was then published before a link was removed.
  private func lacksPath(_ regions: [String]?) -> Bool {
    let plan: ReplicationPlan = topic.policies.plan
    guard following.isIndirect, let regions, !regions.isEmpty, let topology: RelayTopology = plan.relay,
      topology.path(from: link.region, to: link.remote, through: plan.remoteClusters.contains) != nil
    else { return false }
    return topology.path(
      from: link.region, to: link.remote, through: plan.remoteClusters.intersection(regions).contains) == nil
  }

  private var isStranded: Bool {
    following.owed != nil && following.owed == firstUnread && lacksPath(following.owedRegions)
  }

  /// A refill gives up such messages, once it is known what the region has.
  private var skipsPathless: Bool { refillID == following.orderID }

  private func giveUp(_ entry: LogEntry) -> EntryFilter.Verdict {
    state.noteGap(
      ReplicationGap(
        from: state.acknowledged, through: entry.position, recordedAtMs: WallClock.nowMs(), reason: .skipped))
    saveProperties()
    logger.warning("refill skipped an entry that has no permitted path", metadata: ["entry": "\(entry.position)"])
    return .skip(EntryFilter.place(of: entry))
  }

  /// Does what a new stream does when it finds that the region has lost entries.
  private func followLoss(to watermark: Watermark, of incarnation: UInt64) {
    guard mayFollow else { return }
    let epoch: Int64? = relay?.currentEpoch
    let position: Position? = watermark.position > .earliest ? watermark.position : nil
    following.isBusy = true
    findOwed(by: incarnation, hasEntries: position != nil).whenComplete { [weak self] result in
      guard let self else { return }
      following.isBusy = false
      guard mayFollow, relay?.currentEpoch == epoch, case .success(let owed) = result else {
        return relay?.schedule() ?? ()
      }
      let log: TopicLog = topic.log
      state.connected(to: incarnation)
      // The region had only restored entries, which lanes send again.
      if position == nil, refillID != nil || owed?.includes(.earliest) == true, let stored = state.lastStored,
        stored <= topic.restoredThrough ?? .earliest
      {
        state.forgetStored()
      }
      prepareResuming(at: position, owed: owed, of: incarnation)
      confirmations.note(.withheld, through: watermark.position)
      // A higher watermark of a rebuilt region is compared with the log before it moves the cursor.
      let known: Position? = position.map { min($0, state.lastStored ?? $0, state.acknowledged) }
      let inView: Position? = continuingInView(at: known, of: incarnation)
      state.follow(nil, incarnation: incarnation)
      // In a refill, lanes are sending the rest of the restored entries.
      let restored: Position = min(topic.restoredThrough ?? .earliest, refillID == nil ? .latest : known ?? .latest)
      perform(
        state.resume(
          watermark: known, firstAvailable: firstAvailable,
          trimmed: inView ?? max(log.trimmedThrough, restored), head: log.lastConfirmed,
          owed: owed ?? .backlog(.deleted), nowMs: WallClock.nowMs()))
      saveProperties()
      relay?.renewGrant()
    }
  }

  /// The bandwidth limit that delays the topic on some hop, unless a relay reports a fault.
  private func bandwidthLimit(on path: [String], _ table: RelayTable) -> String? {
    guard let first = path.first, let hop = topic.runningReplicators[first] as? Replicator, hop.link.status.isUp,
      table.problem(of: link.region, on: path) == nil
    else { return nil }
    let own: String? = hop.stream?.bandwidthLimit
    return own.map { "\($0) to \(first)" } ?? table.problem(of: link.region, on: path, among: \.limits)
  }

  /// Adds the path, and for a region without a direct link replaces what the sample says about the stream.
  func describePath(in sample: inout ReplicatorSample, now: NIODeadline) {
    guard let relay else { return }
    guard stream == nil else {
      if sample.reason.isEmpty, firstUnread != nil, let problem = relay.grantProblem(in: link.remote) {
        (sample.reason, sample.isBlocked) = ("failed to send the relay grant: \(problem)", true)
      }
      return
    }
    sample.via = relay.table.path(of: localOrigin, to: link.remote)
    guard following.isIndirect else { return }
    let plan: ReplicationPlan = topic.policies.plan
    if sample.via.isEmpty {
      sample.via = plan.relay?.path(from: link.region, to: link.remote, through: plan.remoteClusters.contains) ?? []
    }
    (sample.phase, sample.reason, sample.isBlocked) = (.streaming, "", false)
    if let watermark = following.contradicted {
      sample.reason = ReplicatorState.Reason.restored(watermark.position, "the local log has no such entry")
    } else if isStranded, let entry: Position = following.owed {
      sample.reason =
        "the region list of entry \(entry) excludes every relay to \(link.remote). To deliver it, run `meridian join "
        + "\(link.region) \(link.remote)` and repeat `replication enable`. To skip such entries, run `meridian replication "
        + "refill \(topic.name.namespace) --region \(link.remote)`"
    } else if sample.lag?.messages != 0, let limit = bandwidthLimit(on: sample.via + [link.remote], relay.table) {
      // The wait does not count toward the timeout.
      (sample.bandwidthLimit, following.lastProgress) = (limit, now)
    } else if now - following.lastProgress >= Self.confirmationTimeout,
      sample.lag?.seconds ?? 0 >= Double(Self.confirmationTimeout.nanoseconds) / 1e9
    {
      sample.reason =
        relay.table.problem(of: link.region, on: sample.via + [link.remote])
        ?? "\(link.remote) has not confirmed the messages that were relayed to it"
    }
    sample.isBlocked = !sample.reason.isEmpty
  }
}
