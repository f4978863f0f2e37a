import Statistics
import TopicLog

/// How far one remote region has got in a topic's log.
public struct ReplicatorProgress: Sendable {
  /// The remote region.
  public var region: String
  /// The replicator's cursor. It also passes skipped entries and those for other regions.
  public var passed: Position
  /// The last entry that the region is known to store.
  public var watermark: Position?
  /// The latest ranges of entries that the region will never get.
  public var gaps: [ReplicationGap]
  /// Why the stream is not working; empty while it works.
  public var reason: String
  /// The election term that the region had promised when it confirmed the watermark. Nil if it has not said so to this
  /// replicator: the watermark is from an earlier owner, from a relay, or from a peer without elections.
  package var promised: Int64?
  /// Whether the region has lost entries that it had confirmed, and has not got all of them again.
  package var hasLostEntries: Bool = false
  package var vouched: VouchedRange = VouchedRange()

  /// A report of its parts.
  public init(region: String, passed: Position, watermark: Position?, gaps: [ReplicationGap] = [], reason: String = "")
  {
    (self.region, self.passed, self.watermark, self.gaps, self.reason) = (region, passed, watermark, gaps, reason)
  }
}
