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

  private weak var topic: Topic?
  private var gate: ReceiptGate
  private var batches: Deque<Batch> = []
  /// The record in the cursor, and the quorum of the last one that is durable.
  private var written: QuorumRecord?
  private var durable: ReplicationQuorum?
  private var failedReceipts: Int64 = 0
  private var isSaving: Bool = false
  private var isReading: Bool = false
  private var isEnded: Bool = false

  init(_ quorum: ReplicationQuorum, of topic: Topic) {
    self.topic = topic
    let saved = QuorumRecord(properties: topic.progressCursor.properties)
    (written, durable) = (saved, saved?.quorum)
    gate = ReceiptGate(
      quorum, regions: topic.policies.plan.remoteClusters, saved: saved, head: topic.writer.position,
      hasLocalEntries: topic.writer.counters.localMessages > 0, now: .now())
    gate.apply(QuorumFence(topic.lease.terms), now: .now())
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
    advance()
  }

  /// Takes the progress of the replicators, and sends the receipts that it allows.
  func advance() {
    guard let topic, !isEnded else { return }
    let now = NIODeadline.now()
    for replicator in topic.replicators.all {
      guard let progress = replicator.progress else { continue }
      gate.update(progress, head: topic.writer.position, now: now)
      // Only a stream tells what the region has promised.
      if gate.copies.fence?.permit != nil, progress.promised == nil, gate.holdingSince != nil { replicator.wake() }
    }
    release()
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
      gate.hold(.init(at: receipt.position, of: answers.sender, send.sequence, audience: audience), now: now)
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
        send(exchange(&released, with: 0))
        failFirst()
      }
    }
    send(released)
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

  private func failFirst() {
    let batch = take(1)
    var (first, highest) = (batch.receipts.first?.sequenceID ?? 0, batch.receipts.first?.highestSequenceID ?? 0)
    if case .receipt(let sequenceID, let last, _) = batch.outcome { (first, highest) = (sequenceID, last) }
    let text = "The message is stored in this region, but its replication was skipped: it cannot reach the quorum"
    let reply = RejectionReply(
      BrokerError(.notAllowed, text), first: first, highest: highest,
      to: ClientFamily(version: batch.producer.spec.clientVersion), resends: false)
    failedReceipts += 1
    guard reply.sequel == .closeBeforeError else {
      return batch.answers.release(
        .failed(sequenceID: reply.sequenceID, reply.code, text), answers: 1, to: batch.producer)
    }
    batch.answers.release(
      .closedAndFailed(sequenceID: reply.sequenceID, reply.code, text), answers: 1, to: batch.producer)
    batch.answers.abandon(batch.producer)
    topic?.producers.disconnect(batch.producer)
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
    return ReceiptGate.Entry(
      at: entry.position, of: ReceiptGate.Sender(metadata.producerName), .init(metadata.facts, highest: nil),
      audience: gate.copies.audience(of: metadata.replicateTo))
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
    gate.heldCount > 0 && gate.holdingSince.map { NIODeadline.now() - $0 < HeldAnswers.closingTimeout } == true
  }

  /// The topic is closing: held messages stay unanswered.
  func close() {
    guard let topic, !isEnded else { return }
    isEnded = true
    if !topic.lifecycle.isDeleted { write(to: topic) }
    while let batch = batches.popFirst() { batch.answers.abandon(batch.producer) }
  }

  /// An operator has removed the policy: every held receipt is sent.
  func remove() {
    guard let topic, !isEnded else { return }
    isEnded = true
    send(gate.heldCount)
    for producer in topic.producers.values { producer.held = nil }
  }

  // MARK: Status

  var stalledRegions: [String] { isEnded ? [] : gate.stalledRegions(now: .now()) }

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
