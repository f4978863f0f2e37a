/// What a revocation can refer to in a token. It contains no secret.
package struct TokenIdentity: Codable, Hashable, Sendable {
  /// A digest of the header and the claims. The signature is left out, because a token can have several valid ones.
  package var id: String
  package var jti: String?
  package var role: String?
  package var issuedAtMs: Int64?

  package init(id: String, jti: String? = nil, role: String? = nil, issuedAtMs: Int64? = nil) {
    (self.id, self.jti, self.role, self.issuedAtMs) = (id, jti, role, issuedAtMs)
  }
}
