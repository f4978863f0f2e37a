/// The answer to `GET /meridian/v1/revocations`.
package struct RegionRevocations: Codable, Sendable {
  package let region: String
  package let clockMs: Int64
  package var revocations: [Revocation] = []
  /// Those that came with shared credentials, by issuing region.
  package var shared: [String: [Revocation]] = [:]
  /// The fingerprints of its token keys and OpenID issuers.
  package var signers: [String] = []
  /// The keys that verify the tokens it has issued; nil if it also has secret keys or OpenID issuers.
  package var publicKeys: [String]?
  /// The other regions and witnesses that it knows.
  package var peers: [String] = []

  package init(region: String, clockMs: Int64) { (self.region, self.clockMs) = (region, clockMs) }

  package func sharesSigner(with other: RegionRevocations) -> Bool { signers.contains(where: other.signers.contains) }
}
