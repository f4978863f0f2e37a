import Access
import Catalog
import Bytes
import EventLoops
import PulsarWire
import Telemetry
import TopicLog

extension Topic {
  /// Takes messages of a producer: judges each, hands those that pass to the log as one run, and answers in their order.
  package func publish(_ producer: TopicProducer, _ run: PublishRun, nowMs: Int64) {
    eventLoop.assertInEventLoop()
    let (kind, name, isOfClient) = (producer.kind, producer.name, producer.kind == .client)
    if isOfClient, let quorum {
      quorum.watch(producer)
      if quorum.refusal != nil { disconnect(producer) }
    }
    if case .stream(let origin, _) = kind { return publish(run, of: origin, from: producer, nowMs: nowMs) }
    var entries = EntryRun(bodies: run.bytes, entries: run.count, headBytes: run.count * (isOfClient ? 36 : 80))
    var accepted: [PendingPublish] = []
    accepted.reserveCapacity(run.count)
    let deduplicates = policies.isDeduplicationEnabled && producer.spec.isDeduplicated
    var (mark, marks) = (PublishJudge.Mark(), [PublishJudge.Mark]())
    var header = BrokerEntryMetadataView(brokerTimestampMs: nowMs)
    for index in 0..<run.count {
      let send = run.sends[index]
      guard !producer.isClosed else {
        producer.answer(.silent, bytes: send.body.count)
        continue
      }
      if let refusal = refusal(of: send, in: run, isOfClient: isOfClient) ?? producer.refusal(ofChunk: send) {
        refuse(producer, send, of: run, refusal)
        continue
      }
      var pending = PendingPublish(send)
      switch progress.judge.decide(
        send, of: run, from: kind, named: name, deduplicates: deduplicates, &pending, &mark)
      {
      case .store:
        if deduplicates || !isOfClient {
          header.origin = mark.origin
          marks.append(mark)
        }
        stamp(&pending, &header, isLocal: isOfClient)
        entries.append(body: send.body, checksum: send.checksum) { header.encode(into: &$0) }
        pending.indexInRun = Int32(truncatingIfNeeded: index)
        accepted.append(pending)
        producer.appendStarted()
        lifecycle.appendStarted()
      case .refuse(let error): refuse(producer, send, of: run, error)
      case .answer(let outcome):
        producer.answer(outcome, bytes: pending.bytes)
        if send.isMarker { receiveMarker(send, of: run, from: producer) }
      case .repeated(let cluster, let position, let publishTimeMs):
        noteDuplicate(of: cluster, position, publishedAtMs: publishTimeMs, messages: pending.messages)
        producer.answer(pending.receiptOfDuplicate, bytes: pending.bytes)
      }
    }
    if !accepted.isEmpty { append(entries, accepted, marks, of: producer, in: run, nowMs: nowMs) }
  }

  /// Answers with an error. A replicator's stream ends here: what it sends behind a refused entry must not be stored.
  func refuse(_ producer: TopicProducer, _ send: PublishRun.Send, of run: PublishRun, _ error: BrokerError) {
    if admission.reject(send, of: run, from: producer, error, stopsStream: producer.kind.isReplicator, logger: logger) {
      disconnect(producer)
    }
  }

  // MARK: Storing

  /// Counts an entry in, and puts the counters into the broker's header.
  func stamp(_ pending: inout PendingPublish, _ header: inout BrokerEntryMetadataView, isLocal: Bool) {
    // What this region counts as its own is what its clients published; the bytes are the producer's.
    pending.counters = progress.push(messages: pending.messages, bytes: pending.bytes, isLocal: isLocal)
    header.index = Int64(bitPattern: pending.counters.nextIndex) - 1
    header.localMessages = Int64(bitPattern: pending.counters.localMessages)
    header.localBytes = Int64(bitPattern: pending.counters.localBytes)
  }

