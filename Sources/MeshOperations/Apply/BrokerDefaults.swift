import Catalog
import JSONCoding

/// What a region's brokers do with stored messages where a namespace has no policy.
struct BrokerDefaults: Sendable {
  private let settings: [String: String]

  init(_ settings: [String: String] = [:]) { self.settings = settings }

  /// In the form of the policy.
  var retention: JSONValue {
    .object([
      "retentionTimeInMinutes": .integer(number("defaultRetentionTimeInMinutes")),
      "retentionSizeInMB": .integer(number("defaultRetentionSizeInMB")),
    ])
  }

  var bundles: Int {
    settings["defaultNumberOfNamespaceBundles"].flatMap { Int($0) } ?? PolicyStore.defaultNumberOfNamespaceBundles
  }

  /// Whether the default that replaces a removed setting discards messages, subscriptions or topics.
  func discards(without key: String) -> Bool {
    if case .backlogQuota? = PolicySyncKey(key) {
      return settings["backlogQuotaDefaultRetentionPolicy"] == BacklogQuota.Policy.consumerBacklogEviction.rawValue
    }
    switch key {
    case "inactiveTopicPolicies": return settings["brokerDeleteInactiveTopicsEnabled"] != "false"
    case "messageTTL": return number("ttlDurationDefaultInSeconds") > 0
    case "subscriptionExpirationTime": return number("subscriptionExpirationTimeMinutes") > 0
    default: return false
    }
  }

  private func number(_ name: String) -> Int64 { settings[name].flatMap { Int64($0) } ?? 0 }
}
