import Access
import Bytes
import Catalog
import PulsarWire
import TopicLog
import Transactions

/// The part of a topic's writer that judges and follows the SENDs of transactions. On the topic's loop.
struct TransactionalSends: Sendable {
  /// The entries of a run that belong to transactions, by their index in the run.
  typealias Entries = [Int32: TransactionEntry]

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  // MARK: Judging

  /// Admits a client's message, or refuses that of a Pulsar replicator. The entry still lacks its epoch and its time.
  func admit(_ send: PublishRun.Send, of run: PublishRun, from producer: TopicProducer, nowMs: Int64)
    -> Result<TransactionEntry, BrokerError>
  {
    guard producer.kind == .client, topic.configuration.transactionCoordinatorEnabled,
      let id: TransactionID = run.transaction(of: send)
    else { return .failure(.noTransactions) }
    do {
      let begin: TransactionRecord.Begin = try topic.transactions.admit(
        to: id, role: producer.spec.role, adding: topic.sharedPolicies.value.isDeduplicationEnabled ? 0 : nil,
        nowMs: nowMs)
      guard !begin.isAtomic || !send.hasReplicateTo else {
        throw TransactionError(
          .notAllowed, "A message of a transaction cannot list its regions while the namespace has an active region")
      }
      return .success(TransactionEntry(id: id, content: .messages(send.messages), isAtomic: begin.isAtomic))
    } catch {
      return .failure(error as? BrokerError ?? BrokerError(.notAllowed, "\(error)"))
    }
  }

  /// Admits an entry that another region has written in `epoch`. The entry still lacks its origin and its time.
  func admit(replicated send: PublishRun.Send, of run: PublishRun, epoch: Int, nowMs: Int64)
    -> Result<TransactionEntry, BrokerError>
  {
    guard topic.configuration.transactionCoordinatorEnabled, let id: TransactionID = run.transaction(of: send) else {
      return .failure(.noTransactions)
    }
    // No coordinator would ever decide it.
    guard id.coordinator < UInt64(TransactionLimits.coordinators), id.number >> 63 == 0 else {
      return .failure(BrokerError(.notAllowed, "Transaction \(id) has an invalid ID"))
    }
    // The cause of a failure makes no difference to the sender.
    guard let header = try? EntryHeader.parse(run.bytes.subslice(send.body)),
      let content = TransactionEntry.Content(header)
    else { return .failure(BrokerError(.notAllowed, "A record of transaction \(id) is damaged or of a later release")) }
    // This region judges the earlier epochs by what it had when it took over.
    let isVoid: Bool = topic.fence.map { $0.home.region == topic.localCluster && epoch < $0.home.epoch } ?? false
    if !isVoid {
      let desk: TransactionDesk = topic.transactions.desk
      desk.trim(topic, nowMs: nowMs)
      if case .record(.begin) = content, let reason = desk.gate.streamRefusal(opening: id, desk.buffer, nowMs: nowMs) {
        return .failure(.notReady(reason))
      }
    }
    return .success(TransactionEntry(id: id, content: content, isAtomic: true, isVoid: isVoid))
  }

  // MARK: Storing

  /// Adds an admitted SEND to a run for the log, with its transaction in the broker's metadata.
  @inline(never)
  func add(
    _ send: PublishRun.Send, at index: Int32, _ header: BrokerEntryMetadataView, to run: inout EntryRun,
    _ entries: inout Entries
  ) {
    guard let admitted: TransactionEntry = entries[index] else { preconditionFailure("the SEND was not admitted") }
    var header: BrokerEntryMetadataView = header
    (header.transaction, header.isAtomic, header.isVoid) = (admitted.id, admitted.isAtomic, admitted.isVoid)
    run.append(body: send.body, checksum: send.checksum) { header.encode(into: &$0) }
    let entry: TransactionEntry = TransactionEntry(admitted.content, of: admitted.id, header)
    entries[index] = entry
    topic.transactions.desk.push(entry, to: topic)
  }

  /// Tells the buffer of entries that the log has just confirmed.
  /// - Parameter hasMarks: whether a client's entries were deduplicated.
  /// - Returns: the marks that mirroring these entries must not lower, because they fill holes.
  @inline(never)
  func stored(
    _ part: ArraySlice<PendingPublish>, _ entries: Entries, of run: PublishRun, from producer: TopicProducer,
    at first: Position, hasMarks: Bool
  ) -> [(String, ProducerDeduplication.Mark)] {
    var tracksSequences: Bool = producer.kind == .client && hasMarks
    if case .stream(let origin, _) = producer.kind, topic.sharedPolicies.value.isDeduplicationEnabled {
      tracksSequences = origin.region == topic.writer.mirroredRegion
    }
    guard let desk: TransactionDesk = topic.transactionDesk,
      !entries.isEmpty || tracksSequences && !(desk.buffer.holes.isEmpty && desk.refills.isEmpty)
    else { return [] }
    var kept: [(String, ProducerDeduplication.Mark)] = []
    for (offset, pending) in part.enumerated() {
      let entry: TransactionEntry? = entries[pending.indexInRun]
      if let entry {
        desk.stored(entry, at: Position(ledgerID: first.ledgerID, entryID: first.entryID + Int64(offset)))
      }
      guard tracksSequences, entry?.isRecord != true, entry?.isVoid != true else { continue }
      let send: PublishRun.Send = run.sends[Int(pending.indexInRun)]
      let name: String = producer.kind == .client ? producer.name : run.metadata(of: send).producerName
      if desk.stored(send.sequence, of: name, in: entry?.id), producer.kind != .client,
        let mark: ProducerDeduplication.Mark = topic.writer.mark(of: name)
      {
        kept.append((name, mark))
      }
    }
    return kept
  }

  static func records(in part: ArraySlice<PendingPublish>, _ entries: Entries) -> PublishCounters {
    PublishCounters(part.filter { entries[$0.indexInRun]?.isRecord == true }[...])
  }

  func failed(_ part: ArraySlice<PendingPublish>, _ entries: Entries) {
    for pending in part { if let entry = entries[pending.indexInRun] { topic.transactionDesk?.returned(entry) } }
  }
}
