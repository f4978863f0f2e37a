import Catalog

/// Properties of topics that their namespace wants as labels of metrics (`allowedTopicPropertyKeysForMetrics`).
enum TopicPropertyLabels {
  /// Labels that metrics of topics have already.
  private static let taken: Set<String> = ["cluster", "namespace", "topic", "subscription", "remote_cluster"]

  /// The labels of one topic, or of a partition of one.
  static func of(_ topic: TopicName, _ policies: PolicyStore) -> [MetricSample.Label] {
    guard let keys = policies.cachedPolicies(for: topic.namespace)?.allowedTopicPropertyKeysForMetrics, !keys.isEmpty
    else { return [] }
    let properties =
      policies.cachedPartitions(of: topic.partitionedTopic)?.properties
      ?? policies.cachedTopicPolicies(for: topic)?.properties ?? [:]
    var used = taken
    return keys.compactMap { key in
      guard let value = properties[key], case let name = name(of: key), used.insert(name).inserted else { return nil }
      return MetricSample.Label(name, value)
    }
  }

  /// A key as a label's name: letters, digits and underscores, and no digit in front.
  static func name(of key: String) -> String {
    let name = String(
      decoding: key.utf8.map { byte -> UInt8 in
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
          UInt8(
            ascii: "0")...UInt8(
            ascii: "9"):
          byte
        default: UInt8(ascii: "_")
        }
      }, as: UTF8.self)
    return name.utf8.first.map { $0 < UInt8(ascii: "A") } ?? true ? "_" + name : name
  }
}
