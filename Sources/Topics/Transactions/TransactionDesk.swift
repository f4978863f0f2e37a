import Catalog
import EventLoops
import PulsarWire
import TopicLog
import Transactions

/// Keeps a topic's ``TransactionBuffer`` and ``TransactionGate`` in step with its log, and tells readers, subscriptions and
/// coordinators what follows from them. A topic has one from its first transaction on. Confined to the topic's loop.
final class TransactionDesk: EntryVisibility, @unchecked Sendable {
  /// How long an outcome is kept after its messages were trimmed. Somebody may have just read them.
  private static let trimDelayMs: Int64 = 60_000

  private(set) var buffer: TransactionBuffer
  var gate: TransactionGate = TransactionGate()
  var refills: HoleRefills = HoleRefills()
  let orders: OrderQueue = OrderQueue()
  let sealer: AbortSealer = AbortSealer()
  private let reporter: PartReporter = PartReporter()
  private(set) var counters: TopicTransactionStats = TopicTransactionStats()
  private var audit: DeliveryAudit = DeliveryAudit()
  private var effects: [TransactionBuffer.Effect]
  private var (pushes, returns): (UInt64, UInt64) = (0, 0)
  /// The topic's epoch, and how many entries had been pushed when it began.
  private var entered: (epoch: Int, pushes: UInt64, isReported: Bool)?
  /// The last trimmed ledger at some time, and the last one that the buffer was told.
  private var trimmed: (ledger: Int64, atMs: Int64, told: Int64) = (-1, 0, -1)

  /// - Parameter effects: those of the replay that may not have reached a saved cursor.
  init(_ buffer: TransactionBuffer = TransactionBuffer(), effects: [TransactionBuffer.Effect] = []) {
    (self.buffer, self.effects) = (buffer, effects)
  }

  var firstUndecided: Position? { buffer.firstUndecided }

  func hides(_ entry: UnsafeRawBufferPointer) -> Bool {
    guard let stamp: TransactionStamp = TransactionStamp(entry) else { return false }
    return stamp.isRecord || stamp.isVoid || buffer.aborted.contains(stamp.id)
  }

  func wasAborted(_ id: TransactionID) -> Bool { buffer.recent[id] == .aborted }

  func violation(delivering entry: UnsafeRawBufferPointer, at position: Position, readsCompacted: Bool) -> String? {
    TransactionStamp(entry).flatMap {
      audit.delivering($0, at: position, readsCompacted: readsCompacted, open: buffer.open)
    }
  }

  // MARK: Lifecycle

  /// Tells what the load has found.
  func start(_ topic: Topic) {
    audit.loadedThrough = topic.log.lastConfirmed
    let acknowledgements: TransactionAcknowledgements = topic.transactionAcknowledgements
    for (id, part) in buffer.unsaved.sorted(by: { $0.value.first.position < $1.value.first.position }) {
      tell(id, .committed, part.intents, topic)
    }
    for (id, part) in buffer.open.sorted(by: { $0.value.first.position < $1.value.first.position }) {
      for intent in part.intents { acknowledgements.stored(intent, of: id) }
    }
    settle(topic)
  }

  func stop() { reporter.stop() }

  /// The topic may be in another failover epoch.
  func enter(_ epoch: Int, _ topic: Topic) {
    guard epoch != entered?.epoch else { return }
    entered = (epoch, pushes, false)
    // Messages wait there for a resume record.
    if buffer.open.values.contains(where: { $0.isAtomic && $0.epoch < epoch }) { _ = topic.producers.makeThrottle() }
    reportIfEntered(topic)
  }

  /// Whether every entry that was accepted in an earlier epoch has come back.
  var hasEntered: Bool { returns >= entered?.pushes ?? 0 }

  private func reportIfEntered(_ topic: Topic) {
    guard entered?.isReported == false, hasEntered else { return }
    entered?.isReported = true
    for id in buffer.open.keys { reporter.report(id, of: topic) }
  }

  func requestResume(of id: TransactionID, _ topic: Topic) { reporter.requestResume(of: id, topic) }

  // MARK: Entries

  /// Must precede the entry's append.
  func push(_ entry: TransactionEntry, to topic: Topic) {
    if pushes == 0 {
      topic.log.requireTransactionMark()
      topic.log.visibility = self
    }
    if topic.lifecycle.isTerminated { topic.log.resumeAfterTermination() }
    pushes += 1
    gate.pushed(entry)
  }

