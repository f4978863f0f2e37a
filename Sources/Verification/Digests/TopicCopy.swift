import Catalog
import LogModel
import Statistics

/// The state of one topic partition in one region. A topic that does not exist there is an empty copy.
package struct TopicCopy: Codable, Sendable {
  package struct Watermark: Codable, Sendable {
    let origin: MessageOrigin
    let position: Position

    package init(_ origin: MessageOrigin, _ position: Position) { (self.origin, self.position) = (origin, position) }
  }

  /// The replication of this region's own messages to another region.
  package struct Destination: Codable, Sendable {
    /// The replication cursor; nil if there is none.
    package var passed: Position?
    /// The last entry that the destination confirmed.
    package var confirmed: Position?
    package var gaps: [ReplicationGap] = []
    /// Why the stream is not working.
    package var problem: String?

    package init() {}
  }

  package struct Table: Codable, Equatable, Sendable {
    /// Whether compaction keeps the topic's keys in this region.
    let isCompacted: Bool
    let horizon: Position

    package init(isCompacted: Bool, horizon: Position) { (self.isCompacted, self.horizon) = (isCompacted, horizon) }
  }

  package let origin: MessageOrigin
  package var hasNamespace: Bool = true
  package var exists: Bool = false
  /// Whether a residency rule keeps the messages of other regions out.
  package var isDenied: Bool = false
  /// Whether a compacted view can hold messages that the log no longer has.
  package var hasCompactedHistory: Bool = false
  /// Nil if the region's release cannot list its table.
  package var table: Table?
  /// The last entry that can be read.
  package var end: Position = .earliest
  /// The last stored entry, if an undecided transaction holds back the entries after `end`.
  package var storedEnd: Position?
  package var entries: Int = 0
  /// For the local origin, this includes the end of the log.
  package var watermarks: [Watermark] = []
  package var destinations: [String: Destination] = [:]
  package var inboundGaps: [String: [ReplicationGap]] = [:]
  /// Nil if the region's release does not report them.
  package var schemas: SchemaSummary?
  package var retention: RetentionState = RetentionState()

  /// - Parameter plan: nil if the region lacks the namespace.
  package init(origin: MessageOrigin, plan: ReplicationPlan?) {
    (self.origin, hasNamespace, isDenied) = (origin, plan != nil, plan?.isLocalDenied == true)
    for region in plan?.remoteClusters ?? [] { destinations[region] = Destination() }
  }

  func watermark(of origin: MessageOrigin) -> Position {
    watermarks.lazy.filter { $0.origin == origin }.map(\.position).max() ?? .earliest
  }
}

/// One page of the topics that a region has to verify.
package struct VerifyListing: Codable, Sendable {
  package let origin: MessageOrigin
  /// The regions that it has a cluster record for.
  package let clusters: [String]
  /// The regions that it replicates the namespace to; nil if it lacks the namespace.
  package var destinations: [String]?
  package var topics: [TopicName] = []
  /// The topic after which the next page starts; nil on the last page.
  package var next: TopicName?

  package init(origin: MessageOrigin, clusters: [String]) { (self.origin, self.clusters) = (origin, clusters) }
}
