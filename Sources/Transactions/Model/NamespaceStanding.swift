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
  package var entry: Entry
  package var hasSynchronousQuorum: Bool

  package init(
    epoch: Int = 0, activeRegion: String? = nil, isFrozen: Bool = false, entry: Entry = .drained,
    hasSynchronousQuorum: Bool = false
  ) {
    (self.epoch, self.activeRegion, self.isFrozen) = (epoch, activeRegion, isFrozen)
    (self.entry, self.hasSynchronousQuorum) = (entry, hasSynchronousQuorum)
  }
}
