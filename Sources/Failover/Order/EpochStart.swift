import Catalog
import LogModel

/// Where a region published a topic partition's first entry of a failover epoch, and what its log had by then.
///
/// It lets other regions translate that region's message IDs while it is down. The names are on the wire.
package struct EpochStart: Codable, Hashable, Sendable {
  /// The last entry of another origin that precedes the start.
  package struct Watermark: Codable, Hashable, Sendable {
    package let origin: OwedEntries.Origin
    package let last: Position

    package init(_ origin: OwedEntries.Origin, last: Position) { (self.origin, self.last) = (origin, last) }
  }

  /// Leaving out an origin only makes a translation repeat its entries.
  package static let maximumWatermarks: Int = 16

  package let epoch: UInt32
  /// The epoch's first entry.
  package let first: Position
  /// The entry before it, which is usually in an earlier ledger.
  package let previous: Position
  package let watermarks: [Watermark]

  package init(epoch: UInt32, first: Position, previous: Position, watermarks: [Watermark]) {
    (self.epoch, self.first, self.previous) = (epoch, first, previous)
    self.watermarks = Array(
      watermarks.filter { NamespaceName.isValidPart($0.origin.region) }
        .sorted { ($0.origin.region, $0.origin.incarnation) < ($1.origin.region, $1.origin.incarnation) }
        .prefix(Self.maximumWatermarks))
  }

  /// Whether a position in the origin's log is the start, or lies after it in the same ledger. Clients also name the place
  /// before an entry by adding 1 to the previous ID, or by subtracting 1 from its own.
  package func adjoins(_ position: Position) -> Bool {
    position > previous && (position.ledgerID == first.ledgerID || position.ledgerID == previous.ledgerID)
  }

  /// Refuses what no region sends.
  func validate() throws(PolicyError) {
    guard previous < first else {
      throw PolicyError(.badRequest, "Invalid epoch start: expected an entry after \(previous), not \(first)")
    }
    guard watermarks.count <= Self.maximumWatermarks,
      watermarks.allSatisfy({ NamespaceName.isValidPart($0.origin.region) })
    else {
      throw PolicyError(
        .badRequest, "Invalid epoch start: expected at most \(Self.maximumWatermarks) origins with valid region names")
    }
  }
}
