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
  /// When a grant lost an action, by key and action. Only times after the key's stamp are kept, and none is sent.
  package var removedActions: NameMap<[String: Int64]>?

  package init() {}
}

/// The value of one key, with the change that gave it that value.
package struct PolicyEntry: Sendable, Equatable {
  package var key: String
  /// JSON; nil if the key was removed.
  package var value: String?
  package var stamp: PolicyStamp

  package init(key: String, value: String?, stamp: PolicyStamp) {
    (self.key, self.value, self.stamp) = (key, value, stamp)
  }

  package static func == (a: PolicyEntry, b: PolicyEntry) -> Bool {
    Name(a.key) == Name(b.key) && a.value.map(Name.init) == b.value.map(Name.init) && a.stamp == b.stamp
  }

  /// The order is total, so regions converge even if two values have one stamp. A removal wins such a tie.
  func supersedes(_ other: PolicyEntry) -> Bool {
    guard stamp == other.stamp else { return stamp > other.stamp }
    guard let theirs = other.value else { return false }
    return value.map { Name($0) > Name(theirs) } ?? true
  }
}
