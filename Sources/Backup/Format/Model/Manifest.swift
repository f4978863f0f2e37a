import Catalog
import JSONCoding

/// One round of a series. The names of its fields, and of all types that it and a ``PackIndex`` contain, are the stored format.
package struct Manifest: Codable, Equatable, Sendable {
  package var series: SeriesIdentity
  /// From 1, without gaps.
  package var number: Int64
  package var previous: ManifestName?
  package var writtenAtMs: Int64
  package var keepMs: Int64
  /// Describes the whole series so far, so the newest manifest alone gives the windows.
  package var coverage: SeriesCoverage = .init()
  /// The current policies, without credentials. Nil once the namespace is deleted.
  var policies: NamespacePolicies?
  /// The packs of one topic are in the order in which they were filled.
  @Defaulted var packs: [PackReference] = []
  @Defaulted var deletions: [SavedDeletion] = []
  /// How far the backing region was behind each other region; -1 if that was unknown.
  @Defaulted var inboundLagMs: [String: Int64] = [:]
  /// Since when it has kept up with each other region without interruption. Nil from 0.4.0.
  var inboundCurrentSinceMs: [String: Int64]?
}

/// A series belongs to one namespace in one incarnation of a region.
package struct SeriesIdentity: Codable, Hashable, Sendable {
  /// Random hexadecimal digits.
  package var id: String
  package var namespace: NamespaceName
  package var region: String
  package var incarnation: UInt64
}

package struct SavedDeletion: Codable, Hashable, Sendable {
  /// Nil if the namespace was deleted.
  package var topic: SavedTopicID?
  package var atMs: Int64
}

/// Locates a pack and its index. The header has the salt of the pack's key, so no other object can pass for this one.
struct PackReference: Codable, Hashable, Sendable {
  /// `TIME-RANDOM`.
  var name: String
  var header: SavedBytes
  var index: BlockLocation
  /// The ``SavedBase/firstManifest`` of the base that it belongs to; nil for the pack of a round.
  var base: Int64?

  var size: Int64 { index.range.upperBound }
}

struct BlockLocation: Codable, Hashable, Sendable {
  var offset: UInt32 = 0
  var length: UInt32 = 0

  var range: Range<Int64> { Int64(offset)..<Int64(offset) + Int64(length) }
}
