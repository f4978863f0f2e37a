import Access
import Catalog
import Bytes
import EventLoops
import PulsarWire
import Telemetry
import TopicLog

/// Decides whether a message is stored, by who sends it and by what the topic already has of that sender.
struct PublishJudge: Sendable {
  enum Verdict {
    case store
    /// It is not stored, and that is no error.
    case answer(PublishReply.Outcome)
    /// A Pulsar cluster has sent this position before.
    case repeated(cluster: String, OriginPosition, publishTimeMs: Int64)
    case refuse(BrokerError)
  }

  /// What has to be remembered once a message is stored. Most messages leave none.
  struct Mark {
    var deduplication: (name: String, sequence: ProducerDeduplication.Sequence)?
    var origin: OriginStamp?
  }

  var deduplication: ProducerDeduplication
  var origins = OriginWatermarks()
  var mirror: DeduplicationMirror = DeduplicationMirror()
  var chunks: ChunkContinuity = ChunkContinuity()

  /// Judges a message without a fault.
  mutating func decide(
    _ send: PublishRun.Send, of run: PublishRun, from kind: TopicProducer.Kind, named name: String, deduplicates: Bool,
    _ pending: inout PendingPublish, _ mark: inout Mark
  ) -> Verdict {
    switch kind {
    case .client:
      if send.sequence.chunk != nil, let error = refusal(ofChunk: send, from: name) { return .refuse(error) }
      return deduplicates ? deduplicate(name, send, &pending, &mark) : .store
    case .stream(let key, _):
      let verdict = decide(send, run, ofStream: key, &pending, &mark)
      if send.sequence.chunk != nil, case .store = verdict, let origin = mark.origin {
        record(chunk: send, of: run, from: key, storedAtMs: origin.storedAtMs)
      }
      if deduplicates, case .store = verdict, let origin = mark.origin, !origin.isRestored {
        mirror.push(
          OriginPosition(ledgerID: origin.ledgerID, entryID: origin.entryID), of: key, run.metadata(of: send),
          storedAtMs: origin.storedAtMs)
      }
      return verdict
    case .pulsarReplicator(let cluster, let hasPositionReceipts):
      // Markers are never stored. The topic hands them to its MarkerExchange.
      guard !send.isMarker else {
        // Pulsar logs a warning for every receipt with the position of a duplicate, -1:-1.
        let (highest, nowhere) = (UInt64(bitPattern: Int64.min), Position(ledgerID: 0, entryID: -1))
        return .answer(.receipt(sequenceID: pending.sequenceID, highestSequenceID: highest, position: nowhere))
      }
      let metadata = run.metadata(of: send)
      let key = OriginKey(region: cluster, incarnation: 0)
      if let refusal = OriginAdmission(carrier: key).refusal(of: nil, metadata) { return .refuse(refusal) }
      if hasPositionReceipts { return decide(metadata, ofPulsar: key, deduplicates: deduplicates, &pending, &mark) }
      return deduplicates ? deduplicate(metadata.producerName, send, &pending, &mark) : .store
    }
  }

  /// Admits the entries of a frame that follow the one that was admitted last.
  mutating func push(followers: Range<Int>, of run: PublishRun, from key: OriginKey, deduplicates: Bool) {
    let (first, last): (OriginStep, OriginStep) = (
      run.step(at: followers.lowerBound), run.step(at: followers.upperBound - 1)
    )
    let verdict: OriginWatermarks.Verdict = origins.push(key, last.position, previous: first.previous)
    precondition(verdict == .store, "the entries of a frame continue its chain")
    if deduplicates { mirror.push(followers: followers, of: run, from: key) }
    for index in followers where run.sends[index].isChunk {
      record(chunk: run.sends[index], of: run, from: key, storedAtMs: run.step(at: index).storedAtMs)
    }
  }

  /// A message that was judged is stored.
  mutating func persist(_ mark: Mark) {
    if let (name, sequence) = mark.deduplication { deduplication.persist(name, sequence) }
    guard let origin = mark.origin else { return }
    mirror.persist(through: origin, into: &deduplication)
    origins.persist(
      OriginKey(region: origin.region, incarnation: origin.incarnation),
      OriginPosition(ledgerID: origin.ledgerID, entryID: origin.entryID), storedAtMs: origin.storedAtMs)
  }

  /// Judges a client's message that starts in a hole. It moves the producer's mark only if it also ends above that.
  mutating func refill(
    _ name: String, _ sequence: ProducerDeduplication.Sequence, _ refills: inout HoleRefills, _ mark: inout Mark
  ) -> Verdict {
    let undetermined: Verdict = Self.undetermined("message \(sequence.first) of producer \(name)")
    guard refills.allows(sequence, of: name) else { return undetermined }
    mark.deduplication = nil
    let last: Int64 = deduplication.lastPersisted(name)
    if sequence.chunk == nil, sequence.last > last {
      let rest: ProducerDeduplication.Sequence = ProducerDeduplication.Sequence(last + 1, through: sequence.last)
      guard deduplication.push(name, rest) == .store else { return undetermined }
      mark.deduplication = (name, rest)
    }
    refills.pushed(sequence, of: name)
    return .store
  }

