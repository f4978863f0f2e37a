import Access
import Catalog
import EventLoops
import LinkWire
import PulsarWire
import Statistics
import TopicLog
import Topics

/// Connects a replicator with its ``TransactionSender``, which it has only once the topic has had transactions.
extension Replicator: TransactionCarrier {
  var peerHasTransactions: Bool? {
    if let stream { return stream.carriesTransactions }
    if !following.isIndirect, let channel = link.lastChannel { return channel.capabilities.contains(.transactions) }
    return relay?.table.marks[link.remote]?.hasTransactions
  }

  var peerResumesTransactions: Bool? {
    if let stream { return stream.carriesResumeRecords }
    if !following.isIndirect, let channel = link.lastChannel {
      return channel.capabilities.contains(.resumedTransactions)
    }
    return relay?.table.marks[link.remote]?.resumesTransactions
  }

  /// The end of the region's history. What a relay on its only path lacks, the region cannot get either.
  var transactionHistory: Position {
    let own: Position = transactions?.sent.historyThrough ?? .earliest
    guard following.isIndirect, topic.transactions.isUsed else { return own }
    return max(own, history(of: plannedRelays))
  }

  private var plannedRelays: [String] {
    let plan: ReplicationPlan = topic.policies.plan
    return plan.relay?.path(from: link.region, to: link.remote, through: plan.remoteClusters.contains) ?? []
  }

  private var lastRelays: [String] {
    relay?.table.path(of: OriginKey(region: link.region, incarnation: link.incarnation), to: link.remote) ?? []
  }

  private func history(of regions: [String]) -> Position {
    guard !regions.isEmpty else { return .earliest }
    let replicators: [String: any TopicReplicator] = topic.runningReplicators
    return regions.compactMap { (replicators[$0] as? Replicator)?.transactions?.sent.historyThrough }.max() ?? .earliest
  }

  /// A region that is not known yet is owed everything.
  var transactionRule: TransactionRule {
    var rule: TransactionRule = sender.sent.rule(isCapable: peerHasTransactions != false)
    rule.historyThrough = transactionHistory
    rule.peerResumes = peerResumesTransactions != false
    return rule.following(topic.refillOrder, to: link.remote)
  }

  private var sender: TransactionSender {
    let sender: TransactionSender = transactions ?? TransactionSender(SentTransactions())
    transactions = sender
    return sender
  }

  /// Applies the ``TransactionRule`` to an entry that the ``EntryFilter`` lets pass.
  func applyTransactionRule(to verdict: EntryFilter.Verdict) -> EntryFilter.Verdict {
    guard case .send(let facts, let header, let metadata) = verdict, header.brokerEntryMetadata?.transaction != nil,
      var entry = TransactionRule.Entry(
        header, metadata, at: facts.position, isInView: facts.position <= topic.log.trimmedThrough)
    else { return verdict }
    let nowMs: Int64 = WallClock.nowMs()
    entry.isOld = facts.storedAtMs < nowMs - TransactionRule.oldAfterMs
    let treatment: TransactionRule.Treatment = sender.treat(
      entry, facts, after: state.lastRead, by: transactionRule, in: topic)
    // Only a refill asks for the active region's verdicts.
    if treatment == .sendPlain, entry.isAtomic, refillID == nil,
      topic.mayBeVoidElsewhere(epoch: header.brokerEntryMetadata?.publishEpoch ?? 0)
    {
      noteUnjudged(atMs: nowMs)
    }
    switch treatment {
    case .sendPlain: return verdict
    case .sendWithID:
      var facts: ReplicatorState.EntryFacts = facts
      facts.keepsTransaction = true
      return .send(facts, header, metadata)
    case .skip: return .skip(facts)
    case .wait, .waitForPeer: return .held(facts)
    }
  }

  /// Relays have delivered the entries after the cursor, which this replicator does not read.
  func noteRelayedTransactions() {
    guard topic.transactions.isUsed else { return }
    let (after, replicators): (Position, [String: any TopicReplicator]) = (state.acknowledged, topic.runningReplicators)
    // A relay that got history without IDs cannot leave the void part out, not even in a refill.
    let isInherited: Bool = (plannedRelays + lastRelays).contains { region in
      guard let sent = (replicators[region] as? Replicator)?.transactions?.sent else { return false }
      return sent.unjudgedAtMs != nil && after < sent.historyThrough
    }
    if isInherited { noteUnjudged(atMs: WallClock.nowMs()) }
  }

  /// The audit reports it from the cursor.
  private func noteUnjudged(atMs: Int64?) {
    let isChange: Bool = (transactions?.sent.unjudgedAtMs == nil) != (atMs == nil)
    sender.sent.unjudgedAtMs = atMs
    guard isChange else { return }
    saveProperties()
    flushProperties()
  }

  /// Whether the next entry is known to wait. If a wait has ended, the replicator reads on.
  func reviewTransactionHold() -> Bool {
    // An operator may skip the entry.
    guard let transactions, transactions.isHolding, state.skipOrder == nil else { return false }
    guard transactions.release(lastRead: state.lastRead, by: transactionRule, in: topic) else { return true }
    (following.owed, following.lastProgress) = (nil, .now())
    if stream == nil { relay?.schedule(in: .zero) }
    return false
  }

  var transactionObstacle: (reason: String, isFault: Bool)? { transactions?.obstacle(in: link.remote, now: .now()) }

  /// The region is about to get what the log already has. Call it before the state resumes.
  func noteHistory(isEmpty: Bool, incarnation: UInt64?) {
    guard topic.transactions.isUsed else { return }
    let isRebuilt: Bool = state.remote.incarnation != nil && state.remote.isNew(incarnation)
    // A region that has never stored an entry is only behind, and gets its backlog in the way that other topics send theirs.
    let startsAnew: Bool = isRebuilt || isEmpty && incarnation != nil && state.lastStored != nil
    if startsAnew { beginHistory() }
    if isRebuilt || isEmpty && incarnation != nil { noteUnjudged(atMs: nil) }
  }

  /// What was decided before a region began to support transactions goes on as it began.
  func notePeerCapability() {
    if transactions?.sent.wasCommittedOnly == true, peerHasTransactions == true { beginHistory() }
  }

  private func beginHistory() {
    guard let end = topic.transactionHistoryEnd else { return }
    sender.sent.beginHistory(through: end)
    following.owed = nil
    saveProperties()
    flushProperties()
  }

  /// Called every second.
  func noteEndedTransactions() {
    guard let transactions, transactions.sent.mayHaveParts, state.acknowledged >= topic.log.lastConfirmed,
      !topic.transactions.hasUndecided
    else { return }
    transactions.sent.noteAllEnded()
    saveProperties()
  }

  /// What the region vouches for, as far as this replicator can tell that it got the entries with their IDs.
  var vouchedRange: VouchedRange {
    var range: VouchedRange = VouchedRange()
    guard topic.transactions.isUsed else { return range }
    range.after = max(transactionHistory, history(of: lastRelays))
    range.gaps = state.remote.gaps.records
    // Gaps whose records were dropped may be anywhere before the oldest record.
    if state.remote.gaps.count > range.gaps.count {
      range.after = max(range.after, range.gaps.first?.from ?? .earliest)
    }
    range.through = min(confirmations.vouchedThrough, state.lastStored ?? .earliest)
    (range.epoch, range.isUnsupported) = (confirmations.vouch.epoch ?? 0, peerHasTransactions == false)
    return range
  }
}
