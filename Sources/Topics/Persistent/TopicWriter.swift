import Access
import Bytes
import Catalog
import EventLoops
import PulsarWire
import Statistics
import Telemetry
import TopicLog
import Transactions

/// The part of a topic that appends to its log. It alone changes the counters, sequence IDs and watermarks that follow
/// from the log. Used on the topic's loop.
struct TopicWriter: Sendable {
  struct State {
    fileprivate var progress: ProgressTracker
    fileprivate var traffic: TopicTraffic = TopicTraffic()
    fileprivate var lowerings: (made: UInt32, saved: UInt32) = (0, 0)
    /// The failover epoch of the last local entry that was stored since the topic was loaded.
    fileprivate var publishedEpoch: UInt32 = 0

    init(_ progress: ProgressTracker) { self.progress = progress }
  }

  /// Up to this size, a replicated run is passed on before it is confirmed. A larger one would keep its receipt waiting.
  private static let smallRunBytes: Int = 16 << 10

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  /// The last confirmed entry.
  var position: Position { topic.writerState.progress.position }
  /// The counters after the last confirmed entry.
  var counters: TopicCounters { topic.writerState.progress.counters }
  /// The counters after the last entry that was handed to the log.
  var pushedCounters: TopicCounters { topic.writerState.progress.pushedCounters }
  /// The highest failover epoch of the entries that were handed to the log.
  var logEpoch: Int { Int(topic.writerState.progress.logEpoch) }
  /// The failover epoch of an entry that is published now.
  var localEpoch: Int {
    let epoch: Int = topic.fence?.home.epoch ?? 0
    return topic.sharedPolicies.value.plan.remoteClusters.isEmpty ? max(epoch, logEpoch) : epoch
  }
  var origins: OriginWatermarks { topic.writerState.progress.judge.origins }

  func lastSequenceID(of producer: String) -> Int64 {
    topic.writerState.progress.judge.deduplication.lastPersisted(producer)
  }

  // MARK: Judging

