import Bytes
import Catalog
import JSONCoding
import MeshOperations
import Testing

/// Writes random policies and grants straight into the records of regions.
struct RandomMesh: RandomNumberGenerator {
  /// Text that YAML, a URL or `String` could take for something else.
  private static let names = [
    "shop", "no", "~", "null", "<<", "007", "1e3", "a: b", "a, b", "#x", "*x", "? x", " x ", "a/b", "%2F", "\"\\",
    "\u{E9}", "e\u{301}", "\u{301}", "\u{1F600}", "\u{FFFD}", "\u{2028}", "\\ud83d\\ude00",
    String(repeating: "\u{A0}", count: 110),
  ]
  /// Each policy gets one of those that its type and its checks accept.
  private static let samples = [
    "true", "false", "3", "7200", #""Prefix""#, #""latest""#, #""BACKWARD""#, #"["eu","us"]"#,
    #"["Failover","Shared"]"#,
    #"{"regions":2}"#, #"{"bytesPerSecond":5000}"#, #"{"maxBytes":1073741824,"action":"hold"}"#,
    #"{"publishThrottlingRateInMsg":5}"#, #"{"dispatchThrottlingRateInByte":9}"#, #"{"no":{"ratePeriodInSecond":2}}"#,
    #"{"subscribeThrottlingRatePerConsumer":4}"#, #"{"bookkeeperAffinityGroupPrimary":"01"}"#,
    #"{"bookkeeperEnsemble":3,"bookkeeperWriteQuorum":2,"bookkeeperAckQuorum":2,"managedLedgerMaxMarkDeleteRate":0.5}"#,
    #"{"retentionTimeInMinutes":90,"retentionSizeInMB":-1}"#, #"{"retentionTimeInMinutes":-1,"retentionSizeInMB":-1}"#,
    #"{"maxInactiveDurationSeconds":5}"#, #"{"tickTime":5,"active":true}"#, #"{"allowAutoTopicCreation":false}"#,
    #"{"allowAutoSubscriptionCreation":true}"#, #"{"entryFilterNames":"1"}"#,
    #"{"keepSeconds":60}"#, #"{"to":"s3://vault/a b","keyFile":"/k: 1","keepMs":1500,"location":"007"}"#,
  ]
  private static let ofNamespaces = choices(DeclaredPolicy.all)
  private static let ofTopics = choices(DeclaredPolicy.ofTopics)

  var state: UInt64

  mutating func next() -> UInt64 {
    state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
    return state ^ (state >> 29)
  }

  /// The regions share some values, and each has some of its own.
  mutating func fill(_ mesh: StoringMesh, namespace: String) throws {
    let shared = next()
    for region in [mesh.us, mesh.eu] {
      var common = RandomMesh(state: shared)
      try common.fill(namespace, &region.state, in: region.name)
      if chance(2) { try fill(namespace, &region.state, in: region.name) }
    }
  }

  private static func choices(_ policies: [DeclaredPolicy]) -> [String: [JSONValue]] {
    let values = samples.compactMap { try? PolicyJSON.decode(JSONValue.self, from: Array($0.utf8), what: "sample") }
    return policies.reduce(into: [:]) { choices, policy in
      choices[policy.facts.summary] =
        policy.key == OffloadDeclaration.key
        ? [.object(["s3ManagedLedgerOffloadBucket": .string("007")])]
        : values.filter { !["allowedClusters", "replication"].contains(policy.key) || $0 == values[7] }.compactMap {
          try? policy.canonical($0)
        }.filter { $0 != .null }
    }
  }

  private mutating func chance(_ oneIn: Int) -> Bool { Int.random(in: 0..<oneIn, using: &self) == 0 }
  private mutating func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &self)] }

  private mutating func value<Field: PolicyDeclaration>(of field: Field, _ choices: [String: [JSONValue]]) throws
    -> Field.Value?
  {
    guard let values = choices[field.facts.summary], chance(6) else { return nil }
    try #require(!values.isEmpty, "add a sample for \(field.facts.summary)")
    return try DeclaredPolicy.decode(Field.Value.self, pick(values))
  }

  private mutating func set(_ field: some PolicyDeclaration, _ policies: inout NamespacePolicies, in region: String)
    throws
  {
    if let value = try value(of: field, Self.ofNamespaces), value != field.shownIfUnset {
      policies[field, in: region] = value
    }
  }

  private mutating func set(_ field: some PolicyDeclaration, _ policies: inout TopicPolicies) throws {
    if let value = try value(of: field, Self.ofTopics) { policies[field] = value }
  }

  private mutating func fill(_ namespace: String, _ stored: inout StoringRegion.State, in region: String) throws {
    var policies = try #require(stored.namespaces[namespace])
    for field in PolicyTable.all { try set(field, &policies, in: region) }
    let quotas = [
      pick([BacklogQuota.messageAge, BacklogQuota.destinationStorage]): BacklogQuota(
        limitSize: 9, limitTime: 9, policy: .producerException)
    ]
    if chance(2) { policies.backlogQuotaMap = quotas }
    var grants = policies.authPolicies ?? AuthPolicies()
    for _ in 0..<2 {
      let topic = try TopicName("\(pick(TopicDomain.allCases).rawValue)://\(namespace)/\(pick(Self.names))")
      let texts = Self.names + ["", "a\tb\n", String(repeating: "k", count: 1100)]
      policies.properties[pick(texts)] = pick(texts)
      grants.namespaceAuth[pick(Self.names)] = pick([["consume"], ["consume", "produce"]])
      grants.topicAuth["\(pick([topic, topic.partition(1)]))", default: [:]][pick(Self.names)] = ["produce"]
      grants.subscriptionAuthRoles[pick(Self.names)] = [pick(Self.names), pick(Self.names)].distinctNames
      var own = TopicPolicies()
      own.backlogQuotaMap = quotas
      for field in PolicyTable.all { try set(field, &own) }
      stored.topics[topic] = TopicPolicyEntry(topic: "\(topic)", local: own, global: chance(3) ? own : TopicPolicies())
    }
    policies.authPolicies = grants
    stored.namespaces[namespace] = policies
    stored.tenants["a"]?.adminRoles = [pick(Self.names)]
    if chance(2) { stored.enforced[pick(["a", namespace])] = pick([["ap"], ["ap", "eu"]]) }
  }
}
