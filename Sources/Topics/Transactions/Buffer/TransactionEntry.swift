import Access
import PulsarWire
import TopicLog
import Transactions

/// What the ``TransactionBuffer`` needs to know about an entry of a transaction.
struct TransactionEntry: Hashable, Sendable {
  enum Content: Hashable, Sendable {
    case messages(Int)
    case record(TransactionRecord)
  }

  var id: TransactionID
  var content: Content
  /// The region that wrote it; nil if it was written to this very log.
  var origin: OriginKey?
  /// Its position in that region's log.
  var originPosition: Position?
  var epoch: Int = 0
  var isAtomic: Bool = false
  var isVoid: Bool = false
  var storedAtMs: Int64 = 0

  var isRecord: Bool { if case .record = content { true } else { false } }
}

extension TransactionEntry {
  init(_ content: Content, of id: TransactionID, _ header: BrokerEntryMetadataView) {
    self.init(
      id: id, content: content, origin: header.origin.map { OriginKey(region: $0.region, incarnation: $0.incarnation) },
      originPosition: header.origin.map { Position(ledgerID: $0.ledgerID, entryID: $0.entryID) },
      epoch: header.publishEpoch, isAtomic: header.isAtomic, isVoid: header.isVoid,
      storedAtMs: header.brokerTimestampMs ?? 0)
  }
}

extension TransactionEntry.Content {
  /// Nil if the entry is malformed, or is a record that this release cannot read.
  init?(_ entry: EntryHeader) {
    guard let metadata = try? MessageMetadataView(entry.metadata) else { return nil }
    guard let type: Int32 = metadata.markerType else {
      self = .messages(metadata.facts.messageCount(inBytes: entry.entry.readableBytes - entry.producerBytesOffset))
      return
    }
    let isResume: Bool = TransactionRecord.isResume(metadata)
    guard let record = TransactionRecord(decoding: entry.payload, markerType: type, isResume: isResume) else {
      return nil
    }
    self = .record(record)
  }
}
