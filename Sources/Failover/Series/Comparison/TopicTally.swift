import LogModel
import Statistics

/// The counters of one region's copy of a topic. A topic that does not exist has the default values.
package struct TopicTally: Codable, Hashable, Sendable {
  /// An incarnation of a region, or a Pulsar cluster.
  package struct Origin: Codable, Hashable, Comparable, Sendable {
    package let region: String
    /// In decimal, because JSON numbers are not exact in this range.
    private let incarnation: String

    package init(region: String, incarnation: UInt64) { (self.region, self.incarnation) = (region, "\(incarnation)") }

    package static func < (a: Self, b: Self) -> Bool { (a.region, a.incarnation) < (b.region, b.incarnation) }
  }

  /// A durable subscription.
  package struct Subscription: Codable, Hashable, Sendable {
    package let name: String
    package let isReplicated: Bool
    /// Rises with each reset.
    package var generation: Int64 = 0
    /// Where and when its start was chosen.
    package var startedIn: String = ""
    package var startedAtMs: Int64 = 0

    package init(name: String, isReplicated: Bool) { (self.name, self.isReplicated) = (name, isReplicated) }
  }

  package let origin: Origin
  /// The last entry, even if it has been trimmed.
  package var end: Position = .earliest
  package var trimmedThrough: Position = .earliest
  /// Both count all messages and records since the topic was created, whether they are visible or not.
  package var published: UInt64 = 0
  package var received: UInt64 = 0
  package var watermarks: [Origin: Position] = [:]
  /// In the target of a forced failover, the watermarks at that time.
  package var cuts: [Origin: Position] = [:]
  /// By the region that published them, the entries that some region is known not to have received.
  package var gaps: [String: [ReplicationGap]] = [:]
  package var destinations: [String] = []
  /// Whether a forced failover may have hidden a transaction that another region shows.
  package var mayHaveVoidMessages: Bool = false
  package var subscriptions: [Subscription] = []
  /// The highest epoch in their message IDs.
  package var level: Int = 0
  /// The last message was published in this epoch or later; nil if that is not known.
  package var lastEpoch: Int?

  package init(of origin: Origin) { self.origin = origin }

  var region: String { origin.region }

  func watermark(of other: Origin) -> Position { other == origin ? end : watermarks[other] ?? .earliest }
}
