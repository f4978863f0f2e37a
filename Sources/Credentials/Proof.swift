import Inputs

/// What a client shows to say who it is, under Pulsar's name of the method.
package struct Proof: Sendable {
  /// The longest secret, in bytes. One more byte is kept, so that a longer one is recognized and refused.
  static let longest: Int = 32 << 10

  package let method: String
  /// A token, or `user:password`; empty if the certificate of the connection is all.
  package let secret: String

  package init(method: String, secret: some Collection<UInt8>) {
    self.method = String(decoding: method.utf8.prefix(32), as: UTF8.self)
    self.secret = String(decoding: secret.prefix(Self.longest + 1), as: UTF8.self)
  }

  /// From HTTP's `Authorization` field.
  package init(field: String?) {
    let parts = (field ?? "").split(separator: " ", maxSplits: 1)
    let data = parts.last?.trimmed ?? ""
    switch parts.first?.lowercased() {
    case nil: self.init(method: "none", secret: [])
    case "bearer": self.init(method: "token", secret: data.utf8)
    case "basic": self.init(method: "basic", secret: Base64.decode(data) ?? [])
    default: self.init(method: "unknown", secret: [])
    }
  }

  /// For that field.
  package var field: String? {
    method == "token" ? "Bearer \(secret)" : method == "basic" ? "Basic \(Base64.encode(secret.utf8))" : nil
  }

  /// Nil unless it is a well-formed token.
  package var token: Token? { method == "token" ? try? Token(String(secret.trimmed)) : nil }

  /// Whether it is a token that claims to have expired. The signature is not checked.
  package func isExpiredToken(nowMs: Int64) -> Bool {
    (try? Token(String(secret.trimmed)))?.claims.milliseconds("exp").map { $0 <= nowMs } ?? false
  }

  /// By which it is known again without being kept.
  package var fingerprint: [UInt8]? { Digest.of(Array(secret.utf8), "SHA256") }
}
