import JSONCoding

/// The credentials of one region that a namespace accepts. Only a superuser creates such a record.
package struct SharedIssuer: Codable, Hashable, Sendable {
  package static let maximumLost: Int = 3

  /// What the region last reported. Nil in a region's record of itself.
  package var current: IssuedCredentials?
  /// The keys and CAs that the region lost when it was rebuilt, oldest first. Running applications still depend on them.
  @Defaulted package var lost: [IssuedCredentials] = []

  package init(current: IssuedCredentials? = nil, lost: [IssuedCredentials] = []) {
    (self.current, self.lost) = (current, lost)
  }

  package var all: [IssuedCredentials] { (current.map { [$0] } ?? []) + lost }

  /// Applies the region's report. A key that the same incarnation no longer reports was removed on purpose.
  package func following(_ reported: IssuedCredentials) -> SharedIssuer {
    var earlier: [IssuedCredentials] = lost
    var reported: IssuedCredentials = reported
    // The answer may come from a broker that has not seen the latest revocation yet.
    if current?.incarnation == reported.incarnation, let known = current?.revokedTokens,
      known.revision > reported.revokedTokens?.revision ?? 0
    {
      reported.revokedTokens = known
    }
    if let current, current.incarnation != reported.incarnation { earlier.append(current) }
    // What the region has restored follows its rotations and revocations again.
    for index in earlier.indices {
      earlier[index].tokenKeys.removeAll(where: reported.tokenKeys.contains)
      earlier[index].authorities.removeAll(where: reported.authorities.contains)
      earlier[index].revokedTokens = earlier[index].revokedTokens?.subtracting(reported.revokedTokens)
    }
    earlier.removeAll { $0.isEmpty && $0.revokedTokens == nil }
    return SharedIssuer(current: reported, lost: Array(earlier.suffix(Self.maximumLost)))
  }

  /// The record for the issuing region itself, which has its current keys in its files; nil if it needs none.
  package var lostOnly: SharedIssuer? { lost.isEmpty ? nil : SharedIssuer(lost: lost) }
}
