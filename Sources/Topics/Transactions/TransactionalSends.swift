import Access
import Bytes
import Catalog
import PulsarWire
import TopicLog
import Transactions

/// The part of a topic's writer that follows the admitted SENDs of transactions into the log. On the topic's loop.
struct TransactionalSends: Sendable {
  /// The entries of a run that belong to transactions, by their index in the run.
  typealias Entries = [Int32: TransactionEntry]

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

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
  @inline(never)
  func stored(
    _ part: ArraySlice<PendingPublish>, _ entries: Entries, of run: PublishRun, from producer: TopicProducer,
    at first: Position, hasMarks: Bool
  ) {
    var tracksSequences: Bool = producer.kind == .client && hasMarks
    if case .stream(let origin, _) = producer.kind, topic.sharedPolicies.value.isDeduplicationEnabled {
      tracksSequences = origin.region == topic.writer.mirroredRegion
    }
    guard let desk: TransactionDesk = topic.transactionDesk,
      !entries.isEmpty || tracksSequences && !(desk.buffer.holes.isEmpty && desk.refills.isEmpty)
    else { return }
    for (offset, pending) in part.enumerated() {
      let entry: TransactionEntry? = entries[pending.indexInRun]
      if let entry {
        desk.stored(entry, at: Position(ledgerID: first.ledgerID, entryID: first.entryID + Int64(offset)))
      }
      guard tracksSequences, entry?.isRecord != true, entry?.isVoid != true else { continue }
      let send: PublishRun.Send = run.sends[Int(pending.indexInRun)]
      let name: String = producer.kind == .client ? producer.name : run.metadata(of: send).producerName
      if desk.stored(send.sequence, of: name, in: entry?.id), producer.kind != .client,
        run.origin(of: send)?.fillsHole == true
      {
        topic.writer.noteMirroredHoleFilled(at: run.step(at: Int(pending.indexInRun)).position)
      }
    }
  }

  static func records(in part: ArraySlice<PendingPublish>, _ entries: Entries) -> PublishCounters {
    PublishCounters(part.filter { entries[$0.indexInRun]?.isRecord == true }[...])
  }

  func failed(_ part: ArraySlice<PendingPublish>, _ entries: Entries) {
    for pending in part { if let entry = entries[pending.indexInRun] { topic.transactionDesk?.returned(entry) } }
  }
}
