import Bytes
import Catalog
import JSONCoding

/// A topic's global policies under the field names of Pulsar's events.
///
/// Policies that are not listed here never cross. Among them are offload policies, which contain credentials, and entry filters
/// and shadow topics, which only Pulsar can validate. Each side keeps its own values of these.
package struct PulsarPolicyFields: Equatable, Sendable {
  private static let sameNames: [String] = [
    "autoSubscriptionCreationOverride", "compactionThreshold", "deduplicationEnabled",
    "deduplicationSnapshotIntervalSeconds", "dispatchRate", "dispatcherPauseOnAckStatePersistentEnabled",
    "inactiveTopicPolicies", "maxConsumerPerTopic", "maxConsumersPerSubscription", "maxMessageSize",
    "maxProducerPerTopic", "maxSubscriptionsPerTopic", "maxUnackedMessagesOnConsumer",
    "maxUnackedMessagesOnSubscription", "messageTTLInSeconds", "persistence", "publishRate", "replicatorDispatchRate",
    "retentionPolicies", "schemaCompatibilityStrategy", "schemaValidationEnforced", "subscribeRate",
    "subscriptionDispatchRate", "subscriptionTypesEnabled",
  ]
  /// Only later releases of Pulsar have these. An event of another release says nothing about them.
  private static let laterNames: [String] = ["subscriptionExpirationTimeInMinutes"]
  private static let delayNames: [(own: String, pulsar: String)] = [
    ("active", "delayedDeliveryEnabled"), ("tickTime", "delayedDeliveryTickTimeMillis"),
    ("maxDeliveryDelayInMillis", "delayedDeliveryMaxDelayInMillis"),
  ]

  package private(set) var values: NameMap<JSONValue>
  private let knownNames: [String]

  /// - Parameter schema: that of the cluster's events; nil if it is unknown.
  package init(_ values: NameMap<JSONValue> = [:], schema: AvroCodec? = nil) {
    self.values = values
    knownNames = Self.sameNames + Self.laterNames.filter { schema?.hasField($0) == true }
  }

  /// The policies that are set, although ``PolicyTable`` lets no other cluster set them.
  package var refusedKeys: [String] {
    PolicyTable.all.map { $0.facts }.filter { $0.arrival == .never }.compactMap { $0.topic?.key }
      .filter { values[$0]?.unlessEmpty != nil }
  }

  /// `local`, with every shared policy as the Pulsar cluster `cluster` has it.
  package func applied(to local: TopicPolicies, from cluster: String) throws -> TopicPolicies {
    var own: NameMap<JSONValue> = try Self.convert(local)
    for name in names(sharedBy: local, with: cluster) { own[name] = values[name]?.unlessEmpty }
    own["backlogQuotaMap"] = values["backLogQuotaMap"]?.unlessEmpty
    var delay: NameMap<JSONValue> = [:]
    for name in Self.delayNames { delay[name.own] = values[name.pulsar] }
    own["delayedDelivery"] = delay["active"] == nil ? nil : .object(delay)
    var rates: NameMap<JSONValue> = [:]
    for (name, value) in values["subscriptionPolicies"]?.eventFields ?? [:] {
      rates[name] = value.eventFields["dispatchRate"]
    }
    own["dispatchRateBySubscription"] = JSONValue.object(rates).unlessEmpty
    return try Self.convert(own)
  }

  /// Replaces every shared policy with that of `local`.
  package mutating func update(from local: TopicPolicies, for cluster: String) throws {
    let own: NameMap<JSONValue> = try Self.convert(local)
    for name in names(sharedBy: local, with: cluster) { values[name] = own[name] }
    for name in Self.delayNames { values[name.pulsar] = own["delayedDelivery"]?.eventFields[name.own] }
    // Pulsar expects its collections to be empty rather than null.
    values["subscriptionTypesEnabled"] = own["subscriptionTypesEnabled"] ?? .array([])
    values["backLogQuotaMap"] = own["backlogQuotaMap"] ?? .object([:])
    let rates: NameMap<JSONValue> = own["dispatchRateBySubscription"]?.eventFields ?? [:]
    values["subscriptionPolicies"] = .object(rates.mapValues { .object(["dispatchRate": $0]) })
    values["isGlobal"] = .bool(true)
  }

  /// Pulsar deletes a topic whose replication clusters leave it out, so such a list stays in Meridian.
  private func names(sharedBy local: TopicPolicies, with cluster: String) -> [String] {
    local.replicationClusters?.contains(cluster) == false ? knownNames : knownNames + ["replicationClusters"]
  }

  private static func convert<Result: Decodable>(_ value: some Encodable) throws -> Result {
    try PolicyJSON.decode(Result.self, from: PolicyJSON.encode(value), what: "global topic policies")
  }
}

extension JSONValue {
  /// The fields of a record or map; empty for any other value.
  var eventFields: NameMap<JSONValue> { if case .object(let fields) = self { fields } else { [:] } }

  fileprivate var unlessEmpty: JSONValue? { self == .array([]) || self == .object([:]) ? nil : self }
}
