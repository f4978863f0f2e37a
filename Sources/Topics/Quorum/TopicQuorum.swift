import Catalog
import EventLoops
import PulsarWire
import Queues
import Statistics
import Telemetry
import TopicLog

/// Drives the ``ReceiptGate`` of a topic: keeps the held answers, reads what an earlier owner left, and saves the record.
///
/// Confined to the topic's loop. Only answers are held: a stored message no longer counts against its connection.
final class TopicQuorum: @unchecked Sendable {
  /// Consecutive entries of the gate.
  private struct Batch {
    let producer: TopicProducer
    let answers: HeldAnswers
    var receipts: ArraySlice<PublishReply.Receipt> = []
    /// Set instead of `receipts` for a message that did not go to the log.
    var outcome: PublishReply.Outcome?
  }

  private static let saveInterval: Duration = .seconds(1)
  private static let markerPauseMs: Int64 = 5000

  private weak var topic: Topic?
  private var gate: ReceiptGate
  private var audit: QuorumAudit = QuorumAudit()
  private var batches: Deque<Batch> = []
  /// The record in the cursor, and the quorum of the last one that is durable.
  private var written: QuorumRecord?
  private var durable: ReplicationQuorum?
  /// Who waits for the gate's records, by ticket.
  private var waiters: [Int64: (position: Position, completion: (Bool) -> Void)] = [:]
  private var lastTicket: Int64 = 0
  private var failedReceipts: Int64 = 0
  private var isSaving: Bool = false
  private var isReading: Bool = false
  private var isEnded: Bool = false
  /// The highest ``safeEnd`` that is known to be durable.
  var savedEnd: Position = .earliest

  init(_ quorum: ReplicationQuorum, of topic: Topic) {
    self.topic = topic
    let saved = QuorumRecord(properties: topic.progressCursor.properties)
    (written, durable) = (saved, saved?.quorum)
    gate = ReceiptGate(
      quorum, regions: topic.policies.plan.remoteClusters, saved: saved, head: topic.writer.position,
      hasLocalEntries: topic.writer.counters.localMessages > 0, now: .now())
    gate.apply(QuorumFence(topic.lease.terms), now: .now())
    gate.apply(Self.standing(of: topic))
    audit.setRegions(topic.policies.plan.remoteClusters)
  }

  /// Judges the held receipts by the namespace's present permit.
  func leaseChanged() {
    guard let topic else { return }
    let fence: QuorumFence? = QuorumFence(topic.lease.terms)
    guard fence != gate.copies.fence else { return }
    gate.apply(fence, now: .now())
    advance()
  }

  func apply(_ quorum: ReplicationQuorum) {
    guard let topic else { return }
    gate.apply(quorum, regions: topic.policies.plan.remoteClusters, head: topic.writer.position, now: .now())
    audit.setRegions(topic.policies.plan.remoteClusters)
    advance()
  }

  /// The topic's failover record has changed. It takes effect with the next ``advance()``.
  func homeChanged() { if let topic { gate.apply(Self.standing(of: topic)) } }

  private static func standing(of topic: Topic) -> RegionCopies.Standing {
    guard let home = topic.fence?.home else { return RegionCopies.Standing() }
    return RegionCopies.Standing(
      epoch: home.epoch, isActive: home.isActive(topic.localCluster), target: home.transition?.to)
  }

  /// Takes the progress of the replicators, and sends the receipts that it allows.
  func advance() {
    guard let topic, !isEnded else { return }
    let now = NIODeadline.now()
    for replicator in topic.replicators.all {
      guard let progress = replicator.progress else { continue }
      gate.update(progress, head: topic.writer.position, now: now)
      audit.update(progress)
      // Only a stream tells what the region has promised.
      if let permit = gate.copies.fence?.permit, progress.promised ?? .max > permit.term, gate.holdingSince != nil {
        replicator.wake()
      }
      if let position = gate.awaitedVouch, position > progress.vouched.through { replicator.wake() }
    }
    release()
    releaseRecords()
    inherit(from: topic)
    saveSoon(topic)
  }

