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

  private let latest: Start
  /// After this epoch began, the region has missed none, and has not been left behind.
  private let unbrokenSince: Start

  /// The trail of `local` when it replaces the record `old` with `new`.
  package static func extending(_ trail: EpochTrail?, from old: NamespaceHome, to new: NamespaceHome, in local: String)
    -> EpochTrail?
  {
    guard Start(new) != Start(old) else { return trail }
    if new.takeover?.regions.contains(local) == true || new.skipsEpoch(after: Int64(old.epoch), in: local) {
      return EpochTrail(latest: Start(new), unbrokenSince: Start(new))
    }
    return EpochTrail(latest: Start(new), unbrokenSince: trail?.leading(to: old)?.unbrokenSince ?? Start(old))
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
    return known < Int64(epoch) - step
  }
}