  /// - Parameter marks: one for each entry, or none at all. The entries of a stream share one, which names their origin.
  func append(
    _ entries: EntryRun, _ accepted: [PendingPublish], _ marks: [PublishJudge.Mark], of producer: TopicProducer,
    in run: PublishRun, nowMs: Int64
  ) {
    let sum = PublishCounters(accepted[...])
    traffic.accepted(sum, nowMs: nowMs)
    let start = NIODeadline.now()
    log.append(entries) { indices, result in
      switch result {
      case .success(var position):
        let now = NIODeadline.now()
        self.log.activity.stored(indices, after: now - start, now: now) { accepted[$0].bytes }
        self.traffic.recordLatency(now - start, entries: indices.count)
        var rest = accepted[indices]
        while !rest.isEmpty {
          let part = rest.prefix(producer.appendsBeforeNextAnswer)
          self.stored(
            producer, part, marks.count < accepted.count ? marks[...] : marks[part.indices], in: run, from: position)
          position = Position(ledgerID: position.ledgerID, entryID: position.entryID + Int64(part.count))
          rest = rest.dropFirst(part.count)
        }
      case .failure(let error): for pending in accepted[indices] { self.failed(producer, pending, error) }
      }
    }
  }

  /// Counts what was stored: an attempt that failed comes again.
  private func count(_ sum: PublishCounters, of producer: TopicProducer) {
    wakeMaintenance()
    traffic.stored(sum)
    producer.counters.add(sum)
    switch producer.kind {
    case .client:
      for cluster in policies.plan.withheldClusters { traffic.withhold(messages: sum.messages, from: cluster) }
    case .stream(let key, _):
      inbound.stored(sum, from: key.region)
    case .pulsarReplicator(let cluster, _):
      inbound.stored(sum, fromPulsar: cluster, atMs: traffic.lastPublishMs)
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
      log.fence(violating: invariant, detail)
      let error = TopicLogError.invariantViolated(topic: log.name, reason: detail)
      for pending in part { failed(producer, pending, error) }
      return
    }
    lifecycle.appendEnded(count: part.count)
    progress.confirm(entries: part.count, through: position(part.endIndex - 1), counters: last.counters)
    count(sum, of: producer)
    defer { finishRecovery() }

    if case .stream(let key, _) = producer.kind {
      // A stream's entries are a chain: the last one stands for all.
      let step: OriginStep = run.step(at: Int(last.indexInRun))
      let origin: OriginStamp = OriginStamp(
        region: key.region, incarnation: key.incarnation, ledgerID: step.position.ledgerID,
        entryID: step.position.entryID, storedAtMs: step.storedAtMs)
      progress.judge.persist(PublishJudge.Mark(origin: origin))
      let watermark = PublishReply.Outcome.watermark(sequenceID: last.sequenceID, progress.judge.origins.stamp(key))
      producer.appendCompleted(watermark, count: part.count, bytes: Int(sum.bytes))
      // A stream that took over from this one waits for what this one had in flight.
      if !producer.isRelay, let sender = inbound.stream(of: key), sender !== producer, !sender.isClosed {
        sender.announce(watermark)
      }
      return
    }
    for mark in marks { progress.judge.persist(mark) }
    let receipts = part.indices.map {
      PublishReply.Receipt(
        sequenceID: part[$0].sequenceID, highestSequenceID: part[$0].highestSequenceID, position: position($0))
    }
    if let quorum, producer.kind == .client {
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
        watermark: progress.judge.origins.watermark(key),
        local: OriginKey(region: localCluster, incarnation: incarnation),
        mayReturn: producer.isRelay && counters.localMessages == 0)
    {
      return violation
    }
    return StoredRunCheck.violation(
      first: first, after: progress.position, messages: messages, isLocal: producer.kind == .client,
      before: progress.counters, after: counters)
  }

  /// The log did not take an entry. Every producer is sent away and comes back with what it has no receipt for.
  private func failed(_ producer: TopicProducer, _ pending: PendingPublish, _ error: TopicLogError) {
    lifecycle.appendEnded()
    if producer.kind.isReplicator, !producer.isClosed {
      producer.appendCompleted(
        .failed(sequenceID: pending.sequenceID, .persistenceError, "\(error)"), bytes: pending.bytes)
    } else {
      producer.appendCompleted(.silent, bytes: pending.bytes)
    }
    if lifecycle.appendFailed() {
      logger.warning("failed to write to the topic; disconnecting producers", metadata: ["reason": "\(error)"])
      for producer in producers.values { disconnect(producer) }
      if !error.isTransient {
        onUnusable?(self, BrokerError(.notReady, "\(error)"))
      }
    }
    finishRecovery()
  }

  private func finishRecovery() {
    guard lifecycle.finishRecovery() else { return }
    progress.forgetUnconfirmed()
  }
}

extension TopicLogError {
  /// Whether the log itself goes on after it.
  var isTransient: Bool {
    if case .noWritableLedger = self { return true }
    return false
  }
}
