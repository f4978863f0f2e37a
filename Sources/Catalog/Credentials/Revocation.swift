import Bytes
import Inputs

/// The revocation of one token, or of the tokens that a role got before some time.
package enum Revocation: Hashable, Sendable, CustomStringConvertible {
  /// `id` is a ``TokenIdentity/id`` or a `jti` claim.
  case token(id: String, expiresAtMs: Int64?)
  /// `kept` are replacements that were issued before the revocation.
  case role(String, issuedBeforeMs: Int64, kept: [TokenIdentity])

  package var description: String {
    switch self {
    case .token(let id, _): "token \(id.shown)"
    case .role(let role, _, _): "the tokens of role \(role.shown)"
    }
  }

  package static func isValid(id: String) -> Bool { id.utf8.count <= 256 && !id.contains(where: \.isWhitespace) }

  package func applies(to token: TokenIdentity) -> Bool {
    switch self {
    case .token(let id, _): Name(id) == Name(token.id) || token.hasJTI(id)
    case .role(let role, _, _): Name(role) == token.role.map(Name.init) && !spares(token)
    }
  }

  /// One revocation with the effect of both; nil if they concern different tokens or roles.
  func merged(with other: Revocation) -> Revocation? {
    switch (self, other) {
    case (.token(let id, let endMs), .token(let otherID, let otherEndMs)) where Name(id) == Name(otherID):
      return .token(id: id, expiresAtMs: [endMs, otherEndMs].compactMap { $0 }.max())
    case (.role(let role, let beforeMs, let kept), .role(let otherRole, let otherBeforeMs, let otherKept))
    where Name(role) == Name(otherRole):
      let added: [TokenIdentity] = otherKept.filter { new in
        new.issuedAtMs ?? .min < max(beforeMs, otherBeforeMs) && !kept.contains { $0.id == new.id }
      }
      return .role(
        role, issuedBeforeMs: max(beforeMs, otherBeforeMs),
        kept: (kept + added).filter { spares($0) && other.spares($0) })
    default: return nil
    }
  }

  /// A token without an issue time counts as old.
  private func spares(_ token: TokenIdentity) -> Bool {
    guard case .role(_, let beforeMs, let kept) = self else { return false }
    return token.issuedAtMs ?? .min >= beforeMs || kept.contains { $0.id == token.id }
  }
}

extension Revocation: Codable {
  private struct Fields: Codable {
    var id: String?
    var expiresAtMs: Int64?
    var role: String?
    var issuedBeforeMs: Int64?
    var kept: [TokenIdentity]?
  }

  package init(from decoder: any Decoder) throws {
    let fields: Fields = try Fields(from: decoder)
    switch (fields.id, fields.role, fields.issuedBeforeMs) {
    case (let id?, nil, nil) where !id.isEmpty && fields.kept == nil:
      self = .token(id: id, expiresAtMs: fields.expiresAtMs)
    case (nil, let role?, let beforeMs?) where !role.isEmpty && beforeMs > 0 && fields.expiresAtMs == nil:
      self = .role(role, issuedBeforeMs: beforeMs, kept: fields.kept ?? [])
    default:
      throw DecodingError.dataCorrupted(
        .init(codingPath: decoder.codingPath, debugDescription: "expected either id, or role and issuedBeforeMs"))
    }
  }

  package func encode(to encoder: any Encoder) throws {
    switch self {
    case .token(let id, let endMs): try Fields(id: id, expiresAtMs: endMs).encode(to: encoder)
    case .role(let role, let beforeMs, let kept):
      try Fields(role: role, issuedBeforeMs: beforeMs, kept: kept.isEmpty ? nil : kept).encode(to: encoder)
    }
  }
}
