import Bytes
import Inputs

/// What a token must say, and which role it then proves.
package struct TokenRules: Equatable, Sendable {
  package var roleClaim = "sub"
  package var audienceClaim = "aud"
  /// It must be meant for one of these, unless there are none.
  package var audiences: [String] = []
  /// By how much its maker's clock may differ.
  package var leewaySeconds = 0

  package init() {}

  package func check(_ token: Token, keys: [TokenKey], nowMs: Int64) throws(InputError) -> (role: String, endMs: Int64?)
  {
    guard keys.contains(where: token.isSigned) else { throw token.signatureProblem(keys) }
    return try checkClaims(of: token, nowMs: nowMs)
  }

  package func role(of token: Token) -> String? { token.claims.texts(roleClaim).first }

  /// For a token whose signature has been verified.
  package func checkClaims(of token: Token, nowMs: Int64) throws(InputError) -> (role: String, endMs: Int64?) {
    let (claims, leeway) = (token.claims, Int64(leewaySeconds) * 1000)
    for name in ["exp", "nbf"] where claims[name] != nil && claims.milliseconds(name) == nil {
      throw InputError("the token's \(name) claim is not a valid timestamp")
    }
    let endMs = claims.milliseconds("exp").map { $0 + leeway }
    guard nowMs < endMs ?? .max else { throw InputError("the token has expired") }
    guard claims.milliseconds("nbf") ?? 0 <= nowMs + leeway else { throw InputError("the token is not valid yet") }
    guard
      audiences.isEmpty || claims.texts(audienceClaim).map(Name.init).contains(where: audiences.map(Name.init).contains)
    else {
      throw InputError("the token was issued for a different audience")
    }
    guard let role = role(of: token), !role.isEmpty else {
      throw InputError("the token has no role in its \(roleClaim) claim")
    }
    return (role, endMs)
  }
}
