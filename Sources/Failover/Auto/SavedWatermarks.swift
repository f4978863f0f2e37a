/// How far a copy of a topic had stored each origin's messages when it last saved a snapshot.
package struct SavedWatermarks: Codable, Hashable, Sendable {
  private let origins: [RefillTopic.Origin]
  /// False if the copy may have stored more since.
  private let isComplete: Bool

  /// The most topics that one call may ask for.
  package static let topicsPerCall: Int = 1000

  /// For a copy whose snapshot cannot be read.
  package static let unknown: SavedWatermarks = SavedWatermarks(origins: [], isComplete: false)

  package init(origins: [RefillTopic.Origin], isComplete: Bool) {
    self.origins = origins.sorted { ($0.region, $0.incarnation) < ($1.region, $1.incarnation) }
    self.isComplete = isComplete
  }

  /// Whether this copy is known to have every message of these regions that `other` has.
  package func covers(_ other: SavedWatermarks, of regions: Set<String>) -> Bool {
    other.isComplete
      && other.origins.filter { regions.contains($0.region) }.allSatisfy { mark in
        origins.contains {
          $0.region == mark.region && $0.incarnation == mark.incarnation && $0.position >= mark.position
        }
      }
  }
}