  // MARK: Holding

  /// From now on the producer's answers pass through the gate.
  @discardableResult
  func watch(_ producer: TopicProducer) -> HeldAnswers {
    // A change of the lease does not reach a topic that is still being loaded.
    if producer.held == nil { leaseChanged() }
    let answers = producer.held ?? HeldAnswers(of: producer, in: self)
    producer.held = answers
    return answers
  }

  /// Holds the receipts of stored entries, one for each of `part`.
  func hold(
    _ receipts: [PublishReply.Receipt], for part: ArraySlice<PendingPublish>, in run: PublishRun,
    of producer: TopicProducer
  ) {
    let (answers, now) = (watch(producer), NIODeadline.now())
    guard !isEnded else { return answers.abandon(producer) }
    for (receipt, pending) in zip(receipts, part) {
      let send = run.sends[Int(pending.indexInRun)]
      let audience = send.hasReplicateTo ? gate.copies.audience(of: run.metadata(of: send).replicateTo) : nil
      if let audience { audit.restrict(receipt.position, to: audience) }
      let round: UInt32 = send.isTransactional ? gate.round : 0
      gate.hold(
        .init(at: receipt.position, of: answers.sender, send.sequence, audience: audience, round: round), now: now)
    }
    answers.add(receipts.count)
    batches.append(Batch(producer: producer, answers: answers, receipts: receipts[...]))
    release()
  }

  /// Holds the answer to a message that did not go to the log.
  func hold(
    _ outcome: PublishReply.Outcome, as kind: ReceiptGate.Entry.Kind, sequenceID: UInt64, of producer: TopicProducer
  ) {
    let answers = watch(producer)
    guard !isEnded else { return answers.abandon(producer) }
    gate.hold(.init(kind: kind, sender: answers.sender, sequence: Int64(bitPattern: sequenceID)), now: .now())
    answers.add(1)
    batches.append(Batch(producer: producer, answers: answers, outcome: outcome))
    release()
  }

  private func release() {
    var released = 0
    while let verdict = gate.next() {
      if verdict == .release {
        released += 1
      } else {
        guard passesAudit(released) else { return }
        send(exchange(&released, with: 0))
        failFirst(verdict)
      }
    }
    if passesAudit(released) { send(released) }
  }

  private func releaseRecords() {
    while let (ticket, isVouched) = gate.nextRecord() {
      if isVouched, let position: Position = waiters[ticket]?.position,
        let violation: String = audit.confirming(recordAt: position, under: gate.rule, excluded: excluded)
      {
        return fence(violation)
      }
      waiters.removeValue(forKey: ticket)?.completion(isVouched)
    }
  }

  private var excluded: [String] { gate.copies.fence?.permit?.excluded ?? [] }

  /// Checks the receipts among the next `count` answers. If it returns false, the quorum has ended.
  private func passesAudit(_ count: Int) -> Bool {
    guard count > 0 else { return true }
    let (rule, excluded): (ReplicationQuorum?, [String]) = (gate.rule, excluded)
    var (left, index): (Int, Int) = (count, 0)
    while left > 0 {
      let receipts: ArraySlice<PublishReply.Receipt> = batches[index].receipts.prefix(left)
      for receipt in receipts {
        guard let violation: String = audit.releasing(receipt.position, under: rule, excluded: excluded) else {
          continue
        }
        fence(violation)
        return false
      }
      (left, index) = (left - max(1, receipts.count), index + 1)
    }
    return true
  }

  /// The gate's state is wrong, so it is not saved.
  private func fence(_ violation: String) {
    isEnded = true
    topic?.log.fence(violating: .quorumReceipt, violation)
    abandonAll()
  }

  /// Removes up to `count` answers of the first batch.
  private func take(_ count: Int) -> Batch {
    guard batches[0].receipts.count > count else { return batches.removeFirst() }
    var part = batches[0]
    part.receipts = part.receipts.prefix(count)
    batches[0].receipts = batches[0].receipts.dropFirst(count)
    return part
  }

