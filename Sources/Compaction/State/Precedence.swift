import PulsarWire
import TopicLog

/// What decides between two messages with the same key.
package enum CompactionOrder: Sendable {
  /// The later one in the log wins, unless it is a late message of an earlier failover epoch.
  case log
  case eventTime
}

/// A message's claim to be the value of its key. It is the same in every region.
package struct Precedence: Equatable, Sendable {
  private var eventTimeMs: Int64 = 0
  /// When and where the origin stored the message. These break ties between event times.
  private var storedAtMs: Int64 = 0
  private var position: Position = .earliest
  /// The failover epoch in which the message was published.
  private(set) var epoch: Int32 = 0
  /// Whether the message was stored after messages of a later epoch.
  private(set) var isLate: Bool = false
  private let order: CompactionOrder

  /// The precedence of an entry. That of a batch's message is ``of(eventTimeMs:)``.
  package init(_ entry: LogEntry, _ order: CompactionOrder) {
    self.order = order
    guard let header: EntryHeader = try? EntryHeader.parse(entry.payload) else { return }
    let broker: BrokerEntryMetadataView = header.brokerEntryMetadata ?? BrokerEntryMetadataView()
    (epoch, isLate) = (Int32(clamping: broker.publishEpoch), broker.overtakenBy != 0)
    guard order == .eventTime, let facts: MessageFacts = try? MessageMetadataView(header.metadata).facts else { return }
    eventTimeMs = facts.eventTimeMs
    position = broker.origin.map { Position(ledgerID: $0.ledgerID, entryID: $0.entryID) } ?? entry.position
    storedAtMs = broker.origin?.storedAtMs ?? broker.brokerTimestampMs ?? 0
    // Pulsar does not say when it stored a message.
    if storedAtMs == 0 { storedAtMs = facts.publishTimeMs }
  }

  package func of(eventTimeMs: Int64) -> Precedence {
    var message: Precedence = self
    if order == .eventTime { message.eventTimeMs = eventTimeMs }
    return message
  }

  /// Whether the message can lose against one that precedes it in the log.
  var canLose: Bool { isLate || order == .eventTime }

  /// Whether the message wins against one that precedes it in the log.
  package func replaces(_ earlier: Precedence) -> Bool { !canLose || rank >= earlier.rank }

  /// Whether the message is of a later epoch and wins, wherever the two are in the log.
  func supersedes(_ other: Precedence) -> Bool { epoch > other.epoch && rank > other.rank }

  private var rank: (Int64, Int32, Int64, Position) { (eventTimeMs, epoch, storedAtMs, position) }
}
