import PulsarWire
import Bytes
import TopicLog

/// What a topic counts with every entry: the index of messages, and what was first published in this region.
struct TopicCounters: Hashable, Sendable {
  /// The index that the next message gets: the number of messages that ever entered the topic.
  var nextIndex: UInt64 = 0
  /// Messages that were first published here.
  var localMessages: UInt64 = 0
  /// Their bytes.
  var localBytes: UInt64 = 0

  mutating func add(messages: Int, bytes: Int, isLocal: Bool) {
    nextIndex &+= UInt64(messages)
    guard isLocal else { return }
    localMessages &+= UInt64(messages)
    localBytes &+= UInt64(bytes)
  }
}

/// Everything a topic knows because of the entries of its log: what is lost with the broker and rebuilt from the log.
///
/// A snapshot is kept at the cursor `pulsar.dedup`, in one record with the cursor's position; the entries after that
/// position complete it. The log alone would do too: a snapshot only saves reading all of it.
struct TopicProgress: Sendable {
  /// Counters after the last entry confirmed.
  var counters = TopicCounters()
  var judge: PublishJudge
  /// The highest failover epoch in the log. It is saved in the cursor's properties, not in the snapshot.
  var logEpoch: Int64 = 0
  /// The highest failover epoch of the local entries that were replayed.
  private(set) var publishedEpoch: UInt32 = 0

  /// Nil unless the log has had transactions.
  var transactions: TransactionBuffer?
  /// Nil unless the namespace shares its message IDs, or is about to.
  var runs: RunIndex?
  /// The intents that a replay has found not to apply.
  private(set) var missedIntents: [TransactionBuffer.Effect] = []

  /// Whether transactions keep the topic loaded, the size of their buffer, the buffer, and a snapshot of ``format``.
  private static let transactionsFormat: UInt8 = 3
  private static let format: UInt8 = 2
  /// Without the times of watermarks.
  private static let formerFormat: UInt8 = 1

  init(counters: TopicCounters, judge: PublishJudge) {
    self.counters = counters
    self.judge = judge
  }

  init(maximumProducers: Int) {
    judge = PublishJudge(deduplication: ProducerDeduplication(maximumProducers: maximumProducers))
  }

  /// The snapshot's bytes. Meant for a moment at which nothing is in flight or what is in flight does not matter: only
  /// what is persisted is written.
  func encode() -> [UInt8] {
    var buffer = ByteBuffer()
    if let transactions {
      let bytes: [UInt8] = transactions.encode()
      buffer.writeBytes([Self.transactionsFormat, transactions.hasWork ? 1 : 0])
      buffer.writeInteger(UInt32(bytes.count))
      buffer.writeBytes(bytes)
    }
    buffer.writeInteger(Self.format)
    buffer.writeInteger(counters.nextIndex)
    buffer.writeInteger(counters.localMessages)
    buffer.writeInteger(counters.localBytes)
    judge.origins.encode(into: &buffer)
    judge.deduplication.encode(into: &buffer)
    // Earlier releases ignore what follows.
    judge.mirror.replicated.encode(into: &buffer, isLast: runs == nil)
    if let runs { buffer.writeBytes(runs.encode()) }
    return Array(buffer.readableBytesView)
  }

  /// Whether a snapshot has an undecided transaction, or committed acknowledgements that are not saved.
  static func hasTransactionWork(inSnapshot bytes: [UInt8]) -> Bool { bytes.starts(with: [transactionsFormat, 1]) }

  /// Reads a snapshot; nil if it is damaged or of a format that this version does not know.
  init?(maximumProducers: Int, snapshot: [UInt8]) {
    var buffer = ByteBuffer(bytes: snapshot)
    if snapshot.first == Self.transactionsFormat {
      guard buffer.readBytes(length: 2) != nil, let size = buffer.readInteger(as: UInt32.self),
        let saved = buffer.readBytes(length: Int(size)).flatMap(TransactionBuffer.init(decoding:))
      else { return nil }
      transactions = saved
    }
    guard let format = buffer.readInteger(as: UInt8.self), format == Self.format || format == Self.formerFormat,
      let index = buffer.readInteger(as: UInt64.self), let messages = buffer.readInteger(as: UInt64.self),
      let bytes = buffer.readInteger(as: UInt64.self),
      let origins = OriginWatermarks(decoding: &buffer, hasTimes: format == Self.format),
      let deduplication = ProducerDeduplication(maximumProducers: maximumProducers, decoding: &buffer),
      let replicated = ReplicatedSequences(decoding: &buffer)
    else { return nil }
    counters = TopicCounters(nextIndex: index, localMessages: messages, localBytes: bytes)
    judge = PublishJudge(deduplication: deduplication, origins: origins)
    judge.mirror.replicated = replicated
    // An index that cannot be read is built again from the log.
    if buffer.readableBytes > 0 { runs = try? RunIndex(decoding: Array(buffer.readableBytesView)) }
  }
}