  /// Must be called in the turn in which the log confirms the entry, before anything can read it. ``settle(_:)`` follows.
  func stored(_ entry: TransactionEntry, at position: Position) {
    returned(entry)
    let known: Int = effects.count
    buffer.store(entry, at: position, effects: &effects)
    if case .record(.resume) = entry.content, entry.origin == nil, buffer.open[entry.id] != nil {
      gate.resume(entry.id, in: entry.epoch)
    }
    audit.note(effects[known...])
  }

  /// The entry is stored, or the log has failed to store it.
  func returned(_ entry: TransactionEntry) {
    returns += 1
    gate.returned(entry)
  }

  /// See ``TransactionBuffer/store(_:of:in:)``.
  func stored(_ sequence: ProducerDeduplication.Sequence, of producer: String, in id: TransactionID?) -> Bool {
    refills.stored(sequence, of: producer)
    return buffer.store(sequence, of: producer, in: id)
  }

  func resolve(_ id: TransactionID, _ outcome: TransactionOutcome, _ topic: Topic) {
    let known: Int = effects.count
    buffer.resolve(id, outcome, effects: &effects)
    audit.note(effects[known...])
    guard !effects.isEmpty else { return }
    // No entry says so, and the coordinator does not keep the outcome for ever.
    topic.snapshots.markChanged()
    settle(topic)
  }

  /// Hides transactions, even if they are committed here.
  func overrule(_ ids: [TransactionID], _ topic: Topic) {
    for id in ids {
      if buffer.open[id] != nil { resolve(id, .void, topic) }
      buffer.correct(id, to: .void, throughLedger: topic.log.lastConfirmed.ledgerID)
    }
    topic.snapshots.markChanged()
    topic.log.visibleMessagesWereHidden()
  }

  /// Passes on what has happened in the buffer.
  func settle(_ topic: Topic) {
    guard topic.state != .closed else { return effects.removeAll() }
    for effect in exchange(&effects, with: []) {
      switch effect {
      case .changed(let id): reporter.report(id, of: topic)
      case .intent(let intent, let id): topic.transactionAcknowledgements.stored(intent, of: id)
      case .missedIntent(let position, let epoch):
        topic.transactionAcknowledgements.missedIntents(at: position, epoch: epoch)
      case .ended(let id, let outcome, let part):
        switch outcome {
        case .committed: counters.commits += 1
        case .aborted: counters.aborts += 1
        case .void: counters.voids += 1
        }
        // The backup must not save the intents and the commit marker of a transaction that did not take effect.
        if outcome != .committed, outcome == .void || part.marker?.record.outcome == .committed,
          !part.intents.isEmpty, part.firstMessage == nil, topic.log.hasBackupMark
        {
          buffer.correct(id, to: outcome, throughLedger: topic.log.lastConfirmed.ledgerID)
        }
        gate.forget(id)
        tell(id, outcome, part.intents, topic)
        // The listeners wake dispatchers and replicators.
        topic.log.visibilityChanged()
        reporter.ended(id, in: topic)
      }
    }
    reportIfEntered(topic)
    reporter.keepReporting(topic)
  }

  private func tell(_ id: TransactionID, _ outcome: TransactionOutcome, _ intents: [StoredIntent], _ topic: Topic) {
    guard !intents.isEmpty else { return }
    topic.transactionAcknowledgements.ended(id, outcome, intents: intents) { [weak self, weak topic] in
      self?.buffer.intentsSaved(id)
      topic?.snapshots.markChanged()
    }
  }

  // MARK: Forgetting

  /// Forgets the aborted transactions whose messages are gone, and has the others sealed.
  func trim(_ topic: Topic, nowMs: Int64) {
    defer { sealer.runIfDue(self, topic, nowMs: nowMs) }
    guard buffer.aborted.count > 0, abs(nowMs - trimmed.atMs) >= Self.trimDelayMs else { return }
    if trimmed.ledger > trimmed.told {
      buffer.trim(throughLedger: trimmed.ledger)
      sealer.trim(throughLedger: trimmed.ledger)
    }
    trimmed = (topic.log.deletedThrough?.ledgerID ?? trimmed.ledger, nowMs, trimmed.ledger)
  }

  func apply(_ change: AbortedTransactions.Change) { buffer.apply(change) }

  /// Returns the producers that deduplication must forget.
  func pruneHoles(by deduplication: ProducerDeduplication) -> [String] {
    buffer.pruneHoles(isKnown: { deduplication.mark(of: $0) != nil }, isBusy: deduplication.isStoring)
  }
}
