import Catalog
import LogModel

/// Which origins' entries of one topic partition a region has yet to send to a destination. The names are on the wire.
package struct OwedEntries: Codable, Hashable, Sendable {
  package struct Origin: Codable, Hashable, Sendable {
    package var region: String
    package var incarnation: UInt64

    package init(region: String, incarnation: UInt64) { (self.region, self.incarnation) = (region, incarnation) }
  }

  package enum Delivery: String, Codable, Sendable {
    /// The region has stored the entries, but does not send them.
    case none
    case sending
    /// The region sends them when a pause or a fault has ended.
    case stalled
    /// The region's own entries, while its policies do not list the destination. `replication enable` may be about to.
    case unlisted
  }

  package struct Holding: Codable, Hashable, Sendable {
    package var origin: Origin
    /// No entry of the holding comes after this position in the origin's log.
    package var last: Position
    package var delivery: Delivery
    /// The destination is owed no entry of the origin from before this epoch.
    package var fromEpoch: Int

    package init(_ origin: Origin, last: Position, _ delivery: Delivery, fromEpoch: Int = 0) {
      (self.origin, self.last, self.delivery, self.fromEpoch) = (origin, last, delivery, fromEpoch)
    }
  }

  private static let maximumBytes: Int = 256 << 10

  /// Of the region that answers.
  package var incarnation: UInt64
  package var holdings: [Holding]
  /// The refill or collection that the answer takes into account.
  package var orderID: Int64?
  /// The topic's destinations if it retains messages, and otherwise empty. Nil without the topic, and from 0.3.0.
  package var retainsFor: [String]?
  /// How long ago the copy was created. Only if the region was asked about itself.
  package var ageMs: Int64?

  package init(incarnation: UInt64, holdings: [Holding] = []) {
    (self.incarnation, self.holdings) = (incarnation, holdings)
  }

  package init(decoding bytes: [UInt8]) throws(PolicyError) {
    self = try Self.decode(bytes, what: "list of owed entries")
  }

  fileprivate static func decode<Value: Decodable>(_ bytes: [UInt8], what: String) throws(PolicyError) -> Value {
    guard bytes.count <= maximumBytes else {
      throw PolicyError(.badRequest, "Invalid \(what): \(bytes.count) bytes, expected at most \(maximumBytes)")
    }
    return try PolicyJSON.decode(Value.self, from: bytes, what: what)
  }
}

/// A stream's request to send the entries of a failover epoch. The destination has confirmed all its earlier entries.
package struct TurnRequest: Codable, Hashable, Sendable {
  package struct MarkNotice: Codable, Hashable, Sendable {
    package let mark: SeriesMark
    package let series: Int64

    package init(_ mark: SeriesMark, series: Int64) { (self.mark, self.series) = (mark, series) }
  }

  package var origin: OwedEntries.Origin
  package var epoch: Int
  /// When the origin stored the next entry.
  package var storedAtMs: Int64
  /// The sender's own answer.
  package var owed: OwedEntries
  /// The regions that the sender replicates the topic to. The destination's own policies may not list them.
  package var regions: [String]
  /// The origin's last start at or before the next entry, if the destination supports epoch starts.
  package var start: EpochStart?
  /// In a series, the origins of ``start`` whose watermarks may differ: their entries were compared, or are trimmed.
  package var settledOrigins: [OwedEntries.Origin]?
  /// The sender's mark, which the destination takes over.
  package var mark: MarkNotice?

  package init(origin: OwedEntries.Origin, epoch: Int, storedAtMs: Int64, owed: OwedEntries, regions: [String] = []) {
    (self.origin, self.epoch, self.storedAtMs) = (origin, epoch, storedAtMs)
    (self.owed, self.regions) = (owed, regions)
  }

  package init(decoding bytes: [UInt8]) throws(PolicyError) {
    self = try OwedEntries.decode(bytes, what: "turn request")
    guard UInt32(exactly: epoch) != nil else {
      throw PolicyError(.badRequest, "Invalid turn request: the epoch \(epoch) is out of range")
    }
    try start?.validate()
    try mark?.mark.validate()
  }

  /// Whether the origin may have had messages before this epoch that the destination lacks.
  package func followsEntries(missingIn destination: String, watermarks: [OwedEntries.Origin: Position]) -> Bool {
    guard let start, start.epoch == epoch, start.watermarks.count < EpochStart.maximumWatermarks else { return true }
    return start.watermarks.contains {
      $0.origin.region != destination && $0.last > watermarks[$0.origin] ?? .earliest
        && settledOrigins?.contains($0.origin) != true
    }
  }
}
