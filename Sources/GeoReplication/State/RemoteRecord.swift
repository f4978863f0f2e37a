import Statistics

/// What a replicator knows about the remote copy of its topic, besides positions. It is saved with the cursor.
public struct RemoteRecord: Sendable, Equatable {
  /// The incarnation that the last stream led to; nil for Apache Pulsar, and before the first stream.
  public var incarnation: UInt64?
  /// Whether a Pulsar cluster may have been sent an entry.
  public var hasBegun: Bool
  /// Whether the replicator has been idle since the last stream, so that the region may have deleted its copy as inactive.
  public var wasIdle: Bool
  /// Whether the replicator became idle only to unload a topic that this region needs. A missing copy is then a gap.
  public var expectsCopy: Bool
  /// The entries that the region will never get.
  public var gaps: ReplicationGaps

  /// A record of its parts.
  public init(
    incarnation: UInt64? = nil, hasBegun: Bool = true, wasIdle: Bool = false, expectsCopy: Bool = false,
    gaps: ReplicationGaps = ReplicationGaps()
  ) {
    (self.incarnation, self.hasBegun, self.wasIdle, self.gaps) = (incarnation, hasBegun, wasIdle, gaps)
    self.expectsCopy = expectsCopy
  }

  /// Whether `current` is a Meridian incarnation to which no stream has been opened yet.
  public func isNew(_ current: UInt64?) -> Bool { current != nil && current != incarnation }
}
