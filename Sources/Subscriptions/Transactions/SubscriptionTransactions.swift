import EventLoops
import PulsarWire
import TopicLog

/// Keeps a subscription's pending messages from its consumers, and carries out commits and aborts. Confined to the topic's loop.
package final class SubscriptionTransactions {
  package private(set) var pending: PendingAcknowledgements = PendingAcknowledgements()
  /// Whether another region's transactions may acknowledge messages that the cursor still has.
  package var awaitsOtherRegions: Bool = false {
    didSet { if oldValue, !awaitsOtherRegions { resume() } }
  }

  private unowned let subscription: Subscription
  private var cursor: TopicCursor { subscription.cursor }
  /// Pending entries that the shared dispatcher has forgotten. An abort gives them back.
  private var parked: [Position: ReplayQueue.Item] = [:]
  private var isStalled: Bool = false

  init(_ subscription: Subscription) { self.subscription = subscription }

  var holdsDispatch: Bool { awaitsOtherRegions || isStalled }

  /// Whether pending entries must not be skipped: after an abort, the next acknowledgement would cover them unseen.
  private var needsOrder: Bool {
    pending.cumulativeOwner != nil || subscription.activeCompacted != nil && !pending.isEmpty
  }

  // MARK: Acknowledging

  /// Holds the messages for a transaction. ``confirm(_:of:)`` or ``withdraw(_:of:)`` must follow.
  package func propose(
    _ ids: [Acknowledgement], isCumulative: Bool, by consumer: SubscriptionConsumer, in id: TransactionID
  ) throws(ClaimRefusal) -> (claim: AcknowledgementClaim, ticket: UInt64) {
    try requireAllowed(isCumulative: isCumulative, by: consumer)
    let claim: AcknowledgementClaim = try AcknowledgementClaim(ids, isCumulative: isCumulative, cursor: cursor)
    // A transaction may repeat an acknowledgement, unless it may have processed a second delivery as well.
    for position in ids.lazy.map(\.position)
    where position < subscription.repeatedBefore && pending.covers(position, claim.batches[position]) {
      throw .conflict("Message \(position) is pending in a transaction already, and may have been delivered twice.")
    }
    let ticket: UInt64 = try pending.propose(claim, of: id)
    let (now, nowMs): (NIODeadline, Int64) = (.now(), subscription.wallClockMs())
    consumer.counters.acknowledged.record(messages: ids.count, bytes: 0, now: now)
    subscription.counters.acknowledged.record(messages: ids.count, bytes: 0, now: now)
    (consumer.counters.lastAckedMs, subscription.counters.lastAckedMs) = (nowMs, nowMs)
    if subscription.usesShared { relieveConsumers(of: claim, by: consumer) }
    return (claim, ticket)
  }

  private func requireAllowed(isCumulative: Bool, by consumer: SubscriptionConsumer) throws(ClaimRefusal) {
    let name: String = subscription.name
    guard subscription.isDurable else {
      throw .notAllowed("Subscription \(name) is not durable, so a transaction cannot acknowledge its messages.")
    }
    guard subscription.state == .open, subscription.roster[consumer.key] === consumer else {
      throw .conflict("The consumer was disconnected from subscription \(name), which delivers its messages again.")
    }
    guard !isCumulative || !subscription.usesShared else {
      throw .notAllowed("Subscription \(name) is shared: its messages cannot be acknowledged cumulatively.")
    }
    guard !consumer.options.wantsCompacted || CompactedStart.position(of: cursor) == nil else {
      throw .notAllowed(
        "Subscription \(name) is reading messages that remain only in the compacted view. "
          + "Acknowledge them without a transaction.")
    }
    guard !awaitsOtherRegions else {
      throw .conflict("Subscription \(name) is waiting for the outcome of another region's transactions.")
    }
  }

  /// Pending messages do not count as unacknowledged, or a large transaction could never receive its last ones.
  private func relieveConsumers(of claim: AcknowledgementClaim, by consumer: SubscriptionConsumer) {
    let wasWaiting: Bool =
      subscription.shared.isBlockedOnUnacked || !subscription.shared.replay.isEmpty
      || subscription.shared.member(consumer.key)?.isBlocked == true
    claim.forEachIndividual { position, part in
      let remaining: BatchPart? = part.map {
        cursor.remainingBatchBits(position).map { BatchPart($0) } ?? BatchPart(ackSet: [], size: $0.size)
      }
      if let free: BatchPart = remaining.map({ pending.free(position, of: $0) }), !free.isEmpty {
        _ = subscription.shared.partlyAcknowledged(position, remaining: free.words.setBits)
      } else if let record: SharedDispatcher.Pending = subscription.shared.pending[position] {
        subscription.shared.acknowledged(position)
        parked[position] = ReplayQueue.Item(
          position: position, redeliveryCount: record.redeliveryCount &+ 1, keyHash: record.keyHash)
      }
    }
    if wasWaiting { resume() }
  }

  package func confirm(_ tickets: [UInt64], of id: TransactionID) {
    for ticket in tickets { pending.confirm(ticket, of: id) }
  }

  package func withdraw(_ tickets: [UInt64], of id: TransactionID) { release(pending.withdraw(tickets, of: id)) }

  /// An intent of this region is in the log.
  package func store(_ body: IntentBody, of id: TransactionID) {
    if body.resetToken == subscription.resetToken { pending.store(body.claim, of: id) }
  }

  // MARK: Outcomes

  /// Applies an intent of this region. Safe to repeat. ``end(_:)`` must follow.
  package func commit(_ body: IntentBody) {
    guard body.resetToken == subscription.resetToken, !subscription.isClosed else { return }
    let (claim, before): (AcknowledgementClaim, Position) = (body.claim, cursor.markDelete)
    if let end: Position = claim.cumulativeEnd {
      cursor.acknowledgeCumulative(end)
      if subscription.usesShared { subscription.shared.acknowledgedThrough(cursor.markDelete) }
    }
    for range in claim.individualRanges { _ = subscription.acknowledgeRemotely(range, remaining: nil) }
    for (position, part) in claim.batches.sorted(by: { $0.key < $1.key }) {
      _ = subscription.acknowledgeRemotely(position...position, remaining: part.complement.words)
    }
    if let reporter: SubscriptionReporter = subscription.replica?.reporter {
      claim.forEachIndividual { position, _ in if position > cursor.markDelete { reporter.changed(blockOf: position) } }
    }
    subscription.replica?.acknowledged(markDeleteBefore: before, isCumulative: claim.cumulativeEnd != nil)
    if cursor.markDelete != before {
      subscription.counters.lastMarkDeleteAdvancedMs = subscription.wallClockMs()
      if subscription.activeConsumer?.options.wantsCompacted == false { subscription.leaveView(readsLog: true) }
    }
    subscription.settleCompacted()
    subscription.resumeAfterRemoteAcknowledgements()
  }

  /// Delivers again what the transaction has acknowledged individually, unless it is acknowledged outside it.
  package func end(_ id: TransactionID) {
    let wasCumulative: Bool = pending.cumulativeOwner == id
    let held: [PendingAcknowledgements.Released] = pending.end(id)
    // After a cumulative acknowledgement the client asks for its messages, and would get them twice.
    release(wasCumulative && !subscription.usesShared ? [] : held)
  }

  private func release(_ released: [PendingAcknowledgements.Released]) {
    var needsRound: Bool = isStalled
    for (position, part) in released {
      guard !cursor.isAcknowledged(position) else {
        parked[position] = nil
        continue
      }
      // The rest of a batch is not delivered again after the commit of a part.
      if let part, let remaining = cursor.remainingBatchBits(position), part.intersection(remaining).isEmpty {
        continue
      }
      needsRound = true
      if !subscription.usesShared {
        if position < subscription.readAhead.frontier { subscription.rewind() }
      } else if let item: ReplayQueue.Item = parked.removeValue(forKey: position) {
        subscription.shared.deliverAgain(item)
      } else if let holder: ConsumerKey = subscription.shared.pending[position]?.consumer {
        _ = subscription.shared.redeliver([position], from: holder)
      }
    }
    isStalled = isStalled && needsOrder
    if needsRound { resume() }
  }

  private func resume() { if !subscription.consumers.isEmpty { subscription.scheduleRound() } }

  // MARK: From the subscription

  /// The messages of a pending entry that may be delivered; nil if there is none.
  func deliverable(_ index: Int, of entries: LogEntries, messages: Int) -> [Int64]? {
    let position: Position = entries.label(at: index).position
    let remaining: BatchPart =
      cursor.remainingBatchBits(position).map { BatchPart($0, size: messages) } ?? BatchPart(ackSet: [], size: messages)
    let free: BatchPart = pending.free(position, of: remaining)
    guard free.isEmpty else { return free.words }
    if subscription.usesShared {
      let keyHash: UInt16 = EntryFacts(index, of: entries, needsKey: subscription.type == .keyShared).keyHash
      parked[position] =
        subscription.shared.replay.item(at: position)
        ?? ReplayQueue.Item(position: position, redeliveryCount: 0, keyHash: keyHash)
    }
    return nil
  }

  /// Every unacknowledged entry is about to be read again.
  func rewound() { (parked, isStalled) = ([:], needsOrder) }

  /// The cursor was reset. Undecided transactions count as if they had ended before that.
  func forget() {
    pending.removeAll()
    rewound()
  }
}

extension Subscription {
  /// Created on first use.
  package func requireTransactions() -> SubscriptionTransactions {
    let part: SubscriptionTransactions = transactions ?? SubscriptionTransactions(self)
    transactions = part
    return part
  }

  package var pendingAcknowledgements: PendingAcknowledgements? { transactions?.pending }

  /// Changes when the subscription is reset or created again. An intent applies only under the value that it was written with.
  package var resetToken: Int64 { cursor.properties[.resetToken] ?? 0 }

  static func newResetToken(in log: TopicLog) -> Int64? {
    log.visibility == nil ? nil : Chance.number(in: 1...(1 << 53) - 1)
  }

  /// Must be called in the turn that resets the cursor, so that both are saved together.
  func forgetIntents() {
    if let token: Int64 = Self.newResetToken(in: log) { cursor.properties[.resetToken] = token }
    transactions?.forget()
  }
}
