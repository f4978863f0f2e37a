import Catalog
import Credentials
import EventLoops
import Inputs

extension TokenIdentity {
  private static let leastLeewaySeconds: Int = 5

  /// An issue time in the future, such as one in milliseconds, is left out: it does not show that the token is new.
  package init(_ token: Token, role: String?, leewaySeconds: Int = 0) {
    let latestMs: Int64 = WallClock.nowMs() + 1000 * Int64(max(leewaySeconds, Self.leastLeewaySeconds))
    let jti: String? =
      switch token.claims["jti"] {
      case .integer(let whole): "\(whole)"
      case .number(let number): "\(number)"
      default: token.claims.text("jti")
      }
    self.init(id: token.id, jti: jti, role: role, issuedAtMs: token.issuedAtMs.flatMap { $0 <= latestMs ? $0 : nil })
  }
}

extension RevocationList {
  /// - Parameter role: nil if only the revocations of single tokens apply.
  func check(_ proof: Proof, role: String?, leewaySeconds: Int) throws(InputError) {
    guard !entries.isEmpty, let token = proof.token else { return }
    var identity: TokenIdentity = TokenIdentity(token, role: role, leewaySeconds: leewaySeconds)
    guard revokes(identity) else { return }
    identity.issuedAtMs = token.issuedAtMs
    guard !revokes(identity) else { throw InputError("the token has been revoked") }
    throw InputError("the token has been revoked with its role, because its iat claim is in the future")
  }
}

extension AccessConfiguration {
  /// By how much the clock of any issuer may differ.
  package var leewaySeconds: Int { max(tokens.leewaySeconds, openID.rules.leewaySeconds) }

  /// What a token claims to be, without checking it; nil for other proofs.
  package func identity(of proof: Proof) -> TokenIdentity? {
    guard let token = proof.token else { return nil }
    let rules: TokenRules = token.claims.text("iss").map(openID.issuers.has) == true ? openID.rules : tokens
    return TokenIdentity(token, role: rules.role(of: token), leewaySeconds: leewaySeconds)
  }
}
