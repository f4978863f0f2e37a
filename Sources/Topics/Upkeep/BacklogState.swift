import Bytes
import Catalog

/// What the last checks found out about a topic's backlog: its age, and the quotas that keep producers out.
struct BacklogState {
  /// The policy of each exceeded quota, by quota type.
  private var exceeded: [String: BacklogQuota.Policy] = [:]
  @Rare private(set) var age: BacklogAge?

  /// The policy that applies to a new producer; nil if no quota is exceeded.
  var blockingPolicy: BacklogQuota.Policy? { exceeded.values.first }

  func exceeds(_ type: String) -> Bool { exceeded[type] != nil }

  /// Returns whether the quota was not exceeded before.
  mutating func markExceeded(_ type: String, policy: BacklogQuota.Policy) -> Bool {
    exceeded.updateValue(policy, forKey: type) == nil
  }

  mutating func clear(_ type: String) { exceeded[type] = nil }

  mutating func record(_ reading: BacklogAge) { age = reading }
}
