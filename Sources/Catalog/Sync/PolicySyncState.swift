import Bytes
import JSONCoding

/// What policy sync stores with a namespace or a topic. It is in the same record as the policies, so a value and its
/// stamp change in one write.
public struct PolicySyncState: Codable, Hashable, Sendable {
  /// The value that the other regions have for a key that this region overrides.
  package struct Override: Codable, Hashable, Sendable {
    /// JSON; nil if the key is not set there.
    package var shared: String?
  }

  /// Of a namespace: the regions that it is synced between, this one included. Empty while sync is off.
  @Defaulted package var regions: [String] = []
  /// Of a namespace: changes each time that sync is enabled. Nil if it never was.
  package var epoch: Int64?
  /// Of a namespace that was never synced: whether a grant was revoked while it was replicated.
  package var hasRevocations: Bool?
  /// The last change of each key. A key that was removed keeps its stamp, so that an older value cannot return.
  @Defaulted package var stamps: NameMap<PolicyStamp> = [:]
  @Defaulted package var overrides: NameMap<Override> = [:]
  /// Each key's ``PolicyEntry/removedActions``.
  package var removedActions: NameMap<[String: Int64]>?

  package init() {}
}
