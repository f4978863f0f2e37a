import Access
import Bytes
import Catalog
import PulsarWire
import Statistics
import Subscriptions
import TopicLog
import Transactions

/// An intent, and where it is stored.
struct StoredIntent: Hashable, Sendable {
  var intent: TransactionRecord.Intent
  /// In this log.
  var position: Position
  /// The region that wrote it; nil if it was written to this very log.
  var origin: OriginKey?
  /// In that region's log.
  var originPosition: Position
  /// The failover epoch in which it was written.
  var epoch: Int
  var isAtomic: Bool
}

/// The part of a topic that connects transactions with its subscriptions. Used on the topic's loop.
package struct TransactionAcknowledgements: Sendable {
  /// Created on first use.
  final class State {
    fileprivate let writer: IntentWriter = IntentWriter()
    fileprivate let saver: IntentSaver = IntentSaver()
    fileprivate lazy var receiver: IntentReceiver = IntentReceiver(saver: saver)
    fileprivate var barriers: BarrierCheck = BarrierCheck()
    /// The other regions' part of a ``ReportBarrier``. It starts at the watermarks, which cover the intents of earlier loads.
    fileprivate var applied: OriginVector
    /// What was told about subscriptions whose cursors are open, but which the topic does not have yet.
    fileprivate var deferred: [Name: [(Topic) -> Void]] = [:]

    fileprivate init(applied: OriginVector) { self.applied = applied }
  }

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  private var state: State {
    if let state: State = topic.acknowledgementState { return state }
    let state: State = State(applied: watermarks)
    topic.acknowledgementState = state
    return state
  }

  private var local: OriginKey { OriginKey(region: topic.localCluster, incarnation: topic.incarnation) }
  private var watermarks: OriginVector {
    topic.watermarks.mapValues { Position(ledgerID: $0.ledgerID, entryID: $0.entryID) }
  }
  private var activeRegion: String? { topic.sharedPolicies.value.common.home?.region }

  // MARK: From clients

  /// Acknowledges messages with the commit. `completion` gets a ``TransactionError`` or a ``BrokerError``, or nil.
  package func acknowledge(
    _ ids: [Acknowledgement], isCumulative: Bool, by consumer: SubscriptionConsumer, of subscription: Subscription,
    in id: TransactionID, role: String, sharedNamespaces: Set<NamespaceName>? = nil,
    completion: @escaping ((any Error)?) -> Void
  ) {
    do {
      let begin: TransactionRecord.Begin = try topic.transactions.admit(intentOf: id, role: role)
      try topic.transactions.requireReach(of: id, within: sharedNamespaces)
      guard !ids.isEmpty else { return completion(nil) }
      let (claim, ticket): (AcknowledgementClaim, UInt64) = try subscription.requireTransactions().propose(
        ids, isCumulative: isCumulative, by: consumer, in: id)
      let request: IntentWriter.Request = IntentWriter.Request(
        id: id, role: role, isAtomic: begin.isAtomic, subscription: subscription, resetToken: subscription.resetToken,
        claim: claim, tickets: [ticket], completions: [completion])
      state.writer.write(request, to: topic)
    } catch ClaimRefusal.conflict(let reason) {
      completion(TransactionError(.conflict, reason))
    } catch ClaimRefusal.notAllowed(let reason) {
      completion(TransactionError(.notAllowed, reason))
    } catch {
      completion(error)
    }
  }

  // MARK: From the log

  /// An intent is durable, or was found when the topic was loaded. Each is told once, and before the topic serves.
  func stored(_ intent: StoredIntent, of id: TransactionID) {
    let name: Name = intent.intent.subscription
    guard !isOpening(name) else {
      return state.deferred[name, default: []].append { $0.transactionAcknowledgements.stored(intent, of: id) }
    }
    guard let body: IntentBody = body(of: intent, id) else { return }
    if intent.origin == nil {
      durable(name)?.requireTransactions().store(body, of: id)
    } else if let progress: SubscriptionReport.Progress = body.progress {
      state.receiver.store(progress, of: id, for: name, in: topic)
    }
  }

  /// A transaction with intents has ended. Committed ones that were not saved are told again after a load.
  /// - Parameter saved: called in a later turn, and only after a commit, when the intents are no longer needed.
  func ended(
    _ id: TransactionID, _ outcome: TransactionOutcome, intents: [StoredIntent], saved: @escaping () -> Void
  ) {
    let names: [Name] = Set(intents.map(\.intent.subscription)).sorted()
    if let name: Name = names.first(where: isOpening) {
      return state.deferred[name, default: []].append {
        $0.transactionAcknowledgements.ended(id, outcome, intents: intents, saved: saved)
      }
    }
    for intent in intents { end(intent, of: id, outcome) }
    for name in names { durable(name)?.transactions?.end(id) }
    let isForeign: Bool = intents.contains { $0.origin != nil }
    if isForeign { state.receiver.apply(in: topic, saved: outcome == .committed ? saved : nil) }
    if outcome == .committed { state.saver.save(names, of: topic, then: isForeign ? [] : [saved]) }
  }

  private func end(_ intent: StoredIntent, of id: TransactionID, _ outcome: TransactionOutcome) {
    guard outcome == .committed || intent.origin != nil else { return }
    if outcome == .void { missedIntents(at: intent.position, epoch: intent.epoch, of: intent.origin?.region) }
    guard let body: IntentBody = body(of: intent, id) else { return }
    let name: Name = intent.intent.subscription
    if intent.origin == nil, let subscription: Subscription = durable(name) {
      if intent.isAtomic {
        subscription.requireBarrier()
        subscription.cursor.editProperties {
          let last: Position = $0[.lastIntentLedger, .lastIntentEntry] ?? .earliest
          $0[.lastIntentLedger, .lastIntentEntry] = max(last, intent.position)
        }
      }
      subscription.requireTransactions().commit(body)
    } else if let origin: OriginKey = intent.origin, let progress: SubscriptionReport.Progress = body.progress {
      if outcome == .committed {
        state.applied[origin] = max(state.applied[origin] ?? .earliest, intent.originPosition)
      }
      state.receiver.end(id, outcome, progress, from: origin.region, for: name, in: topic)
    }
  }

  /// An intent of `epoch` was stored as void at `position`, or the entry there follows a gap in a stream.
  func missedIntents(at position: Position, epoch: Int, of writer: String? = nil) {
    let passed: Position? = topic.log.cursors.values.lazy.filter { $0.replication != nil }.map(\.markDelete).min()
    let missed: MissedIntents = MissedIntents(
      position: position, writtenIn: Int64(epoch), by: writer, active: activeRegion, epoch: topic.policies.failoverEpoch
    )
    missed.add(to: &topic.progressCursor.properties, backlog: passed.map(topic.log.position(after:)) ?? .earliest)
  }

  /// The topic has a durable subscription, which has no consumers yet.
  func opened(_ subscription: Subscription) {
    guard let state: State = topic.acknowledgementState else { return }
    state.receiver.inform(Name(subscription.name), in: topic)
    for call in state.deferred.removeValue(forKey: Name(subscription.name)) ?? [] { call(topic) }
  }

  private func durable(_ name: Name) -> Subscription? {
    topic.subscriptions[name.text].flatMap { $0.isDurable && !$0.isClosed ? $0 : nil }
  }

  private func isOpening(_ name: Name) -> Bool {
    topic.subscriptions[name.text] == nil && topic.log.cursors[name.text]?.isDurable == true
  }

  private func body(of intent: StoredIntent, _ id: TransactionID) -> IntentBody? {
    do { return try IntentBody(decoding: intent.intent.body) } catch {
      topic.logger.error(
        "failed to read the acknowledgements of a transaction; their messages will be delivered again",
        metadata: ["transaction": "\(id)", "position": "\(intent.position)", "reason": "\(error)"])
      return nil
    }
  }

  // MARK: Reports

  /// Must be read after the report's acknowledgements.
  /// - Parameter stream: that of the replicator to the receiver.
  func barrier(of subscription: Subscription, stream: ReplicatorProgress?) -> ReportBarrier? {
    guard subscription.cursor.properties[.hasIntents] != nil else { return nil }
    var intents: OriginVector = state.applied
    intents[local] = subscription.cursor.properties[.lastIntentLedger, .lastIntentEntry]
    let (passed, stored): (Position, Position) = (stream?.passed ?? .earliest, stream?.watermark ?? .earliest)
    let endsInGap: Bool =
      stream?.gaps.contains { $0.reason == .skipped && $0.through > stored && $0.from < passed } == true
    var barrier: ReportBarrier = ReportBarrier(intents: intents, local: local, replicated: passed, endsInGap: endsInGap)
    barrier.held = watermarks
    barrier.held[local] = topic.log.lastConfirmed
    return barrier
  }

  func hear(_ barrier: ReportBarrier, from region: String) {
    if activeRegion != nil, barrier.revealsGap(after: watermarks) {
      missedIntents(at: topic.log.position(after: topic.log.lastConfirmed), epoch: Int(topic.policies.failoverEpoch))
    }
    changeDoubts { $0.hear(barrier, from: region, active: activeRegion, watermarks: watermarks) }
    state.barriers.hear(barrier, from: region)
  }

  func changeDoubts(_ change: (inout DoubtedInputs) -> Void) {
    let known: DoubtedInputs = DoubtedInputs(properties: topic.progressCursor.properties)
    var doubts: DoubtedInputs = known
    change(&doubts)
    if doubts != known { doubts.write(into: &topic.progressCursor.properties) }
  }

  /// Whether the topic has every intent whose acknowledgements a report may include.
  func hasArrived(_ barrier: ReportBarrier, from region: String) -> Bool {
    state.barriers.hasArrived(
      barrier, from: region, active: activeRegion, local: topic.localCluster, watermarks: watermarks)
  }

  /// Applies what may be applied of a report whose barrier has arrived. Must run in a task on the loop.
  func apply(
    _ progress: SubscriptionReport.Progress, from region: String, to replica: SubscriptionReplica,
    of subscription: Subscription
  ) async throws -> SubscriptionReply {
    let (name, epoch): (Name, Int64) = (Name(subscription.name), topic.policies.failoverEpoch)
    guard let barrier: ReportBarrier = progress.barrier else {
      return try await replica.receive(progress, from: region, epoch: Int(epoch))
    }
    // The acknowledgements are passed on, also by a region that got history without the intents.
    subscription.requireBarrier()
    for origin in topic.watermarks.keys {
      if let last: Position = barrier.intents[origin] {
        state.applied[origin] = max(last, state.applied[origin] ?? last)
      }
    }
    let backlog: Position = topic.log.position(after: subscription.markDelete)
    let place: Position? = MissedIntents(properties: topic.progressCursor.properties).flatMap {
      $0.distrusts(region, backlog: backlog, active: activeRegion, epoch: epoch) ? $0.position : nil
    }
    // An undecided transaction may turn out to be void.
    let isFinal: Bool = state.receiver.isSettled(name)
    let doubted: DoubtedInputs = doubts(about: barrier, from: region)
    let reply: SubscriptionReply = try await replica.receive(
      state.receiver.filter(progress, from: region, for: name), from: region, epoch: Int(epoch),
      distrustingBefore: place, doubted: doubted)
    // The doubt must outlast the epoch. Relays bring a standby the intents soon, and may carry its only reports.
    if doubted.includesAll, case .provisional(_, _, .some) = reply,
      activeRegion == topic.localCluster || topic.policies.plan.relay == nil
    {
      changeDoubts { $0.add(progress, reportedBy: region) }
    }
    guard !isFinal, case .applied(let entries, let excluded) = reply else { return reply }
    return .provisional(backlogEntries: entries, excluded: excluded, problem: nil)
  }

  /// Adds each origin's messages up to the end of its last skipped gap.
  ///
  /// The ``MissedIntents`` are not enough: the notice of a gap can overtake
  /// messages whose intents are in it, or come before this region has heard that there is an active one.
  private func doubts(about barrier: ReportBarrier, from region: String) -> DoubtedInputs {
    guard activeRegion != nil else { return DoubtedInputs() }
    var doubts: DoubtedInputs = DoubtedInputs(properties: topic.progressCursor.properties)
    // A standby can have commits that a forced failover did not collect. Nothing here says which messages they consumed.
    if region != activeRegion, let lost: [String] = topic.sharedPolicies.value.common.home?.takeover?.regions {
      let others: [String] = lost.filter { $0 != topic.localCluster }
      doubts.includesAll = state.barriers.lacksIntents(of: others, in: barrier, watermarks: watermarks)
    }
    guard case let gaps = topic.inboundGaps, !gaps.isEmpty else { return doubts }
    let origins: Set<OriginKey> = Set(topic.watermarks.keys).union(barrier.intents.keys)
    // A gap does not say which incarnation its positions belong to.
    for origin in origins where !origins.contains(where: { $0.region == origin.region && $0 != origin }) {
      for gap in gaps[origin.region]?.records ?? [] where gap.reason == .skipped {
        doubts.add(origin, through: gap.through)
      }
    }
    return doubts
  }
}

extension Topic {
  package var transactionAcknowledgements: TransactionAcknowledgements { TransactionAcknowledgements(self) }
}