extension TopicProgress {
  /// Learns from an entry of the log, in the log's order.
  mutating func replay(_ entry: LogEntry, deduplicates: Bool) {
    if runs != nil, !entry.isMarker { runs?.add(RunIndex.Row(entry)) }
    guard let header = try? EntryHeader.parse(entry.payload) else { return }
    var deduplicates: Bool = deduplicates
    let id: TransactionID? = header.brokerEntryMetadata?.transaction
    if let broker = header.brokerEntryMetadata {
      logEpoch = max(logEpoch, Int64(broker.logEpoch))
      if let index = broker.index { counters.nextIndex = UInt64(bitPattern: index) &+ 1 }
      if let messages = broker.localMessages { counters.localMessages = UInt64(bitPattern: messages) }
      if let bytes = broker.localBytes { counters.localBytes = UInt64(bitPattern: bytes) }
      if let id, !replay(header, broker, of: id, at: entry.position) { deduplicates = false }
      if broker.origin?.isRestored ?? broker.isRestored { deduplicates = false }
      if let origin = broker.origin {
        judge.origins.replay(origin)
        guard origin.incarnation != 0, let metadata = try? MessageMetadataView(header.metadata) else { return }
        if metadata.facts.isChunk {
          ChunkContinuity.record(
            metadata, region: origin.region, incarnation: origin.incarnation, storedAtMs: origin.storedAtMs,
            in: &judge.mirror.replicated)
        }
        if deduplicates {
          let name: String = metadata.producerName
          let sequence: ProducerDeduplication.Sequence = .init(metadata.facts, highest: nil)
          var mark: ProducerDeduplication.Mark = .after(sequence)
          if origin.region == judge.mirror.source {
            if transactions?.store(sequence, of: name, in: id) == true, origin.fillsHole {
              mark = judge.deduplication.mark(of: name, filling: sequence)
            }
            judge.deduplication.replaceMark(of: name, with: mark)
          }
          judge.mirror.replicated.record(
            name, mark, region: origin.region, incarnation: origin.incarnation,
            storedAtMs: origin.storedAtMs)
        }
        return
      }
      publishedEpoch = max(publishedEpoch, broker.localEpoch)
    }
    guard let metadata = try? MessageMetadataView(header.metadata) else { return }
    if metadata.facts.isChunk {
      ChunkContinuity.record(
        local: ProducerDeduplication.Sequence(metadata.facts, highest: nil), of: metadata.producerName,
        storedAtMs: header.brokerEntryMetadata?.brokerTimestampMs ?? 0, in: &judge.mirror.replicated)
    }
    guard deduplicates else { return }
    let name: String = metadata.producerName
    let sequence: ProducerDeduplication.Sequence = .init(metadata.facts, highest: nil)
    judge.mirror.replicated.recordLocal(name, storedAtMs: header.brokerEntryMetadata?.brokerTimestampMs ?? 0)
    let kept: ProducerDeduplication.Mark? = markToKeep(after: sequence, of: name, in: id)
    judge.deduplication.replay(name, sequence)
    if let kept { judge.deduplication.raise(name, to: kept) }
  }

  /// Returns whether the entry's sequence IDs count.
  private mutating func replay(
    _ header: EntryHeader, _ broker: BrokerEntryMetadataView, of id: TransactionID, at position: Position
  ) -> Bool {
    if transactions == nil { transactions = TransactionBuffer() }
    // Without such a record its transaction stays undecided, and the coordinator is asked.
    guard let content = TransactionEntry.Content(header) else { return false }
    let entry: TransactionEntry = TransactionEntry(content, of: id, broker)
    var effects: [TransactionBuffer.Effect] = []
    transactions?.store(entry, at: position, effects: &effects)
    for effect in effects {
      switch effect {
      case .missedIntent: missedIntents.append(effect)
      case .ended(_, .void, let part):
        missedIntents += part.intents.filter { $0.origin != nil }.map {
          .missedIntent(at: $0.position, epoch: $0.epoch)
        }
      case .changed, .intent, .ended: break
      }
    }
    return !entry.isRecord && !entry.isVoid
  }

  /// The producer's present mark, if the message fills a hole below it.
  private mutating func markToKeep(
    after sequence: ProducerDeduplication.Sequence, of name: String, in id: TransactionID?
  ) -> ProducerDeduplication.Mark? {
    transactions?.store(sequence, of: name, in: id) == true ? judge.deduplication.mark(of: name) : nil
  }
}