  private func send(_ count: Int) {
    var left = count
    while left > 0 {
      let batch = take(left)
      let answers = max(1, batch.receipts.count)
      batch.answers.release(batch.outcome ?? .receipts(Array(batch.receipts)), answers: answers, to: batch.producer)
      left -= answers
    }
  }

  private func failFirst(_ verdict: ReceiptGate.Verdict) {
    let batch = take(1)
    if let receipt = batch.receipts.first { audit.failing(receipt.position) }
    var (first, highest) = (batch.receipts.first?.sequenceID ?? 0, batch.receipts.first?.highestSequenceID ?? 0)
    if case .receipt(let sequenceID, let last, _) = batch.outcome { (first, highest) = (sequenceID, last) }
    let text: String =
      verdict == .unvouched
      ? "The replication quorum cannot confirm this message of a transaction: abort the transaction and try again"
      : "The message is stored in this region, but its replication was skipped: it cannot reach the quorum"
    let reply = RejectionReply(
      BrokerError(.notAllowed, text), first: first, highest: highest,
      to: ClientFamily(version: batch.producer.spec.clientVersion), resends: false)
    failedReceipts += 1
    guard reply.sequel == .closeWithoutError else {
      return batch.answers.release(
        .failed(sequenceID: reply.sequenceID, reply.code, text), answers: 1, to: batch.producer)
    }
    batch.answers.release(.closedForRejection, answers: 1, to: batch.producer)
    batch.answers.abandon(batch.producer)
    topic?.producers.disconnect(batch.producer)
  }

  // MARK: Transactions

  /// Whether every receipt waits for other regions, here and under the next owner.
  var isSynchronous: Bool {
    !isEnded && gate.round != 0
      && (gate.copies.fence != nil || gate.activation.established?.maxLagMs == 0 && durable?.maxLagMs == 0)
  }

  /// Waits until a synchronous quorum has vouched for the stored record of a transaction.
  ///
  /// `completion` may be called at once. It gets false if the quorum cannot be reached, is weakened or is not synchronous,
  /// if the failover epoch changes, or if the topic closes.
  func awaitVouched(_ position: Position, completion: @escaping (Bool) -> Void) {
    guard !isEnded else { return completion(false) }
    // A change of the lease does not reach a topic that is still being loaded.
    if waiters.isEmpty { leaseChanged() }
    lastTicket += 1
    waiters[lastTicket] = (position, completion)
    gate.hold(recordAt: position, ticket: lastTicket, now: .now())
    // Later ones wait behind the first.
    if waiters.count == 1 { advance() }
  }

  /// Whether a marker must be stored again to reach the quorum. The pause bounds the copies if each of them is missed.
  func hasMissed(_ marker: OpenPart.Place, nowMs: Int64) -> Bool {
    !isEnded && abs(nowMs - marker.storedAtMs) >= Self.markerPauseMs && gate.hasMissed(recordAt: marker.position)
  }

  private func failWaiters() {
    for (_, waiter) in exchange(&waiters, with: [:]).sorted(by: { $0.key < $1.key }) { waiter.completion(false) }
  }

  // MARK: Subscriptions

  /// The regions that a receipt needs, including this one; nil unless the rule is synchronous.
  var synchronousRegions: Int? { gate.round == 0 ? nil : gate.rule?.regions }

  // MARK: Readers

  /// Whether entries of an earlier owner, which may have sent their receipts, are still to be judged.
  var isInheriting: Bool { gate.round != 0 && gate.isInheriting }

  /// The last entry before the first that waits; nil unless the quorum is synchronous.
  var safeEnd: Position? {
    guard gate.round != 0, let topic else { return nil }
    guard let first = gate.firstWaiting else { return topic.writer.position }
    return topic.log.position(before: first) ?? topic.log.trimmedThrough
  }

