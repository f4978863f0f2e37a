import Access
import PulsarWire
import TopicLog
import Transactions

/// What has become of a stored entry. Consumers get only the visible ones.
package enum EntryState: Sendable {
  case visible, undecided, aborted, void, withdrawn
  /// A broker wrote it.
  case record

  /// The state of a message or, for a record, that of its transaction's messages.
  ///
  /// Only recent outcomes tell a void transaction from an aborted one, or cover one that has no messages in the topic.
  init(
    of entry: UnsafeRawBufferPointer, at position: Position, _ buffer: borrowing TransactionBuffer,
    withdrawn: WithdrawnMessages?, isSavingWithdrawal: Bool
  ) {
    guard let stamp = TransactionStamp(entry) else {
      self = withdrawn?.contains(entry, at: position) != true ? .visible : isSavingWithdrawal ? .undecided : .withdrawn
      return
    }
    let outcome: TransactionOutcome = buffer.recent[stamp.id] ?? .committed
    let hidden: EntryState = stamp.isVoid || outcome == .void ? .void : .aborted
    if stamp.isVoid || buffer.aborted.contains(stamp.id) {
      self = hidden
    } else if buffer.open[stamp.id]?.first.position ?? .latest <= position {
      // A repeated marker opens a part again, which says nothing about the entries before it.
      self = .undecided
    } else {
      self = stamp.isRecord && outcome != .committed ? hidden : .visible
    }
  }
}

/// A parsed entry of a ``HistoryReader/Page``.
struct HistoryEntry {
  let stored: LogEntry
  let header: EntryHeader
  let metadata: MessageMetadataView
  /// Never `record`.
  let outcome: EntryState

  init(_ stored: LogEntry, outcome: EntryState) throws {
    (self.stored, self.outcome, header) = (stored, outcome, try EntryHeader.parse(stored.payload))
    metadata = try MessageMetadataView(header.metadata)
  }

  var state: EntryState { metadata.markerType == nil ? outcome : .record }
  var broker: BrokerEntryMetadataView? { header.brokerEntryMetadata }
  /// Nil if it was first stored in this log.
  var origin: OriginKey? { broker?.origin.map { OriginKey(region: $0.region, incarnation: $0.incarnation) } }
  var originPosition: Position {
    broker?.origin.map { Position(ledgerID: $0.ledgerID, entryID: $0.entryID) } ?? stored.position
  }
  var bytes: Int { stored.payload.readableBytes - header.producerBytesOffset }
  var messages: Int { metadata.facts.messageCount(inBytes: bytes) }
  var record: TransactionRecord? {
    metadata.markerType.flatMap { TransactionRecord(decoding: header.payload, markerType: $0) }
  }

  /// A plain message counts as committed and not atomic.
  var disposition: TransactionDisposition {
    guard let broker, broker.transaction != nil else { return .committed(isAtomic: false) }
    if outcome == .visible { return .committed(isAtomic: broker.isAtomic) }
    return outcome == .undecided ? .undecided(isAtomic: broker.isAtomic) : .hidden(isAtomic: broker.isAtomic)
  }

  func isAddressed(to region: String) -> Bool { metadata.replicateTo.map { $0.isEmpty || $0.contains(region) } ?? true }
}
