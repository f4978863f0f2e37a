import Access
import Catalog
import TopicLog

/// What a topic saves once in each failover epoch, in the properties of its progress cursor: the epoch, and its cuts.
enum EpochEntry {
  static func isSaved(for home: NamespaceHome, in properties: [String: Int64]) -> Bool {
    properties[.homeEpoch] == Int64(home.epoch) && properties[.homeSinceMs] == home.sinceMs
  }

  /// Whether the topic missed an epoch, which may have been a takeover from its region.
  static func hasMissedEpoch(before home: NamespaceHome, local: String, in properties: [String: Int64]) -> Bool {
    home.skipsEpoch(after: properties[.homeEpoch] ?? 0, in: local)
  }

  /// Whether the topic has stored nothing of a later epoch than the one that it entered last.
  static func hasSlept(_ properties: [String: Int64]) -> Bool {
    properties[.logEpoch] ?? 0 <= properties[.homeEpoch] ?? 0
  }

  /// Whether a topic that enters the epoch of `home` must forget its producers.
  /// - Parameter isSnapshotComplete: no entry follows the snapshot. Nothing says which region such entries were mirrored from.
  static func forgetsProducers(
    entering home: NamespaceHome, _ trail: EpochTrail?, local: String, _ properties: [String: Int64],
    isSnapshotComplete: Bool
  ) -> Bool {
    if home.takeover?.regions.contains(local) == true { return true }
    if let trail = trail?.leading(to: home) {
      let entered: EpochTrail.Start = EpochTrail.Start(
        epoch: properties[.homeEpoch] ?? 0, sinceMs: properties[.homeSinceMs] ?? 0)
      guard trail.isUnbroken(since: entered) else { return true }
      if isSnapshotComplete, hasSlept(properties) { return false }
    }
    return hasMissedEpoch(before: home, local: local, in: properties)
  }

  /// Replaces the entry of an earlier epoch.
  static func write(_ home: NamespaceHome, cuts: [OriginKey: OriginPosition], into properties: inout [String: Int64]) {
    properties.removeAll(.cutLedger)
    properties.removeAll(.cutEntry)
    properties[.homeEpoch] = Int64(home.epoch)
    properties[.homeSinceMs] = home.sinceMs
    for (origin, position) in cuts {
      properties[.cutLedger, .cutEntry, for: part(origin)] = Position(
        ledgerID: position.ledgerID, entryID: position.entryID)
    }
  }

  static func cut(of origin: OriginKey, in properties: [String: Int64]) -> Position? {
    properties[.cutLedger, .cutEntry, for: part(origin)]
  }

  /// The region whose entries after the last snapshot were mirrored. Entering an epoch takes a snapshot.
  static func mirroredRegion(_ policies: EffectivePolicies, local: String, _ properties: [String: Int64]) -> String? {
    guard let home = policies.common.home else { return nil }
    guard !hasMissedEpoch(before: home, local: local, in: properties) else { return nil }
    guard home.region == local else { return home.region }
    return isSaved(for: home, in: properties) ? nil : home.previous
  }

  private static func part(_ origin: OriginKey) -> String { "\(origin.region)/\(origin.incarnation)" }
}
