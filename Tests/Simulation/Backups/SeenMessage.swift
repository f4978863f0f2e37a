import Bytes
import PulsarWire
import TopicLog

/// A message that a log has shown, and what was observed about it. All times but the broker's stamp are true times.
final class SeenMessage: CustomStringConvertible {
  /// What a restore must not change.
  struct Content: Hashable {
    var stampMs: Int64
    let producer: String
    let sequenceID: UInt64
    let publishTimeMs: Int64
    let deliverAtTimeMs: Int64?
    let regions: [String]
    let schemaVersion: ByteBuffer?
    let chunk: Int32?
    let chunks: Int32?
    var batchIndex: Int = 0
    var key: String?
    var eventTimeMs: Int64
    var properties: [MessageProperty]
    var payload: ByteBuffer
  }

  /// By one subscription.
  struct Acknowledgement {
    /// The last time before it was first seen.
    var absentAtMs: Int64 = .min
    /// Nil while it is absent. A crash or a failover can undo it.
    var presentSinceMs: Int64?
    var wasPresent: Bool = false
  }

  let content: Content
  let position: Position
  let epoch: Int
  let isLate: Bool
  let seenAtMs: Int64
  /// The last time at which it was not trimmed.
  var heldAtMs: Int64
  var isTrimmed: Bool = false
  var mayBeWithdrawn: Bool = false
  var acknowledgements: [String: Acknowledgement] = [:]

  private init(_ content: Content, at position: Position, _ broker: BrokerEntryMetadataView, nowMs: Int64) {
    (self.content, self.position, seenAtMs, heldAtMs) = (content, position, nowMs, nowMs)
    (epoch, isLate) = (broker.publishEpoch, broker.overtakenBy != 0)
  }

  /// None for a marker.
  static func all(in entry: LogEntry, nowMs: Int64) throws -> [SeenMessage] {
    guard !entry.isMarker else { return [] }
    let header: EntryHeader = try .parse(entry.payload)
    let metadata = try MessageMetadata(decoding: header.metadata)
    let broker: BrokerEntryMetadataView = header.brokerEntryMetadata ?? .init()
    var content = Content(
      stampMs: broker.brokerTimestampMs ?? 0, producer: metadata.producerName, sequenceID: metadata.sequenceID,
      publishTimeMs: metadata.publishTimeMs, deliverAtTimeMs: metadata.deliverAtTimeMs,
      regions: metadata.replicateTo, schemaVersion: metadata.schemaVersion, chunk: metadata.chunkID,
      chunks: metadata.numChunksFromMessage,
      key: metadata.partitionKey, eventTimeMs: metadata.eventTimeMs, properties: metadata.properties,
      payload: header.payload)
    guard let count = metadata.numMessagesInBatch else {
      return [SeenMessage(content, at: entry.position, broker, nowMs: nowMs)]
    }
    var batch = BatchReader(payload: header.payload, count: Int(count))
    var messages: [SeenMessage] = []
    while let next = try batch.next() {
      guard !next.metadata.compactedOut else { continue }
      (content.batchIndex, content.key, content.payload) = (next.index, next.metadata.partitionKey, next.payload)
      (content.eventTimeMs, content.properties) = (next.metadata.eventTimeMs, next.metadata.properties)
      messages.append(SeenMessage(content, at: entry.position, broker, nowMs: nowMs))
    }
    return messages
  }

  /// In the ``History``.
  var number: Int? {
    ([content.payload] + content.properties.map { ByteBuffer(string: $0.value) }).flatMap(History.numbers).first
  }

  var isDeletion: Bool { content.payload.readableBytes == 0 }

  var description: String {
    "message \(number ?? -1) (key \(content.key ?? "none"), at \(position), stored at \(Stage.show(content.stampMs)))"
  }

  /// A restore gives a late message that it moves another stamp.
  func isCopy(of original: SeenMessage) -> Bool {
    var own: Content = content
    if original.isLate { own.stampMs = original.content.stampMs }
    return own == original.content
  }

  func isAcknowledged(by subscription: String) -> Bool { acknowledgements[subscription]?.presentSinceMs != nil }

  private func isCleared(in bits: [Int64]?) -> Bool { (bits?.first ?? -1) >> content.batchIndex & 1 == 0 }

  func observe(_ cursor: TopicCursor, nowMs: Int64) {
    var state: Acknowledgement = acknowledgements[cursor.name] ?? .init()
    // An acknowledgement in the view includes what compaction has removed before it, which the log can still have.
    let remaining: [[Int64]?] = [cursor.remainingBatchBits(position), cursor.inView.remainingBits(at: position)]
    if cursor.isAcknowledged(position) || cursor.inView.contains(position) || remaining.contains(where: isCleared) {
      (state.presentSinceMs, state.wasPresent) = (state.presentSinceMs ?? nowMs, true)
    } else {
      state.presentSinceMs = nil
      if !state.wasPresent { state.absentAtMs = nowMs }
    }
    acknowledgements[cursor.name] = state
  }
}
