import Access
import Catalog
import Bytes
import EventLoops
import PulsarWire
import Telemetry
import TopicLog

extension Topic {
  /// Takes one message of a producer: judges it, hands it to the log, and answers in the order of the calls.
  package func publish(_ producer: TopicProducer, _ request: PublishRequest, nowMs: Int64) {
    eventLoop.assertInEventLoop()
    let bytes = request.body.readableBytes
    guard !producer.isClosed else {
      producer.answer(.silent, bytes: bytes)
      return
    }
    if let refusal = refusal(of: request, from: producer) {
      refuse(producer, request, refusal)
      return
    }
    var pending = PendingPublish(request)
    switch progress.judge.decide(
      request, from: producer.kind, named: producer.name, deduplicates: policies.isDeduplicationEnabled, &pending)
    {
    case .store: append(producer, request, pending, nowMs: nowMs)
    case .refuse(let error): refuse(producer, request, error)
    case .answer(let outcome): producer.answer(outcome, bytes: bytes)
    case .repeated(let cluster, let position, let publishTimeMs):
      noteDuplicate(of: cluster, position, publishedAtMs: publishTimeMs, messages: pending.messages)
      producer.answer(pending.receiptOfDuplicate, bytes: bytes)
    }
  }

  /// Answers with an error. A replicator's stream ends here: what it sends behind a refused entry must not be stored.
  func refuse(_ producer: TopicProducer, _ request: PublishRequest, _ error: BrokerError) {
    let bytes = request.body.readableBytes
    producer.answer(
      .failed(sequenceID: request.command.sequenceID, error.serverError, error.message), bytes: bytes)
    if producer.kind.isReplicator {
      logger.warning("refused an entry of \(producer.name), its stream is closed", metadata: ["reason": "\(error)"])
      disconnect(producer)
    } else if error.kind != .checksum, error.kind != .notAllowed {
      // The client takes such an error for a broken connection and sends everything from this message on again:
      // storing what follows it now would store it out of order.
      producer.markClosed(mute: false)
    }
  }

  // MARK: Storing

  private func append(_ producer: TopicProducer, _ request: PublishRequest, _ pending: PendingPublish, nowMs: Int64) {
    var pending = pending
    // What this region counts as its own is what its clients published; the bytes are the producer's.
    pushedCounters.add(messages: pending.messages, bytes: pending.bytes, isLocal: producer.kind == .client)
    pending.counters = pushedCounters
    var header = ByteBuffer()
    BrokerEntryMetadataView(
      brokerTimestampMs: nowMs, index: Int64(bitPattern: pushedCounters.nextIndex) - 1,
      localMessages: Int64(bitPattern: pushedCounters.localMessages),
      localBytes: Int64(bitPattern: pushedCounters.localBytes), origin: pending.origin
    ).encode(into: &header)
    if pending.isChunk { chunksPublished = true }
    lastPublishMs = nowMs
    // What comes from another region was admitted there, and shares a connection with other topics.
    if producer.kind == .client {
      publishThrottle.published(messages: pending.messages, bytes: pending.bytes, by: producer.port)
    }
    producer.appendStarted()
    lifecycle.appendStarted()
    log.append(header, request.body) { [pending] result in
      self.lifecycle.appendEnded()
      switch result {
      case .success(let position): self.stored(producer, pending, at: position)
      case .failure(let error): self.failed(producer, pending, error)
      }
    }
  }

  /// Counts what was stored: an attempt that failed comes again.
  private func count(_ producer: TopicProducer, _ pending: PendingPublish) {
    let (messages, bytes, isChunk) = (pending.messages, pending.bytes, pending.isChunk)
    counters.add(messages: messages, bytes: bytes, isChunk: isChunk)
    producer.counters.add(messages: messages, bytes: bytes, isChunk: isChunk)
    switch producer.kind {
    case .client:
      for cluster in policies.plan.withheldClusters { withheld[cluster, default: 0] += Int64(messages) }
    case .stream(let key, _):
      inbound[key.region]?.counters.add(messages: messages, bytes: bytes, isChunk: isChunk)
    case .pulsarReplicator(let cluster, _):
      inbound[cluster]?.counters.add(messages: messages, bytes: bytes, isChunk: isChunk)
      inbound[cluster]?.duplicates.stored(atMs: lastPublishMs)
    }
  }

  private func stored(_ producer: TopicProducer, _ pending: PendingPublish, at position: Position) {
    progress.counters = pending.counters
    progressPosition = position
    snapshot.entriesSince += 1
    count(producer, pending)
    if let (name, sequence) = pending.deduplication { progress.judge.deduplication.persist(name, sequence) }
    if let origin = pending.origin {
      let key = OriginKey(region: origin.region, incarnation: origin.incarnation)
      progress.judge.origins.persist(
        key, OriginPosition(ledgerID: origin.ledgerID, entryID: origin.entryID), storedAtMs: origin.storedAtMs)
      if case .stream = producer.kind {
        let watermark = PublishReply.Outcome.watermark(
          sequenceID: pending.sequenceID, progress.judge.origins.stamp(key))
        producer.appendCompleted(watermark, bytes: pending.bytes)
        // A stream that took over from this one waits for what this one had in flight.
        if let sender = streams[key], sender !== producer, !sender.isClosed {
          sender.announce(watermark)
        }
        finishRecovery()
        return
      }
    }
    producer.appendCompleted(
      .receipt(
        sequenceID: pending.sequenceID, highestSequenceID: pending.highestSequenceID, position: position),
      bytes: pending.bytes)
    finishRecovery()
  }

  /// The log did not take an entry. Every producer is sent away and comes back with what it has no receipt for.
  private func failed(_ producer: TopicProducer, _ pending: PendingPublish, _ error: TopicLogError) {
    if producer.kind.isReplicator, !producer.isClosed {
      producer.appendCompleted(
        .failed(sequenceID: pending.sequenceID, .persistenceError, "\(error)"), bytes: pending.bytes)
    } else {
      producer.appendCompleted(.silent, bytes: pending.bytes)
    }
    if lifecycle.appendFailed() {
      logger.warning("an append failed, producers are disconnected", metadata: ["reason": "\(error)"])
      for producer in producers.values { disconnect(producer) }
      if !error.isTransient {
        onUnusable?(self, BrokerError(.notReady, "\(error)"))
      }
    }
    finishRecovery()
  }

  private func finishRecovery() {
    guard lifecycle.finishRecovery() else { return }
    progress.judge.deduplication.forgetUnpersisted()
    progress.judge.origins.forgetUnpersisted()
    pushedCounters = progress.counters
  }
}

extension TopicLogError {
  /// Whether the log itself goes on after it.
  var isTransient: Bool {
    if case .noWritableLedger = self { return true }
    return false
  }
}
