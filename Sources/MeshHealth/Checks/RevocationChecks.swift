import Catalog

/// Checks that regions with a common token key or OpenID issuer have the same revocations.
struct RevocationChecks {
  let answers: [String: Result<RegionRevocations, InspectionFacts.Failure>]

  var findings: [Finding] {
    let listings: [RegionRevocations] = answers.sorted { $0.key < $1.key }.compactMap { try? $0.value.get() }
    return MissingRevocations.find(among: listings).map(finding) + unchecked(given: listings)
  }

  private func finding(_ missing: MissingRevocations) -> Finding {
    let more: String = missing.entries.count > 1 ? " and \(missing.entries.count - 1) more" : ""
    return Finding(
      .revocations, .critical, of: .init(region: missing.region),
      "accepts \(missing.entries[0])\(more), revoked in \(missing.sources.joined(separator: ", "))",
      remedy: "These regions have a common token key or OpenID issuer. To copy the revocations, repeat "
        + "`meridian mesh apply` or `meridian join`. To remove one, run `meridian tokens unrevoke` in each region.")
  }

  private func unchecked(given listings: [RegionRevocations]) -> [Finding] {
    let revoking: [RegionRevocations] = listings.filter { !$0.revocations.isEmpty }
    var names: Set<String> = Set(revoking.flatMap(\.peers))
    for case (let name, .failure(let failure)) in answers where answers.count > 1 && failure.httpStatus != 404 {
      names.insert(name)
    }
    names.subtract(listings.map(\.region))
    guard !names.isEmpty else { return [] }
    return [
      Finding(
        .unchecked, .notice, "the token revocations of \(names.sorted().joined(separator: ", ")) were not compared",
        remedy:
          "If regions have a common token key or OpenID issuer, run the command with a superuser's context for each.")
    ]
  }
}
