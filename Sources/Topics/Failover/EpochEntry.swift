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
    // A reset skips to the next cycle without moving any producer.
    guard home.idEpoch > 0 else { return false }
    // A region that stays active after losing the target of a failover skips one epoch on purpose.
    let step: Int64 = home.region == local && home.previous ?? local == local ? 2 : 1
    return (properties[.homeEpoch] ?? 0) < Int64(home.epoch) - step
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
    guard let home = policies.applied[PolicyTable.shared.home] else { return nil }
    guard home.region == local else { return home.region }
    return isSaved(for: home, in: properties) ? nil : home.previous
  }

  private static func part(_ origin: OriginKey) -> String { "\(origin.region)/\(origin.incarnation)" }
}