  // MARK: Late messages

  var unsettled: ReceiptGate.Unsettled? { isEnded || durable?.maxLagMs != 0 ? nil : gate.unsettled }

  func mayHaveLostElection(to region: String, promised: Int64?) -> Bool {
    gate.copies.fence?.role(of: region, promised: promised) == .uncounted
  }

  /// The held messages stay unanswered.
  func forgetUnsettled(through head: Position) {
    gate.forgetUnsettled(through: head)
    while let batch = batches.popFirst() {
      for receipt in batch.receipts { audit.failing(receipt.position) }
      batch.answers.abandon(batch.producer)
    }
    if let topic { write(to: topic) }
  }

  // MARK: Producers

  /// Why the topic takes no messages from clients; nil if it does.
  var refusal: String? {
    if gate.hasTooFewRegions { return gate.activation.wanted.refusal(destinations: gate.copies.count) }
    guard gate.heldCount > 0, let limit = topic?.services.configuration.initial.maxHeldReceiptsPerTopic,
      gate.heldCount >= limit
    else {
      return nil
    }
    return "the replication quorum holds \(gate.heldCount) receipts (maxHeldReceiptsPerTopic is \(limit))"
  }

  /// Throws unless a client's producer may attach.
  func admit(_ name: String, to topic: Topic) throws(BrokerError) {
    leaseChanged()
    if let refusal {
      throw BrokerError(.quotaExceededHold, "Cannot create producer on topic \(topic.name): \(refusal)")
    }
    // The last sequence ID in PRODUCER_SUCCESS confirms messages as a receipt does. Reporting a lower one would make
    // the client reuse IDs, and its new messages would be dropped as duplicates.
    guard topic.policies.isDeduplicationEnabled, topic.writer.lastSequenceID(of: name) >= 0,
      gate.holdsMessages(of: ReceiptGate.Sender(name))
    else { return }
    // Clients retry this error. For ServiceNotReady, some also close the connection that their other topics share.
    throw BrokerError(
      .persistence, "Earlier messages on topic \(topic.name) are waiting for the replication quorum: try again")
  }

  // MARK: Earlier and later owners

  private func inherit(from topic: Topic) {
    guard !isReading, let after = gate.nextInheritance else { return }
    isReading = true
    topic.log.read(from: topic.log.position(after: after), maxEntries: ReceiptGate.inheritanceBatch, maxBytes: 4 << 20)
    {
      [self] result in
      isReading = false
      switch result {
      case .success(let entries):
        gate.inherit(entries.compactMap { localEntry($0) }, through: entries.last?.position)
        advance()
      case .failure(let error):
        // The replicators report every second, which repeats the read.
        topic.logger.warning("failed to read entries for the replication quorum", metadata: ["reason": "\(error)"])
      }
    }
  }

  private func localEntry(_ entry: LogEntry) -> ReceiptGate.Entry? {
    guard let header = try? EntryHeader.parse(entry.payload), let metadata = try? MessageMetadataView(header.metadata)
    else { return ReceiptGate.Entry(position: entry.position, sender: ReceiptGate.Sender("")) }
    guard header.brokerEntryMetadata?.origin == nil, !metadata.isReplicated, metadata.markerType == nil else {
      return nil
    }
    var round: UInt32 = 0
    if let broker = header.brokerEntryMetadata, broker.transaction != nil, broker.isAtomic, gate.round != 0 {
      round = broker.publishEpoch < gate.copies.standing.epoch ? ReceiptGate.endedRound : gate.round
    }
    return ReceiptGate.Entry(
      at: entry.position, of: ReceiptGate.Sender(metadata.producerName), .init(metadata.facts, highest: nil),
      audience: gate.copies.audience(of: metadata.replicateTo), round: round)
  }

