import Bytes
import COpenSSL
import EventLoops
import Inputs
import JSONCoding

/// A JSON Web Token, taken apart. Nothing in it may be believed before ``TokenRules/check(_:keys:nowMs:)``.
package struct Token: Sendable {
  package let header: JSONFields
  package let claims: JSONFields
  private let signed: [UInt8]
  private let signature: [UInt8]

  package init(_ text: String) throws(InputError) {
    try Self.checkForm(text)
    let parts = text.split(separator: ".", maxSplits: 3, omittingEmptySubsequences: false)
    guard parts.count == 3, let header = Base64.decode(parts[0]).flatMap(JSONFields.init(json:)),
      let claims = Base64.decode(parts[1]).flatMap(JSONFields.init(json:)), let signature = Base64.decode(parts[2]),
      Base64.encodeForURL(signature) == parts[2]
    else { throw InputError("the token is not a valid JSON Web Token") }
    (self.header, self.claims, self.signature) = (header, claims, signature)
    signed = Array("\(parts[0]).\(parts[1])".utf8)
  }

  /// Identifies the header and the claims as they were signed. Anyone can derive a second valid ECDSA signature.
  package var id: String { Digest.name(of: signed) }
  package var issuedAtMs: Int64? { claims.milliseconds("iat") }
  package var expiresAtMs: Int64? { claims.milliseconds("exp") }

  /// Whether any claim has this value. Which one is the role depends on the settings of a region.
  package func mentions(_ role: String) -> Bool {
    claims.contains { claims.texts($0.key).first.map(Name.init) == Name(role) }
  }

  /// Names the mistakes that would otherwise be reported as an invalid token.
  static func checkForm(_ text: String) throws(InputError) {
    guard text.utf8.count <= Proof.longest else {
      throw InputError("the token is longer than the limit of \(Proof.longest >> 10) KiB")
    }
    guard text.prefix(7).lowercased() != "bearer " else {
      throw InputError("the token starts with `Bearer `; remove that prefix")
    }
  }

  /// Why none of `keys` verifies the signature.
  func signatureProblem(_ keys: [TokenKey]) -> InputError {
    guard let algorithm = header.text("alg").flatMap(TokenAlgorithm.init) else {
      return InputError("the token's algorithm \((header.text("alg") ?? "").shown) is not supported")
    }
    let fits = keys.isEmpty || keys.contains { $0.algorithms.contains(algorithm) }
    return InputError(
      "the token is not signed by a trusted key"
        + (fits ? "" : ": no configured key supports its algorithm \(algorithm.rawValue)"))
  }

  package func isSigned(by key: TokenKey) -> Bool {
    // `crit` names extensions that a reader must know.
    guard header["crit"] == nil, let algorithm = header.text("alg").flatMap(TokenAlgorithm.init) else { return false }
    return key.verifies(signature, of: signed, algorithm)
  }

  /// The text of a new one. It gets the claims `iat` and `jti`, which revocations refer to.
  package static func make(_ claims: JSONFields, key: TokenKey, algorithm: TokenAlgorithm? = nil) throws -> String {
    var (claims, random): (JSONFields, [UInt8]) = (claims, Array(repeating: 0, count: 16))
    guard RAND_bytes(&random, 16) == 1 else { throw InputError("failed to generate a random token id") }
    claims["iat"] = claims["iat"] ?? .integer(WallClock.nowMs() / 1000)
    claims["jti"] = claims["jti"] ?? .string(Digest.name(of: random))
    return try sign(claims, key: key, algorithm: algorithm)
  }

  /// The text of a token with exactly these claims.
  package static func sign(_ claims: JSONFields, key: TokenKey, algorithm: TokenAlgorithm? = nil) throws -> String {
    let algorithm = algorithm ?? key.algorithms[0]
    let text =
      try Base64.encodeForURL(JSON.encode(["alg": algorithm.rawValue])) + "." + Base64.encodeForURL(JSON.encode(claims))
    guard let signature = key.sign(Array(text.utf8), algorithm) else {
      throw InputError("this key cannot sign with \(algorithm.rawValue)", write: key.algorithms[0].rawValue)
    }
    return text + "." + Base64.encodeForURL(signature)
  }
}