  /// A transaction that a failover has cut is void, and its sends get that error.
  @inline(never)
  private mutating func refusal(ofChunk send: PublishRun.Send, from name: String) -> BrokerError? {
    guard !send.isTransactional else { return nil }
    return chunks.refusal(of: send.sequence, from: name, mark: deduplication.mark(of: name), mirror.replicated)
  }

  @inline(never)
  private mutating func record(chunk send: PublishRun.Send, of run: PublishRun, from key: OriginKey, storedAtMs: Int64)
  {
    ChunkContinuity.record(
      run.metadata(of: send), region: key.region, incarnation: key.incarnation, storedAtMs: storedAtMs,
      in: &mirror.replicated)
  }

  private mutating func deduplicate(
    _ name: String, _ send: PublishRun.Send, _ pending: inout PendingPublish, _ mark: inout Mark
  ) -> Verdict {
    let sequence = send.sequence
    switch deduplication.push(name, sequence) {
    case .store:
      mark.deduplication = (name, sequence)
      return .store
    case .duplicate: return .answer(pending.receiptOfDuplicate)
    case .undetermined: return Self.undetermined("message \(sequence.first) of producer \(name)")
    }
  }

  private mutating func decide(
    _ send: PublishRun.Send, _ run: PublishRun, ofStream key: OriginKey, _ pending: inout PendingPublish,
    _ mark: inout Mark
  )
    -> Verdict
  {
    guard var origin = run.origin(of: send) else {
      return .refuse(.badRequest("A replicated entry does not specify the region that it came from"))
    }
    if let refusal = OriginAdmission(carrier: key).refusal(of: origin, run.metadata(of: send)) {
      return .refuse(refusal)
    }
    origin.region = key.region
    origin.incarnation = key.incarnation
    let position = OriginPosition(ledgerID: origin.ledgerID, entryID: origin.entryID)
    let previous = OriginPosition(ledgerID: origin.previousLedgerID, entryID: origin.previousEntryID)
    switch origins.push(key, position, previous: previous) {
    case .store:
      origin.dropUnlessChain()
      mark.origin = origin
      return .store
    case .stored: return .answer(.watermark(sequenceID: pending.sequenceID, origins.stamp(key)))
    case .inFlight: return .answer(.silent)
    case .refused(let expected):
      return .refuse(
        BrokerError(
          .persistence,
          "Entry \(position) of \(key) follows \(previous), but the last entry received is \(expected): resume after "
            + "that entry")
      )
    }
  }

  private mutating func decide(
    _ metadata: MessageMetadataView, ofPulsar key: OriginKey, deduplicates: Bool, _ pending: inout PendingPublish,
    _ mark: inout Mark
  ) -> Verdict {
    guard let positions = SourcePositions(of: metadata) else {
      return .refuse(
        BrokerError(
          .persistence,
          "The replicated message does not carry its position in the source cluster, or the application set "
            + "the reserved property \(SourcePositions.property): skip the message in the source cluster"))
    }
    let position = positions.actual
    pending.sequenceID = UInt64(positions.expected.ledgerID)
    pending.highestSequenceID = UInt64(positions.expected.entryID)
    mark.origin = OriginStamp(key, position)
    guard deduplicates else {
      origins.follow(key, position)
      return .store
    }
    switch origins.pushIncreasing(key, position) {
    case .store: return .store
    case .stored: return .repeated(cluster: key.region, position, publishTimeMs: metadata.publishTimeMs)
    case .inFlight, .refused: return Self.undetermined("\(position) of \(key)")
    }
  }

  private static func undetermined(_ what: String) -> Verdict {
    .refuse(BrokerError(.persistence, "Cannot determine whether \(what) is a duplicate: send it again later"))
  }
}

extension ProducerDeduplication.Sequence {
  /// The ids that a message carries; clients say the last one of a batch in its metadata, if at all.
  init(_ metadata: MessageFacts, highest: UInt64?) {
    let first = Int64(bitPattern: metadata.sequenceID)
    let last = max(Int64(bitPattern: metadata.highestSequenceID), Int64(bitPattern: highest ?? 0))
    let chunk = metadata.isChunk ? (metadata.chunkID ?? 0, metadata.numChunksFromMessage ?? 1) : nil
    self.init(first, through: max(first, last), chunk: chunk)
  }
}

extension OriginStamp {
  fileprivate init(_ key: OriginKey, _ position: OriginPosition) {
    self.init(
      region: key.region, incarnation: key.incarnation, ledgerID: position.ledgerID, entryID: position.entryID)
  }
}
