/// The token revocations of one region, with one entry for each token or role.
package struct RevocationList: Codable, Hashable, Sendable {
  /// As JSON. The list must fit into ``IssuedCredentials``, together with the region's keys and CAs.
  package static let maximumBytes: Int = 48 << 10
  /// How long an entry outlives its token, because other brokers have other clocks.
  package static let marginMs: Int64 = 86_400_000
  /// Single tokens cannot use up the space that the revocation of a role needs.
  private static let bytesForRoles: Int = 8 << 10

  /// Grows with every change. It follows the clock, so that it also grows after the metadata has been restored.
  package private(set) var revision: Int64 = 0
  package private(set) var entries: [Revocation] = []

  package init() {}

  package init(merging revocations: [Revocation]) { for revocation in revocations { insert(revocation) } }

  package func revokes(_ token: TokenIdentity) -> Bool { entries.contains { $0.applies(to: token) } }

  /// Whether adding it would revoke no further token.
  package func covers(_ revocation: Revocation) -> Bool { entries.contains { $0.merged(with: revocation) == $0 } }

  /// Never makes a revoked token valid.
  /// - Parameter expiredBeforeMs: the entries of tokens that had expired by then are dropped.
  package mutating func add(_ revocation: Revocation, nowMs: Int64, expiredBeforeMs: Int64) throws {
    guard !covers(revocation) else { return }
    var next: RevocationList = self
    next.entries.removeAll { if case .token(_, let endMs?) = $0 { endMs < expiredBeforeMs } else { false } }
    next.insert(revocation)
    next.revision = max(revision &+ 1, nowMs)
    let reserved: Int = if case .token = revocation { Self.bytesForRoles } else { 0 }
    guard try PolicyJSON.encode(next).count <= Self.maximumBytes - reserved else {
      throw PolicyError(
        .preconditionFailed,
        "The list of revocations is full (\(entries.count) entries). \(reserved > 0 ? "Revoke the role" : "Rotate the key") "
          + "instead, and then remove the entries that are no longer needed with `meridian tokens unrevoke`")
    }
    self = next
  }

  /// Removes the entry for the same token or role. Returns whether there was one.
  package mutating func remove(like revocation: Revocation, nowMs: Int64) -> Bool {
    guard let index = entries.firstIndex(where: { $0.merged(with: revocation) != nil }) else { return false }
    entries.remove(at: index)
    revision = max(revision &+ 1, nowMs)
    return true
  }

  package mutating func formUnion(_ other: RevocationList) {
    guard other != self else { return }
    if entries.isEmpty { entries = other.entries } else { for entry in other.entries { insert(entry) } }
    revision = max(revision, other.revision)
  }

  /// Nil if `other` covers every entry.
  func subtracting(_ other: RevocationList?) -> RevocationList? {
    var rest: RevocationList = self
    rest.entries.removeAll { other?.covers($0) == true }
    return rest.entries.isEmpty ? nil : rest
  }

  private mutating func insert(_ revocation: Revocation) {
    for index in entries.indices {
      guard let merged = entries[index].merged(with: revocation) else { continue }
      entries[index] = merged
      return
    }
    entries.append(revocation)
  }
}
