import EventLoops
import FoundationEssentials
import PulsarWire

/// A message of the applications, and what is known about it. It sets or deletes a key.
final class Event: CustomStringConvertible, @unchecked Sendable {
  let number: Int
  let partition: Int
  let key: String
  let isDeletion: Bool
  /// Unique to one life of a producer.
  let producer: String
  let schema: RecordSchema?
  let publishedAt: NIODeadline
  var acknowledgedAt: NIODeadline?
  /// The lives of regions that it was sent to, once for each attempt. The last one gave the receipt.
  var attempts: [Int] = []
  /// The failover epochs of those attempts.
  var firstEpoch: Int = .max
  var lastEpoch: Int = 0
  /// The bookies that it has reached, by the life of their region.
  var copies: [Int: Set<String>] = [:]
  /// Whether a forced failover may have left it behind.
  var isLate: Bool = false
  var repeatExcuse: Excuse?
  /// Whether a durable subscription has got it.
  var isConsumed: Bool = false
  /// Whether its producer or its only copy is gone.
  var mayBeLost: Bool = false
  /// Whether the application has deliberately reused a sequence ID.
  var isReplay: Bool = false

  init(
    _ number: Int, partition: Int, key: String, isDeletion: Bool, producer: String, schema: RecordSchema?,
    at time: NIODeadline
  ) {
    (self.number, self.partition, self.key, self.isDeletion) = (number, partition, key, isDeletion)
    (self.producer, self.schema, publishedAt) = (producer, schema, time)
  }

  var description: String { "event \(number) (\(isDeletion ? "deletes" : "sets") \(key), by \(producer))" }
  var mustSurvive: Bool { acknowledgedAt != nil && !mayBeLost && !isReplay }
  /// Neighbors have the same time, so that there are ties.
  var eventTimeMs: Int64 { Int64(1 + number / 4) }
  /// A deletion has no payload, so a property identifies the event.
  var label: MessageProperty { MessageProperty(key: "event", value: History.payload(History.firstOrder + number)) }

  func isStored(in region: RegionLife) -> Bool { copies[region.number]?.count ?? 0 >= 2 }

  /// Whether every table must prefer it to another event of its key. Concurrent events have no required order.
  func supersedes(_ other: Event) -> Bool {
    if firstEpoch > other.lastEpoch { return true }
    let isInOneRegion: Bool = Set(attempts + other.attempts).count == 1
    guard producer == other.producer else { return isInOneRegion && other.acknowledgedAt ?? publishedAt < publishedAt }
    return number > other.number && (isInOneRegion || lastEpoch >= max(1, other.lastEpoch))
  }
}

/// An Avro record with one optional field of its own, so that any two are compatible and different.
struct RecordSchema: Hashable {
  let field: Int

  var text: String { #"{"type":"record","name":"Order","fields":[{"name":"f\#(field)","type":"int","default":0}]}"# }

  var proto: ProtoSchema { .with { ($0.name, $0.type, $0.schemaData) = ("Order", .avro, Data(text.utf8)) } }
}
