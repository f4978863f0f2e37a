/// The revocations that a region lacks, although it accepts the same tokens as the regions that have them.
package struct MissingRevocations: Sendable {
  package let region: String
  package let sources: [String]
  package let entries: [Revocation]

  /// Once each region has added its entries, none is missing.
  package static func find(among regions: [RegionRevocations]) -> [MissingRevocations] {
    regions.compactMap { MissingRevocations(in: $0, group: group(of: $0, among: regions)) }
  }

  private init?(in own: RegionRevocations, group: [RegionRevocations]) {
    guard group.count > 1 else { return nil }
    let all: RevocationList = RevocationList(merging: group.flatMap(\.revocations))
    let tokens: [Revocation] = all.entries.filter { if case .token = $0 { true } else { false } }
    // Regions drop expired entries at different times, and refuse to keep a token that they have revoked.
    func effective(_ entries: [Revocation]) -> [Revocation] {
      entries.compactMap { (entry: Revocation) -> Revocation? in
        switch entry {
        case .token(_, let endMs): return (endMs ?? .max) < own.clockMs &- RevocationList.marginMs ? nil : entry
        case .role(let role, let beforeMs, let kept):
          let valid: [TokenIdentity] = kept.filter { token in !tokens.contains { $0.applies(to: token) } }
          return .role(role, issuedBeforeMs: beforeMs, kept: valid)
        }
      }
    }
    let present: RevocationList = RevocationList(merging: effective(own.revocations))
    let missing: [Revocation] = effective(all.entries).filter { !present.covers($0) }
    guard !missing.isEmpty else { return nil }
    let holders: [RegionRevocations] = group.filter { !effective($0.revocations).allSatisfy(present.covers) }
    (region, sources, entries) = (own.region, holders.map(\.region).sorted(), missing)
  }

  /// An entry does not record its signer, so a region with two signers connects the regions of both.
  private static func group(of own: RegionRevocations, among regions: [RegionRevocations]) -> [RegionRevocations] {
    var (group, rest): ([RegionRevocations], [RegionRevocations]) = ([own], regions.filter { $0.region != own.region })
    while let index = rest.firstIndex(where: { group.contains(where: $0.sharesSigner) }) {
      group.append(rest.remove(at: index))
    }
    return group
  }
}
