/// Credentials that sign requests. Its description contains none of them.
struct AccessKey: Hashable, Sendable, CustomStringConvertible {
  /// For Azure, the account's name.
  let id: String
  let secret: String
  let sessionToken: String?
  let expiresAtMs: Int64?

  /// Returns nil if the ID or the secret is missing, or if a value cannot be sent in a header.
  init?(id: String?, secret: String?, sessionToken: String? = nil, expiresAtMs: Int64? = nil) {
    guard let id, let secret, !id.isEmpty, !secret.isEmpty,
      (id + (sessionToken ?? "")).utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f })
    else { return nil }
    (self.id, self.secret, self.expiresAtMs) = (id, secret, expiresAtMs)
    self.sessionToken = sessionToken == "" ? nil : sessionToken
  }

  var description: String { "an access key" }
}
