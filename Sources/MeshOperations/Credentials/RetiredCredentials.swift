import Catalog
import MeshHealth

/// Finds shared keys and CAs that a region still accepts although their issuer has given them up.
///
/// Regions normally learn that over their link. But the thief of a CA can answer in the issuer's place, and pass off any key
/// as one that was lost in a rebuild. So `join` asks the issuer itself.
enum RetiredCredentials {
  /// Reads the regions and changes nothing.
  static func removals(among regions: [RegionClient]) async throws -> [RegionChange] {
    var changes: [RegionChange] = []
    for holder in regions {
      let peers: [String: PeerRegion] = try await holder.find(AdminPath.meridian(["peers"])) ?? [:]
      for issuer in regions {
        guard let peer = peers[issuer.name], !peer.authorities.isEmpty else { continue }
        let replicated: [String] = try await holder.ownStatus()?.namespaces.map(\.namespace) ?? []
        for namespace in try Set(peer.namespaces + replicated).sorted().map({ try NamespaceName($0) }) {
          guard let known = try await holder.sharedIssuers(of: namespace)[issuer.name],
            let actual = try await issuer.credentials(of: namespace),
            let corrected = correction(of: known, in: holder.name, by: actual)
          else { continue }
          changes.append(
            try RegionChange(
              holder.name, "stopped accepting the retired keys of \(issuer.name) for \(namespace)", "PUT",
              AdminPath.credentials(namespace, issuer.name), corrected))
        }
      }
    }
    return changes
  }

  /// Nil if `known` has only keys and CAs that the issuer accepts too.
  static func correction(of known: SharedIssuer, in holder: String, by issuer: RegionCredentials) -> SharedIssuer? {
    // A rebuilt region learns of the sharing, and of the keys that it has lost, only from its refill.
    guard issuer.accepted[holder] != nil else { return nil }
    let valid: [IssuedCredentials] = [issuer.offer.credentials] + (issuer.accepted[issuer.name]?.lost ?? [])
    let accepted: Set<String> = Set(valid.flatMap { $0.tokenKeys + $0.authorities })
    func isRetired(_ entry: IssuedCredentials) -> Bool { !accepted.isSuperset(of: entry.tokenKeys + entry.authorities) }
    guard known.all.contains(where: isRetired) else { return nil }
    var corrected: SharedIssuer = known.following(issuer.offer.credentials)
    corrected.lost.removeAll(where: isRetired)
    return corrected
  }
}