  /// Takes messages of a producer: judges each, hands those that pass to the log as one run, and answers in their order.
  func publish(_ producer: TopicProducer, _ run: PublishRun, nowMs: Int64, ticket: StorageQueue.Ticket?) {
    topic.eventLoop.assertInEventLoop()
    let (kind, name, isOfClient) = (producer.kind, producer.name, producer.kind == .client)
    if isOfClient, let quorum = topic.quorum {
      quorum.watch(producer)
      if quorum.refusal != nil { topic.producers.disconnect(producer) }
    }
    if case .stream(let origin, _) = kind {
      return publish(run, of: origin, from: producer, nowMs: nowMs, ticket: ticket)
    }
    if producer.needsRelabelling {
      return producer.relabel(run) { publish(producer, $0, nowMs: nowMs, ticket: ticket) }
    }
    var entries = EntryRun(bodies: run.bytes, entries: run.count, headBytes: run.count * (isOfClient ? 36 : 80))
    var accepted: [PendingPublish] = []
    accepted.reserveCapacity(run.count)
    let deduplicates = topic.policies.isDeduplicationEnabled && producer.spec.isDeduplicated
    var (mark, marks) = (PublishJudge.Mark(), [PublishJudge.Mark]())
    var header = BrokerEntryMetadataView(brokerTimestampMs: nowMs)
    var transactional: TransactionalSends.Entries = [:]
    if isOfClient {
      stampLocalEpoch(&header)
    } else {
      // Apache Pulsar's entries count as new. The search for a later epoch relies on epochs that never fall in the log.
      header.localEpoch = topic.writerState.progress.logEpoch
    }
    for index in 0..<run.count {
      let send = run.sends[index]
      guard !producer.isClosed else {
        producer.answer(.silent, bytes: send.body.count)
        continue
      }
      let fault: BrokerError? = topic.entryCheck.refusal(of: send, in: run, from: producer, isOfClient: isOfClient)
      if let refusal = fault ?? producer.refusal(ofChunk: send) {
        if fault != nil { producer.hasRejectedEntry = true }
        refuse(producer, send, of: run, refusal)
        continue
      }
      if deduplicates, producer.hasRejectedEntry {
        // A client that misses the rejection resends that message, which this one would turn into a duplicate.
        producer.answer(.silent, bytes: send.body.count)
        topic.producers.disconnect(producer)
        continue
      }
      var pending = PendingPublish(send)
      if send.isTransactional,
        let refusal = TransactionalAdmission(topic).admit(
          at: index, of: run, from: producer, nowMs: nowMs, into: &transactional)
      {
        refuse(producer, send, of: run, refusal)
        continue
      }
      var verdict: PublishJudge.Verdict = topic.writerState.progress.judge.decide(
        send, of: run, from: kind, named: name, deduplicates: deduplicates, &pending, &mark)
      if deduplicates, isOfClient, case .answer = verdict {
        TransactionalAdmission(topic).reconsider(&verdict, on: send, of: run, name, &mark)
      }
      switch verdict {
      case .store:
        if isOfClient, send.sequence.chunk != nil { record(chunk: send.sequence, of: name, nowMs: nowMs) }
        if deduplicates || !isOfClient {
          header.origin = mark.origin
          // Only a message that lies in a hole is stored without moving its producer's mark.
          header.fillsHole = isOfClient && mark.deduplication == nil
          if !isOfClient { header.origin?.publishEpoch = topic.writerState.progress.logEpoch }
          marks.append(mark)
        }
        stamp(&pending, &header, isLocal: isOfClient)
        pending.indexInRun = Int32(truncatingIfNeeded: index)
        if send.isTransactional {
          TransactionalSends(topic).add(send, at: pending.indexInRun, header, to: &entries, &transactional)
        } else {
          entries.append(body: send.body, checksum: send.checksum) { header.encode(into: &$0) }
        }
        accepted.append(pending)
        producer.appendStarted()
        topic.lifecycle.appendStarted()
      case .refuse(let error): refuse(producer, send, of: run, error)
      case .answer(let outcome):
        producer.answer(outcome, bytes: pending.bytes)
        if send.isMarker { topic.subscriptionSync.receiveMarker(send, of: run, from: producer) }
      case .repeated(let cluster, let position, let publishTimeMs):
        topic.inbound.noteDuplicate(of: cluster, position, publishedAtMs: publishTimeMs, messages: pending.messages)
        producer.answer(pending.receiptOfDuplicate, bytes: pending.bytes)
      }
    }
    if topic.markState != nil { topic.marks.willStore(accepted, of: run, isOfClient: isOfClient) }
    append(
      entries, accepted, marks, transactional, of: producer, in: run, localEpoch: isOfClient ? header.localEpoch : 0,
      nowMs: nowMs, ticket: ticket)
  }

  /// Whether the topic's producers can change regions.
  private var hasOtherRegions: Bool { topic.policies.common.home != nil || !topic.policies.plan.remoteClusters.isEmpty }

  @inline(never)
  private func record(chunk: ProducerDeduplication.Sequence, of name: String, nowMs: Int64) {
    guard hasOtherRegions else { return }
    ChunkContinuity.record(
      local: chunk, of: name, storedAtMs: nowMs, in: &topic.writerState.progress.judge.mirror.replicated)
  }

  @inline(__always)
  private func stampLocalEpoch(_ header: inout BrokerEntryMetadataView) {
    if let fence = topic.fence { header.localEpoch = UInt32(clamping: fence.home.epoch) }
    let reached: UInt32 = enter(header.localEpoch)
    // The region has not heard of a forced failover yet. One that only receives never will, and its messages are not late.
    if reached != 0 {
      let onlyReceives: Bool = topic.sharedPolicies.value.plan.remoteClusters.isEmpty
      if onlyReceives { header.localEpoch = reached } else { header.overtakenBy = reached }
    }
  }

