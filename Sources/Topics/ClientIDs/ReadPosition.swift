import Access
import TopicLog

/// A place in one region's log, in terms that every region understands.
///
/// Regions store the entries of different origins in different orders, so the place is one position for each origin.
package struct ReadPosition: Codable, Hashable, Sendable {
  /// A position in the log of the region where an entry was published.
  package struct Mark: Codable, Hashable, Sendable {
    package var region: String
    package var incarnation: UInt64
    package var position: Position

    package init(_ origin: OriginKey, _ position: Position) {
      (region, incarnation, self.position) = (origin.region, origin.incarnation, position)
    }

    var origin: OriginKey { OriginKey(region: region, incarnation: incarnation) }
  }

  /// An origin's entries before its mark precede the place. Nothing is known about an origin without a mark.
  package var unread: [Mark]
  /// The entry at the place.
  package var entry: Mark?

  package init(unread: [Mark] = [], entry: Mark? = nil) { (self.unread, self.entry) = (unread, entry) }
}
