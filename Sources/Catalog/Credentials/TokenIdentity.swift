import Bytes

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

  /// A numeric claim that is not a 64-bit integer has lost its spelling, so it is compared by value.
  func hasJTI(_ text: String) -> Bool {
    guard let jti else { return false }
    return Name(text) == Name(jti) || Double(text)?.description == jti
  }
}