  /// Takes the entries of another Meridian region's stream. Only the first new entry of a frame is judged against the
  /// watermark: by the frame's format, each later one continues the chain of the entry before it.
  private func publish(
    _ run: PublishRun, of origin: OriginKey, from producer: TopicProducer, nowMs: Int64, ticket: StorageQueue.Ticket?
  ) {
    if topic.inbound.takesTurns { topic.inbound.takeTurn(producer, of: origin) }
    var entries: EntryRun = EntryRun(bodies: run.bytes, entries: run.count, headBytes: run.count * 96)
    var accepted: [PendingPublish] = []
    accepted.reserveCapacity(run.count)
    let deduplicates: Bool = topic.policies.isDeduplicationEnabled
    var mark: PublishJudge.Mark = PublishJudge.Mark()
    var header: BrokerEntryMetadataView = BrokerEntryMetadataView(brokerTimestampMs: nowMs)
    var transactional: TransactionalSends.Entries = [:]
    var index: Int = 0
    while index < run.count {
      let send: PublishRun.Send = run.sends[index]
      var pending: PendingPublish = PendingPublish(send)
      pending.indexInRun = Int32(truncatingIfNeeded: index)
      index += 1
      guard !producer.isClosed else {
        producer.answer(.silent, bytes: pending.bytes)
        continue
      }
      if let refusal = topic.entryCheck.refusal(of: send, in: run, from: producer, isOfClient: false) {
        refuse(producer, send, of: run, refusal)
        continue
      }
      var hasSequence: Bool = deduplicates
      if send.isTransactional {
        if let refusal = TransactionalAdmission(topic).admit(
          at: index - 1, of: run, from: producer, nowMs: nowMs, into: &transactional)
        {
          refuse(producer, send, of: run, refusal)
          continue
        }
        if let entry = transactional[pending.indexInRun], entry.isRecord || entry.isVoid { hasSequence = false }
      }
      switch topic.writerState.progress.judge.decide(
        send, of: run, from: producer.kind, named: producer.name, deduplicates: hasSequence, &pending, &mark)
      {
      case .store:
        if logEpoch > 0, mark.origin?.publishEpoch == 0 {
          mark.origin?.publishEpoch = assumedEpoch(of: origin, from: producer)
        }
        header.origin = mark.origin
        header.overtakenBy = enter(mark.origin?.publishEpoch ?? 0)
        if header.overtakenBy != 0, !send.isTransactional { topic.fence?.noteOvertaken(from: origin.region, in: topic) }
        if topic.markState != nil, let stamp = mark.origin {
          topic.marks.willStore(
            at: Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID), of: origin, epoch: stamp.publishEpoch,
            isOvertaken: header.overtakenBy != 0, isTransactional: send.isTransactional,
            isHidden: transactional[pending.indexInRun].map { $0.isRecord || $0.isVoid } ?? false)
        }
        stamp(&pending, &header, isLocal: false)
        var followers: Range<Int> = index..<index
        if send.isTransactional {
          TransactionalSends(topic).add(send, at: pending.indexInRun, header, to: &entries, &transactional)
        } else {
          entries.append(body: send.body, checksum: send.checksum) { header.encode(into: &$0) }
          followers = run.followers(from: index, EntryRules(topic.sharedPolicies))
        }
        accepted.append(pending)
        if !followers.isEmpty, let stamp = mark.origin {
          topic.writerState.progress.judge.push(
            followers: followers, of: run, from: origin, deduplicates: deduplicates && !stamp.isRestored)
          add(followers, of: run, RunHeaderTemplate(after: header, origin: stamp), to: &entries, &accepted)
          index = followers.upperBound
        }
        producer.appendStarted(count: 1 + followers.count)
        topic.lifecycle.appendStarted(count: 1 + followers.count)
      case .refuse(let error): refuse(producer, send, of: run, error)
      case .answer(let outcome): producer.answer(outcome, bytes: pending.bytes)
      case .repeated: preconditionFailure("only entries of Pulsar clusters get this verdict")
      }
    }
    append(entries, accepted, [mark], transactional, of: producer, in: run, localEpoch: 0, nowMs: nowMs, ticket: ticket)
  }

  private func add(
    _ followers: Range<Int>, of run: PublishRun, _ template: RunHeaderTemplate, to entries: inout EntryRun,
    _ accepted: inout [PendingPublish]
  ) {
    for index in followers {
      let step: OriginStep = run.step(at: index)
      var pending: PendingPublish = PendingPublish(run.sends[index])
      pending.indexInRun = Int32(truncatingIfNeeded: index)
      pending.counters = topic.writerState.progress.push(
        messages: pending.messages, bytes: pending.bytes, isLocal: false)
      entries.append(body: run.sends[index].body, checksum: run.sends[index].checksum) {
        template.encode(
          index: Int64(bitPattern: pending.counters.nextIndex &- 1), entryID: step.position.entryID,
          previousEntryID: step.previous.entryID, storedAtMs: step.storedAtMs, into: &$0)
      }
      accepted.append(pending)
    }
  }

  /// Answers with an error. A replicator's stream ends here: what it sends behind a refused entry must not be stored.
  private func refuse(_ producer: TopicProducer, _ send: PublishRun.Send, of run: PublishRun, _ error: BrokerError) {
    if topic.admission.reject(
      send, of: run, from: producer, error, stopsStream: producer.kind.isReplicator, logger: topic.logger)
    {
      topic.producers.disconnect(producer)
    }
  }

  // MARK: Transactions

  /// Judges a message whose sequence IDs fall in a hole that an aborted one has left.
  func refill(
    _ name: String, _ sequence: ProducerDeduplication.Sequence, _ refills: inout HoleRefills,
    _ mark: inout PublishJudge.Mark
  ) -> PublishJudge.Verdict {
    topic.writerState.progress.judge.refill(name, sequence, &refills, &mark)
  }

  /// Counts a record or a restored entry in as local messages that are handed to the log, and completes its header.
  func stamp(recordOf bytes: Int, messages: Int = 1, _ header: inout BrokerEntryMetadataView) -> TopicCounters {
    let counters: TopicCounters = topic.writerState.progress.push(messages: messages, bytes: bytes, isLocal: true)
    Self.stamp(counters, &header)
    stampLocalEpoch(&header)
    topic.lifecycle.appendStarted()
    return counters
  }

  /// The log is done with so many records. Returns where the first is; nil if they may not be stored.
  func finish(
    records count: Int, messages: Int? = nil, _ counters: TopicCounters, _ result: Result<Position, TopicLogError>
  ) -> Position? {
    topic.lifecycle.appendEnded(count: count)
    do {
      let first: Position = try result.get()
      if let (invariant, detail) = StoredRunCheck.violation(
        first: first, after: position, messages: Int64(messages ?? count), isLocal: true, before: self.counters,
        after: counters)
      {
        topic.log.fence(violating: invariant, detail)
        recover(from: .invariantViolated(topic: topic.log.name, reason: detail))
        return nil
      }
      let last: Position = Position(ledgerID: first.ledgerID, entryID: first.entryID + Int64(count - 1))
      notePublished(at: first, in: UInt32(clamping: localEpoch))
      if messages != nil { topic.numberingKeeper?.stored(local: count, at: first, epoch: localEpoch) }
      topic.writerState.progress.confirm(through: last, counters: counters)
      topic.snapshots.confirmed(entries: count)
      topic.maintenance.wake()
      finishRecovery()
      return first
    } catch {
      recover(from: error)
      return nil
    }
  }

  // MARK: Storing

  /// Entries of this failover epoch are about to be stored. Returns the later epoch that the log has reached, or 0.
  func enter(_ epoch: UInt32) -> UInt32 {
    let reached: UInt32 = topic.writerState.progress.logEpoch
    guard epoch > reached else { return epoch < reached ? reached : 0 }
    topic.writerState.progress.logEpoch = epoch
    topic.progressCursor.properties[.logEpoch] = Int64(epoch)
    return 0
  }

  /// An entry of an unknown epoch counts as new, unless a forced failover has left its region behind.
  func assumedEpoch(of origin: OriginKey, from producer: TopicProducer) -> UInt32 {
    // Entries that were stored during a rollback have no epoch, and must not lose to older ones of their origin.
    guard !producer.spec.namesEpochs else { return topic.order.admittedEpoch(of: origin) }
    let reached: UInt32 = topic.writerState.progress.logEpoch
    guard let home = topic.fence?.home, home.takeover?.regions.contains(origin.region) == true else { return reached }
    return min(reached, UInt32(clamping: home.epoch - 1))
  }

  /// Counts an entry in, and puts the counters into the broker's header.
  private func stamp(_ pending: inout PendingPublish, _ header: inout BrokerEntryMetadataView, isLocal: Bool) {
    // What this region counts as its own is what its clients published; the bytes are the producer's.
    pending.counters = topic.writerState.progress.push(
      messages: pending.messages, bytes: pending.bytes, isLocal: isLocal)
    Self.stamp(pending.counters, &header)
  }

  @inline(__always)
  private static func stamp(_ counters: TopicCounters, _ header: inout BrokerEntryMetadataView) {
    header.index = Int64(bitPattern: counters.nextIndex &- 1)
    header.localMessages = Int64(bitPattern: counters.localMessages)
    header.localBytes = Int64(bitPattern: counters.localBytes)
  }

  /// - Parameter marks: one for each entry, or none at all. The entries of a stream share one, which names their origin.
  private func append(
    _ entries: EntryRun, _ accepted: [PendingPublish], _ marks: [PublishJudge.Mark],
    _ transactional: TransactionalSends.Entries, of producer: TopicProducer, in run: PublishRun, localEpoch: UInt32,
    nowMs: Int64,
    ticket: StorageQueue.Ticket?
  ) {
    guard !accepted.isEmpty else {
      if let ticket { topic.log.storage?.finish(ticket, wasServed: false) }
      return
    }
    let sum = PublishCounters(accepted[...])
    topic.writerState.traffic.accepted(sum, nowMs: nowMs)
    let start = NIODeadline.now()
    let hasCompactedBatches: Bool = producer.kind.isReplicator && run.sends.contains { $0.mayBeCompacted }
    topic.log.append(entries, hasCompactedBatches: hasCompactedBatches) { indices, result in
      if let ticket, indices.upperBound == accepted.count {
        let isStored: Bool = if case .success = result { true } else { false }
        topic.log.storage?.finish(ticket, wasServed: isStored)
      }
      switch result {
      case .success(var position):
        let now = NIODeadline.now()
        topic.log.activity.stored(indices, after: now - start, now: now) { accepted[$0].bytes }
        topic.services.recordLatency(now - start, entries: indices.count)

        notePublished(at: position, in: localEpoch)
        var rest = accepted[indices]
        if let keeper: NumberingKeeper = topic.numberingKeeper {
          switch producer.kind {
          case .client: keeper.stored(local: rest.count, at: position, epoch: Int(localEpoch))
          case .pulsarReplicator: keeper.stored(local: rest.count, at: position, epoch: logEpoch)
          case .stream: keeper.stored(replicated: rest, of: run, transactional, at: position)
          }
        }
        // The entries are readable from now on, so the buffer comes before everything that could start a read.
        let hasTransactions: Bool = topic.transactionDesk != nil
        if hasTransactions {
          TransactionalSends(topic).stored(
            rest, transactional, of: run, from: producer, at: position, hasMarks: !marks.isEmpty)
        }
        while !rest.isEmpty {
          let part = rest.prefix(producer.appendsBeforeNextAnswer)
          stored(
            producer, part, marks.count < accepted.count ? marks[...] : marks[part.indices], in: run, from: position)
          position = Position(ledgerID: position.ledgerID, entryID: position.entryID + Int64(part.count))
          rest = rest.dropFirst(part.count)
        }
        guard hasTransactions else { return }
        if producer.kind.isReplicator, !transactional.isEmpty {
          let records: PublishCounters = TransactionalSends.records(in: accepted[indices], transactional)
          topic.writerState.traffic.omit(records)
          if case .stream(let key, _) = producer.kind { topic.inbound.omit(records, from: key.region) }
        }
        topic.transactionDesk?.settle(topic)
      case .failure(let error):
        if !transactional.isEmpty { TransactionalSends(topic).failed(accepted[indices], transactional) }
        for pending in accepted[indices] { failed(producer, pending, error) }
      }
    }
  }

  /// Local entries are stored, and ``position`` has not moved yet.
  @inline(__always)
  private func notePublished(at first: Position, in epoch: UInt32) {
    guard epoch > topic.writerState.publishedEpoch, first > position else { return }
    topic.writerState.publishedEpoch = epoch
    topic.epochStarts.notePublished(at: first, after: position, in: epoch, origins)
  }

  /// Counts what was stored: an attempt that failed comes again.
  private func count(_ sum: PublishCounters, of producer: TopicProducer) {
    topic.maintenance.wake()
    topic.writerState.traffic.stored(sum)
    producer.counters.add(sum)
    switch producer.kind {
    case .client:
      for cluster in topic.policies.plan.withheldClusters {
        topic.writerState.traffic.withhold(messages: sum.messages, from: cluster)
      }
    case .stream(let key, _):
      topic.inbound.stored(sum, from: key.region)
    case .pulsarReplicator(let cluster, _):
      topic.inbound.stored(sum, fromPulsar: cluster, atMs: lastPublishMs)
    }
  }

  private func stored(
    _ producer: TopicProducer, _ part: ArraySlice<PendingPublish>, _ marks: ArraySlice<PublishJudge.Mark>,
    in run: PublishRun, from first: Position
  ) {
    guard let last = part.last else { return }
    func position(_ index: Int) -> Position {
      Position(ledgerID: first.ledgerID, entryID: first.entryID + Int64(index - part.startIndex))
    }
    let sum = PublishCounters(part)
    if let (invariant, detail) = violation(
      by: producer, part, of: run, marks.last, first: first, messages: sum.messages, last.counters)
    {
      topic.log.fence(violating: invariant, detail)
      let error = TopicLogError.invariantViolated(topic: topic.log.name, reason: detail)
      for pending in part { failed(producer, pending, error) }
      return
    }
    topic.lifecycle.appendEnded(count: part.count)
    topic.writerState.progress.confirm(through: position(part.endIndex - 1), counters: last.counters)
    topic.snapshots.confirmed(entries: part.count)
    count(sum, of: producer)
    defer { finishRecovery() }
    if Int(sum.bytes) <= Self.smallRunBytes, producer.kind != .client || !topic.policies.plan.remoteClusters.isEmpty {
      producer.port.yieldToReaders()
    }

    if case .stream(let key, _) = producer.kind {
      // A stream's entries are a chain: the last one stands for all.
      let step: OriginStep = run.step(at: Int(last.indexInRun))
      let origin: OriginStamp = OriginStamp(
        region: key.region, incarnation: key.incarnation, ledgerID: step.position.ledgerID,
        entryID: step.position.entryID, storedAtMs: step.storedAtMs)
      topic.writerState.progress.judge.persist(PublishJudge.Mark(origin: origin))
      let watermark = PublishReply.Outcome.watermark(
        sequenceID: last.sequenceID, topic.writerState.progress.judge.origins.stamp(key))
      producer.appendCompleted(watermark, count: part.count, bytes: Int(sum.bytes))
      // A stream that took over from this one waits for what this one had in flight.
      if !producer.isRelay, let sender = topic.inbound.stream(of: key), sender !== producer, !sender.isClosed {
        sender.announce(watermark)
      }
      return
    }
    for mark in marks { topic.writerState.progress.judge.persist(mark) }
    if !marks.isEmpty {
      let nowMs: Int64 = lastPublishMs
      topic.writerState.progress.judge.mirror.replicated.recordLocal(producer.name, storedAtMs: nowMs)
    }
    let receipts = part.indices.map {
      PublishReply.Receipt(
        sequenceID: part[$0].sequenceID, highestSequenceID: part[$0].highestSequenceID, position: position($0))
    }
    if let quorum = topic.quorum, producer.kind == .client {
      quorum.hold(receipts, for: part, in: run, of: producer)
      return producer.appendCompleted(.silent, count: part.count, bytes: Int(sum.bytes))
    }
    producer.appendCompleted(.receipts(receipts), count: part.count, bytes: Int(sum.bytes))
  }

  private func violation(
    by producer: TopicProducer, _ part: ArraySlice<PendingPublish>, of run: PublishRun, _ mark: PublishJudge.Mark?,
    first: Position, messages: Int64,
    _ counters: TopicCounters
  ) -> StoredRunCheck.Violation? {
    if case .stream(let key, _) = producer.kind,
      let violation = StoredRunCheck.violation(
        of: part.lazy.map { run.step(at: Int($0.indexInRun)) }, stamped: mark?.origin, from: key,
        watermark: topic.writerState.progress.judge.origins.watermark(key),
        local: OriginKey(region: topic.localCluster, incarnation: topic.incarnation),
        mayReturn: producer.isRelay && counters.localMessages == 0)
    {
      return violation
    }
    return StoredRunCheck.violation(
      first: first, after: topic.writerState.progress.position, messages: messages, isLocal: producer.kind == .client,
      before: topic.writerState.progress.counters, after: counters)
  }

  /// The log did not take an entry. Every producer is sent away and comes back with what it has no receipt for.
  private func failed(_ producer: TopicProducer, _ pending: PendingPublish, _ error: TopicLogError) {
    topic.lifecycle.appendEnded()
    if producer.kind.isReplicator, !producer.isClosed {
      producer.appendCompleted(
        .failed(sequenceID: pending.sequenceID, .persistenceError, "\(error)"), bytes: pending.bytes)
    } else {
      producer.appendCompleted(.silent, bytes: pending.bytes)
    }
    recover(from: error)
  }

  private func recover(from error: TopicLogError) {
    if topic.lifecycle.appendFailed() {
      topic.logger.warning("failed to write to the topic; disconnecting producers", metadata: ["reason": "\(error)"])
      topic.producers.disconnectAll()
      if !error.isTransient {
        topic.onUnusable?(topic, BrokerError(.notReady, "\(error)"))
      }
    }
    finishRecovery()
  }

  private func finishRecovery() {
    guard topic.lifecycle.finishRecovery() else { return }
    topic.writerState.progress.forgetUnconfirmed()
    topic.transactionDesk?.refills = HoleRefills()
  }

  // MARK: Deduplication

  /// Follows the sequence IDs of the active region's producers; nil if this region is the active one.
  func mirrorSequenceIDs(of region: String?) { topic.writerState.progress.judge.mirror.source = region }

  /// See ``DeduplicationMirror/noteHoleFilled(at:)``.
  func noteMirroredHoleFilled(at position: OriginPosition) {
    topic.writerState.progress.judge.mirror.noteHoleFilled(at: position)
  }

  func isStoring(of producer: String) -> Bool {
    topic.lifecycle.pendingAppends > 0 && topic.writerState.progress.judge.deduplication.isStoring(producer)
  }

  /// Sets the sequence ID that an attaching producer is judged by. Without deduplication it is told none, so none may remain.
  func chooseSequenceID(of name: String, _ arrival: ProducerArrival, nowMs: Int64) {
    let present: ProducerDeduplication.Mark? = topic.writerState.progress.judge.deduplication.mark(of: name)
    var chosen: ProducerDeduplication.Mark?
    let move: LastMove = LastMove(topic.policies.common.home, topic.policies.common.epochTrail)
    let region: RegionTag = ProducerNumbering(topic).region
    topic.writerState.progress.judge.chunks.attach(
      name, arrival, to: region, after: move, doubtsAll: hasOtherRegions, nowMs: nowMs)
    if topic.policies.isDeduplicationEnabled {
      chosen = topic.writerState.progress.judge.mirror.replicated.mark(
        for: name, arrival, present: present, region: topic.localCluster, incarnation: topic.incarnation, nowMs: nowMs,
        after: move, isMirrored: topic.policies.common.home?.region != nil)
      topic.writerState.progress.judge.deduplication.connect(name)
    }
    guard chosen != present else { return }
    topic.writerState.progress.judge.deduplication.replaceMark(of: name, with: chosen)
    if let present, chosen?.sequence ?? -1 <= present.sequence { topic.writerState.lowerings.made &+= 1 }
  }

  func noteDisconnected(_ name: String) { topic.writerState.progress.judge.deduplication.disconnect(name) }

  /// The highest timestamp of the local messages that were stored with deduplication.
  var latestDeduplicatedMs: Int64 { topic.writerState.progress.judge.mirror.replicated.latestLocalMs }

  /// The last IDs of a producer's name in this region and, as far as they have been replicated, in the others.
  func knownSequenceIDs(of name: String) -> [Int64] {
    topic.writerState.progress.judge.mirror.replicated.sequenceIDs(of: name) + [lastSequenceID(of: name)]
  }

  /// How often a sequence ID was lowered since the topic was loaded, and how many of those changes are durable.
  var lowerings: (made: UInt32, saved: UInt32) { topic.writerState.lowerings }

  func markLoweringsSaved(through count: UInt32) { topic.writerState.lowerings.saved = count }

  /// The region whose sequence IDs this one follows.
  var mirroredRegion: String? { topic.writerState.progress.judge.mirror.source }

  func forgetEarlierMirrors() { topic.writerState.progress.judge.mirror.forgetEarlierSources() }

  func forgetSequenceIDs() {
    let limit: Int = topic.writerState.progress.judge.deduplication.maximumProducers
    topic.writerState.progress.judge.deduplication = ProducerDeduplication(maximumProducers: limit)
  }

  func forgetPulsarClusters() { topic.writerState.progress.judge.origins.forgetPulsarClusters() }

  // MARK: Snapshots

  /// The snapshot at ``position``. It first drops what the transactions no longer need.
  func encodeSnapshot() -> [UInt8] {
    let runs: RunIndex? = topic.numberingKeeper?.snapshot(of: topic)
    guard topic.transactions.isUsed, let desk: TransactionDesk = topic.transactionDesk else {
      return topic.writerState.progress.encode(runs: runs)
    }
    desk.trim(topic, nowMs: WallClock.nowMs())
    for name in desk.pruneHoles(by: topic.writerState.progress.judge.deduplication) {
      topic.writerState.progress.judge.deduplication.replaceMark(of: name, with: nil)
    }
    return topic.writerState.progress.encode(transactions: desk.buffer, runs: runs)
  }

  /// How many producers have not fitted in the snapshot.
  var crowdedOutProducers: Int { topic.writerState.progress.judge.deduplication.crowdedOut }

  // MARK: Statistics

  var published: PublishCounters { topic.writerState.traffic.counters }
  var rates: SampledRates { topic.writerState.traffic.rates }
  var lastPublishMs: Int64 { topic.writerState.traffic.lastPublishMs }

  func sampleRates(nowMs: Int64) { topic.writerState.traffic.sampleRates(nowMs: nowMs) }

  func write(to stats: inout TopicStats) { topic.writerState.traffic.write(to: &stats) }

  func write(to replication: inout [String: ReplicatorStats]) { topic.writerState.traffic.write(to: &replication) }
}

extension TopicLogError {
  /// Whether the log itself goes on after it.
  var isTransient: Bool {
    if case .noWritableLedger = self { return true }
    return false
  }
}
