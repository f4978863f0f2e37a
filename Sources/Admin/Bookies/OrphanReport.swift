import Ledgers
import PulsarWire

/// A ledger that is nobody's, as far as its entries tell: an element of `/api/v1/ledger/orphaned`.
struct OrphanReport: Encodable, Sendable {
  var ledgerId: LedgerID
  /// The topic that it was written for, if it says so.
  var topic: String?
  var entries: Int64
  /// Bytes of their payload.
  var length: Int64?
  /// When its first and its last entry were stored, in ms since 1970.
  var firstMs: Int64?
  var lastMs: Int64?
  /// Who published the first entry.
  var producer: String?
  var bookies: [String]
  /// Whether it holds messages, and not what cursors or other systems store; nil: that could not be looked at.
  var hasMessages: Bool?
  /// Whether metadata name it, though its topic does not.
  var hasMetadata: Bool
  /// Why not all is known.
  var problem: String?
  /// The place in tiered storage, if the bookies do not have all of it.
  var store: String?

  /// Takes what the first and the last entry tell.
  mutating func describe(first: LedgerEntry?, last: LedgerEntry?) {
    length = last?.cumulativeLength ?? length
    guard let sample: LedgerEntry = first ?? last else { return }
    let header = try? EntryHeader.parse(sample.payload)
    let message = header.flatMap { try? MessageMetadataView($0.metadata) }
    hasMessages = message != nil
    guard first != nil, let header, let message else { return }
    topic = header.brokerEntryMetadata?.topic ?? topic
    producer = message.producerName
    firstMs = header.brokerEntryMetadata?.brokerTimestampMs ?? message.publishTimeMs
    lastMs = last.flatMap { try? EntryHeader.parse($0.payload) }?.brokerEntryMetadata?.brokerTimestampMs
  }
}
