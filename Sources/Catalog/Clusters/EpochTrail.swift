/// What the failover epochs that a region has seen mean for its producers' sequence IDs. Each region keeps its own, so that a
/// topic can stay unloaded through any number of epochs.
///
/// Brokers load a topic in the background only if entries follow its snapshot, or if it has entries of an epoch that it
/// has not entered.
package struct EpochTrail: Codable, Hashable, Sendable {
  /// Separated regions can begin the same epoch at different times.
  package struct Start: Codable, Hashable, Comparable, Sendable {
    private let epoch: Int64
    private let sinceMs: Int64

    package init(epoch: Int64, sinceMs: Int64) { (self.epoch, self.sinceMs) = (epoch, sinceMs) }

    init(_ home: NamespaceHome) { self.init(epoch: Int64(home.epoch), sinceMs: home.sinceMs) }

    package static func < (a: Start, b: Start) -> Bool { (a.epoch, a.sinceMs) < (b.epoch, b.sinceMs) }
  }

  /// How an epoch began, as far as this region knows.
  package enum Entry: String, Codable, Sendable {
    /// The active region got everything that the others had.
    case drained
    /// It got everything that a synchronous quorum had confirmed.
    case collected
    case forced
  }

  private let latest: Start
  /// After this epoch began, the region has missed none, and has not been left behind.
  private let unbrokenSince: Start
  /// Both are nil if an earlier release has written the trail.
  private let entry: Entry?
  private let lastForcedEpoch: Int?

  /// The trail of `local` when it replaces the record `old` with `new`.
  /// - Parameter entry: what the writer knows and the records do not show.
  package static func extending(
    _ trail: EpochTrail?, from old: NamespaceHome, to new: NamespaceHome, in local: String, entry: Entry? = nil
  ) -> EpochTrail? {
    guard Start(new) != Start(old) else { return trail }
    let isBroken: Bool =
      new.takeover?.regions.contains(local) == true || new.skipsEpoch(after: Int64(old.epoch), in: local)
    let skipped: Int? = new.sharedIDs?.skippedEpochs
    let isNext: Bool = new.previous == old.region && (new.epoch == old.epoch + 1 + (skipped ?? 0) || new.idEpoch == 0)
    // An active region that begins an epoch by itself may have lost its data.
    let isRestart: Bool = new.region != local && new.region == new.previous && new.idEpoch > 0 && skipped == nil
    let isDrained: Bool = new.takeover == nil && new.region != nil && new.epoch > old.epoch && !isRestart
    return EpochTrail(
      latest: Start(new), unbrokenSince: isBroken ? Start(new) : trail?.leading(to: old)?.unbrokenSince ?? Start(old),
      entry: entry ?? (isDrained ? .drained : .forced),
      lastForcedEpoch: isNext ? lastUndrainedEpoch(of: old, trail) : new.epoch - 1)
  }

  /// How the epoch of `home` began, and the latest earlier epoch that is not known to have begun with a drain.
  package static func beginning(of home: NamespaceHome, _ trail: EpochTrail?) -> (entry: Entry, lastForcedEpoch: Int) {
    guard home.epoch > 0 else { return (.drained, 0) }
    let known: EpochTrail? = trail?.leading(to: home)
    return (known?.entry ?? .forced, known?.lastForcedEpoch ?? home.epoch - 1)
  }

  /// The latest epoch, including that of `home`, that is not known to have begun with a drain.
  package static func lastUndrainedEpoch(of home: NamespaceHome, _ trail: EpochTrail?) -> Int {
    let (entry, lastForced): (Entry, Int) = beginning(of: home, trail)
    return entry == .drained ? lastForced : home.epoch
  }

  /// Nil if the trail ends elsewhere, because an earlier release has stored `home`.
  package func leading(to home: NamespaceHome) -> EpochTrail? { latest == Start(home) ? self : nil }

  /// Whether the sequence IDs that a topic had in that epoch are still valid.
  package func isUnbroken(since start: Start) -> Bool { start >= unbrokenSince }
}

extension NamespaceHome {
  /// Whether an epoch lies between `known` and this one. It may have been a takeover from `local`.
  package func skipsEpoch(after known: Int64, in local: String) -> Bool {
    // A reset skips to the next cycle without moving any producer.
    guard idEpoch > 0 else { return false }
    // A region that stays active after losing the target of a failover skips one epoch on purpose.
    let step: Int64 = region == local && previous ?? local == local ? 2 : 1
    return known < Int64(epoch - (sharedIDs?.skippedEpochs ?? 0)) - step
  }
}
