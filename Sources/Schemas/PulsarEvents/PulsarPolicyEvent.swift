import Bytes
import Catalog
import JSONCoding

/// A message of Pulsar's `__change_events` topic that replaces all global policies of one topic.
package struct PulsarPolicyEvent: Equatable, Sendable {
  private static let globalPrefix: String = "__G__"
  /// Later stamps are computed by adding to earlier ones, which must not overflow.
  private static let validTimesMs: Range<Int64> = 0..<(1 << 53)

  package let topic: TopicName
  /// Empty if the policies were deleted.
  package let fields: PulsarPolicyFields
  package var stamp: PolicyStamp

  package init(topic: TopicName, fields: PulsarPolicyFields, stamp: PolicyStamp) {
    (self.topic, self.fields, self.stamp) = (topic, fields, stamp)
  }

  /// Nil if the message is not about global policies.
  /// - Parameter value: the decoded payload; nil for a tombstone.
  package init?(
    key: String?, value: JSONValue?, schema: AvroCodec? = nil, in namespace: NamespaceName, stamp: PolicyStamp
  ) throws(BrokerError) {
    let key: String = key ?? ""
    let event: NameMap<JSONValue> = value?.eventFields ?? [:]
    let policies: NameMap<JSONValue> = event["topicPoliciesEvent"]?.eventFields["policies"]?.eventFields ?? [:]
    // Older releases of Pulsar use the same key for local and global policies.
    guard key.hasPrefix(Self.globalPrefix) || policies["isGlobal"] == .bool(true),
      event["actionType"] != .string("NONE")
    else { return nil }
    let topic: TopicName = try TopicName(String(key.trimmingPrefix(Self.globalPrefix))).partitionedTopic
    guard topic.namespace == namespace else { throw .badRequest("topic \(topic) is not in namespace \(namespace)") }
    guard Self.validTimesMs.contains(stamp.timeMs) else { throw .badRequest("invalid event time \(stamp.timeMs)") }
    let isDeletion: Bool = event["actionType"] == .string("DELETE")
    self.init(topic: topic, fields: PulsarPolicyFields(isDeletion ? [:] : policies, schema: schema), stamp: stamp)
  }

  package var isDeletion: Bool { fields.values.isEmpty }

  /// The policies that replace `local`. Pulsar also sends a deletion when it deletes its own copy of the topic, which must
  /// neither send this region's messages to more regions nor end their retention.
  package func policies(replacing local: TopicPolicies, from cluster: String) throws -> TopicPolicies {
    var policies: TopicPolicies = try fields.applied(to: local, from: cluster)
    if isDeletion {
      policies.replicationClusters = local.replicationClusters
      policies.retentionPolicies = local.retentionPolicies
    }
    return policies
  }

  package var key: String { Self.globalPrefix + topic.description }

  /// The payload. A removal is an update too, because compaction would drop a tombstone together with its stamp.
  package var value: JSONValue {
    let subject: NameMap<JSONValue> = [
      "domain": .string(topic.domain.rawValue), "tenant": .string(topic.namespace.tenant),
      "namespace": .string(topic.namespace.localName), "topic": .string(topic.localName),
      "policies": .object(fields.values),
    ]
    return .object([
      "actionType": .string("UPDATE"), "eventType": .string("TOPIC_POLICY"), "topicPoliciesEvent": .object(subject),
    ])
  }
}
