/// What a coordinator must know about a namespace's failover record, as its own region has it.
package struct NamespaceStanding: Hashable, Sendable {
  /// How the current epoch began in the active region.
  package enum Entry: Sendable {
    /// Every region was drained.
    case drained
    /// A region was left behind, but all that a synchronous quorum has confirmed was collected.
    case collected
    case forced
  }

  package var epoch: Int
  /// Nil if all regions are active.
  package var activeRegion: String?
  /// Whether a failover or an election is in progress.
  package var isFrozen: Bool
  /// Whether this region is the target of that failover or the winner of that election.
  package var isTarget: Bool = false
  /// Judge a part by ``entry(after:)``, because it may be older than the epoch before.
  package var entry: Entry
  /// The latest epoch before this one that is not known to have begun with a drain.
  package var lastForcedEpoch: Int = 0
  package var hasSynchronousQuorum: Bool
  /// Whether this region has the lease of automatic failover now, so that no other can have been elected.
  package var holdsLease: Bool = false
  /// The active region of the epoch before, if there was one. It may have judged what this region has not heard of.
  package var previousRegion: String?
  /// The other regions that the namespace is replicated to, sorted. Needed only with an active region.
  package var peers: [String] = []
  /// The policy `singleNamespaceTransactions`.
  package var refusesOtherNamespaces: Bool = false

  package init(
    epoch: Int = 0, activeRegion: String? = nil, isFrozen: Bool = false, entry: Entry = .drained,
    hasSynchronousQuorum: Bool = false
  ) {
    (self.epoch, self.activeRegion, self.isFrozen) = (epoch, activeRegion, isFrozen)
    (self.entry, self.hasSynchronousQuorum) = (entry, hasSynchronousQuorum)
  }

  /// Without an active region, other regions get no parts of transactions, and pass on no requests.
  var hasEverHadActiveRegion: Bool { epoch > 0 || activeRegion != nil }

  /// How much of an earlier epoch's transactions is known to have reached the active region. A drain does not bring
  /// back what an earlier failover left behind.
  package func entry(after earlierEpoch: Int) -> Entry { earlierEpoch < lastForcedEpoch ? .forced : entry }
}