  private func saveSoon(_ topic: Topic) {
    guard !isSaving, gate.record != written || durable != gate.activation.established else { return }
    isSaving = true
    let isUrgent = written?.quorum != gate.activation.established
    Task(on: topic.eventLoop) { [self] in
      if !isUrgent { await pauseUnlessCancelled(for: Self.saveInterval) }
      await topic.logger.attempt("save the replication quorum") { try await save(topic) }
      await topic.eventLoop.perform {
        self.isSaving = false
        self.gate.compact()
        self.advance()
      }
    }
  }

  /// Writes the record. If the quorum in force has changed, that is durable when it returns.
  func save(_ topic: Topic) async throws {
    let changed = await topic.eventLoop.perform { [self] () -> ReplicationQuorum? in
      guard !isEnded else { return nil }
      write(to: topic)
      return written?.quorum == durable ? nil : written?.quorum
    }
    guard let changed else { return }
    try await topic.progressCursor.flush()
    await topic.eventLoop.perform { self.durable = changed }
  }

  private func write(to topic: Topic) {
    guard gate.record != written else { return }
    written = gate.record
    QuorumRecord.write(written, into: &topic.progressCursor.properties)
  }

  // MARK: Ending

  /// Whether receipts are held that a working link would release in a moment.
  var expectsRelease: Bool {
    gate.heldCount + waiters.count > 0
      && gate.holdingSince.map { NIODeadline.now() - $0 < HeldAnswers.closingTimeout } == true
  }

  /// The topic is closing: held messages stay unanswered.
  func close() {
    guard let topic, !isEnded else { return }
    isEnded = true
    if !topic.lifecycle.isDeleted { write(to: topic) }
    abandonAll()
  }

  private func abandonAll() {
    while let batch = batches.popFirst() { batch.answers.abandon(batch.producer) }
    failWaiters()
  }

  /// An operator has removed the policy: every held receipt is sent, except those of transactions.
  func remove() {
    guard let topic, !isEnded else { return }
    isEnded = true
    var released: Int = 0
    for verdict in gate.dissolve(hasTransactions: topic.transactions.isUsed) {
      guard verdict != .release else {
        released += 1
        continue
      }
      send(exchange(&released, with: 0))
      failFirst(verdict)
    }
    send(released)
    for producer in topic.producers.values { producer.held = nil }
    failWaiters()
  }

  // MARK: Status

  var stalledRegions: [String] { isEnded ? [] : gate.stalledRegions(now: .now()) }

  var slowRegions: [String] { isEnded ? [] : gate.stalledRegions(now: .now(), for: .milliseconds(500)) }

  /// Whether the next owner would hold the same receipts, or the topic takes no messages at all.
  var survivesReload: Bool { isInForce || gate.hasTooFewRegions }

  private var isInForce: Bool {
    let wanted: ReplicationQuorum = gate.activation.wanted
    return gate.activation.established == wanted && durable?.weakened(to: wanted) == wanted
  }

  var stats: ReplicationQuorumStats {
    let wanted = gate.activation.wanted
    var stats = ReplicationQuorumStats(regions: wanted.regions, maxLagMs: wanted.maxLagMs)
    stats.isInForce = isInForce
    stats.failedReceipts = failedReceipts
    // The clients have been sent away. What the gate keeps matters only if they return with the same messages.
    guard !gate.isSuspended else { return stats }
    stats.heldReceipts = gate.heldCount
    stats.heldSeconds = gate.holdingSince.map { Double((NIODeadline.now() - $0).nanoseconds / 1_000_000) / 1000 } ?? 0
    stats.refusesProducers = refusal != nil
    stats.waitingFor = gate.awaitedRegions
    var reasons = refusal.map { [$0] } ?? []
    if !stats.isInForce { reasons.append("catching up on the replication backlog") }
    for region in stats.waitingFor {
      let cause = topic?.replicators.running[region]?.progress?.reason ?? ""
      reasons.append("waiting for \(region)" + (cause.isEmpty ? "" : " (\(cause))"))
    }
    stats.reason = reasons.isEmpty ? nil : reasons.joined(separator: "; ")
    return stats
  }
}
