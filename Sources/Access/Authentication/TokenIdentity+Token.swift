import Catalog
import Credentials
import Inputs

extension TokenIdentity {
  package init(_ token: Token, role: String?) {
    self.init(id: token.id, jti: token.claims.text("jti"), role: role, issuedAtMs: token.issuedAtMs)
  }
}

extension RevocationList {
  /// - Parameter role: nil if only the revocations of single tokens apply.
  func check(_ proof: Proof, role: String?) throws(InputError) {
    guard !entries.isEmpty, let token = proof.token, revokes(TokenIdentity(token, role: role)) else { return }
    throw InputError("the token has been revoked")
  }
}

extension AccessConfiguration {
  /// What a token claims to be, without checking it; nil for other proofs.
  package func identity(of proof: Proof) -> TokenIdentity? {
    guard let token = proof.token else { return nil }
    let rules: TokenRules = token.claims.text("iss").map(openID.issuers.has) == true ? openID.rules : tokens
    return TokenIdentity(token, role: rules.role(of: token))
  }
}
