import Catalog

/// Tells a restore from a deletion, which look the same to a replication stream.
package protocol RestoreInquiry: Sendable {
  /// Whether the other region has gone back in time, and its copy of the namespace is not repaired yet.
  func isRestored(_ region: String, in namespace: NamespaceName) async throws -> Bool
  /// Whether it has gone back in time since then by its own clock, even if that is repaired.
  /// - Parameter seconds: a restart within that time counts too. Nil if none does.
  func wasRestored(_ region: String, in namespace: NamespaceName, sinceMs: Int64, orRestartedWithin seconds: Double?)
    async throws -> Bool
  /// The other region has an entry of this one that the log lacks. After a restore, that must be on record before the next
  /// entry moves the watermark past it.
  func noteUnknown(_ entry: Shortfall.Entry, of topic: TopicName, _ sign: SignOfLoss, heldBy region: String)
    async throws
}

/// What a log says about an own entry that it lacks, even if no restore is known.
package enum SignOfLoss: Sendable {
  /// It has had earlier entries, which proves a loss.
  case hole
  /// The entry is from before the broker's start, which may have been from a copy of the disks that lacked the topic.
  case restart
  case none
}

extension Topic {
  package var restoreInquiry: (any RestoreInquiry)? { services.restoreInquiry.withLockedValue { $0 } }
}
