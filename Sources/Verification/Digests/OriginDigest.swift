import PulsarWire
import LogModel

/// A region in one incarnation.
package struct MessageOrigin: Codable, Hashable, Comparable, Sendable {
  package let region: String
  /// In decimal, because JSON numbers are not exact in this range.
  package let incarnation: String

  package init(region: String, incarnation: UInt64) { (self.region, self.incarnation) = (region, "\(incarnation)") }

  package static func < (a: Self, b: Self) -> Bool { (a.region, a.incarnation) < (b.region, b.incarnation) }
}

/// Up to 4,096 consecutive positions in an origin's log.
package struct DigestBucket: Codable, Hashable, Comparable, Sendable {
  let origin: MessageOrigin
  let start: Position

  init(_ origin: MessageOrigin, _ position: Position) { (self.origin, start) = (origin, Self.start(of: position)) }

  static func start(of position: Position) -> Position {
    Position(ledgerID: position.ledgerID, entryID: position.entryID & ~4095)
  }

  package static func < (a: Self, b: Self) -> Bool { (a.origin, a.start) < (b.origin, b.start) }
}

/// Where and when an entry was stored.
struct EntryPlace: Codable, Hashable, Sendable {
  /// In the origin's log.
  var position: Position
  /// In the log that was read.
  var local: Position
  /// By the origin's clock.
  var storedAtMs: Int64
}

extension EntryPlace {
  /// The stamp of a refilled entry can name this very region, with the position that the entry first had.
  init(_ header: EntryHeader, at local: Position) {
    self.init(position: local, local: local, storedAtMs: header.brokerEntryMetadata?.brokerTimestampMs ?? 0)
    guard let stamp = header.brokerEntryMetadata?.origin else { return }
    position = Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID)
    if stamp.storedAtMs != 0 { storedAtMs = stamp.storedAtMs }
  }
}

/// One entry, or a region's entries in one bucket that have the same recipients.
struct OriginDigest: Codable, Sendable {
  /// Distinguishes a removed schema from a changed message.
  struct SchemaUse: Codable, Sendable {
    let isRemoved: Bool
    let sumWithoutSchema: Fingerprint
  }

  let origin: MessageOrigin
  /// The compared regions in `replicate_to`; nil if the producer set none.
  let recipients: [String]?
  let first: EntryPlace
  var last: EntryPlace
  var messages: Int
  var bytes: Int
  var sum: Fingerprint
  /// The stored entry in Base64, if it was requested for an export.
  var data: String?
  /// Only for a listed entry that has a schema version.
  var schema: SchemaUse?

  var bucket: DigestBucket { DigestBucket(origin, first.position) }

  /// A rebuilt region is owed everything that was published under its name.
  func isAddressed(to region: String) -> Bool { region == origin.region || recipients?.contains(region) != false }
}

extension [OriginDigest] {
  /// Adds later entries of the same bucket.
  mutating func merge(_ later: OriginDigest) {
    guard let index = firstIndex(where: { $0.recipients == later.recipients }) else { return append(later) }
    self[index].last = later.last
    self[index].messages += later.messages
    self[index].bytes += later.bytes
    self[index].sum.add(later.sum)
  }
}
