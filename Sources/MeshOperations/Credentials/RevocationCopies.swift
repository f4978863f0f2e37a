import AdminClient
import Catalog

/// Plans the copying of revocations between regions with a common token key or OpenID issuer.
///
/// The operator's credentials carry them, because a peer that could add revocations could lock out a region's superusers.
enum RevocationCopies {
  /// Throws if a region would refuse one.
  static func changes(among regions: [RegionClient]) async throws -> [RegionChange] {
    var listings: [RegionRevocations] = []
    for region in regions {
      if let listing: RegionRevocations = try await region.find(RevocationSurvey.path) { listings.append(listing) }
    }
    var changes: [RegionChange] = []
    for missing in MissingRevocations.find(among: listings) {
      guard let region = regions.first(where: { $0.name == missing.region }) else { continue }
      for entry in missing.entries {
        let what: String = "revocation of \(entry) from \(missing.sources.joined(separator: ", "))"
        let change: RegionChange = try RegionChange(
          region.name, "new \(what)", "POST", RevocationSurvey.path + "?storeOnly=true", entry)
        try await rehearse(change, what, in: region)
        changes.append(change)
      }
    }
    return changes
  }

  private static func rehearse(_ change: RegionChange, _ what: String, in region: RegionClient) async throws {
    do {
      _ = try await region.client.send("POST", RevocationSurvey.path, query: ["dryRun": "true"], body: change.body)
    } catch {
      guard error.status == 409 || error.status == 412 else { throw region.failure(error) }
      // The region's further sentences recommend options of `tokens revoke`.
      let reason: Substring = "\(error)".split(separator: ". ").first ?? ""
      throw MeshError(lines: [
        "region \(region.name) has the same token key or OpenID issuer, but refuses the \(what): \(reason).",
        "Replace a revoked token that is in use, or remove revocations with `meridian tokens unrevoke`. "
          + "Then repeat the command.",
      ])
    }
  }
}
