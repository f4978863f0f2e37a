import Bytes
import Catalog

/// Chooses the saved policies that a restore applies.
///
/// Those that delete data may have caused the loss, so they are turned off. Others describe the region that was backed up.
struct RestoredPolicies: Sendable {
  private static let applied: [any PolicyDeclaration] = {
    let table: PolicyTable = .shared
    return [
      table.publishRate, table.dispatchRate, table.subscriptionDispatchRate, table.dispatchRateBySubscription,
      table.subscribeRate, table.replicateSubscriptions, table.linkCompression, table.deduplicationEnabled,
      table.deduplicationSnapshotIntervalSeconds, table.delayedDeliveryPolicies, table.autoTopicCreationOverride,
      table.autoSubscriptionCreationOverride, table.subscriptionTypesEnabled, table.encryptionRequired,
      table.singleNamespaceTransactions, table.maxMessageSize, table.schemaCompatibilityStrategy,
      table.schemaAutoUpdateCompatibilityStrategy, table.isAllowAutoUpdateSchema,
      table.isAllowAutoUpdateSchemaWithReplicator, table.schemaValidationEnforced, table.maxProducersPerTopic,
      table.maxConsumersPerTopic, table.maxConsumersPerSubscription, table.maxUnackedMessagesPerConsumer,
      table.maxUnackedMessagesPerSubscription, table.properties, table.allowedTopicPropertyKeysForMetrics,
      table.subscriptionAuthMode, table.compactionThreshold, table.residencyDeny,
    ]
  }()

  /// Set explicitly, because the broker's defaults would delete old messages at once.
  private var keepingEverything: TopicPolicies {
    var policies = TopicPolicies()
    policies.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
    (policies.messageTTLInSeconds, policies.subscriptionExpirationTimeMinutes) = (0, 0)
    policies.backlogQuotaMap = [BacklogQuota.destinationStorage: BacklogQuota(policy: .producerRequestHold)]
    // This quota cannot be unlimited, and a long one obstructs a later retention policy.
    if overridesAgeQuota {
      policies.backlogQuotaMap?[BacklogQuota.messageAge] = BacklogQuota(
        limitTime: Int(Int32.max), policy: .producerRequestHold)
    }
    policies.inactiveTopicPolicies = InactiveTopicPolicies(
      inactiveTopicDeleteMode: "delete_when_no_subscriptions", maxInactiveDurationSeconds: 60,
      deleteWhileInactive: false)
    return policies
  }

  let saved: NamespacePolicies
  let sourceRegion: String
  let targetRegion: String
  let withGrants: Bool
  let overridesAgeQuota: Bool

  /// - Parameter denied: the latest residency rules, which override those of the time.
  func forNamespace(_ name: NamespaceName, denied: [String]) throws -> NamespacePolicies {
    var policies = NamespacePolicies()
    func copy(_ field: some PolicyDeclaration) {
      if let value = saved[field, in: sourceRegion] { policies[field, in: targetRegion] = value }
    }
    func override(_ field: some PolicyDeclaration) {
      if let value = keepingEverything[field] { policies[field, in: targetRegion] = value }
    }
    for field in Self.applied where field.facts.namespace != nil { copy(field) }
    for field in PolicyTable.all where field.facts.topic != nil { override(field) }
    policies.residencyDeny = denied
    guard withGrants, var grants: AuthPolicies = saved.authPolicies else { return policies }
    for (topic, roles) in exchange(&grants.topicAuth, with: [:]) {
      grants.topicAuth[try TopicName(topic).moved(to: name).description] = roles
    }
    policies.authPolicies = grants
    return policies
  }

  func forTopic(_ saved: TopicPolicies?, in existing: NamespacePolicies?) -> TopicPolicies {
    var policies: TopicPolicies = existing == nil ? TopicPolicies() : keepingEverything
    func copy(_ field: some PolicyDeclaration) { policies[field] = saved?[field] }
    for field in Self.applied where field.facts.topic != nil { copy(field) }
    if withGrants { policies.permissions = saved?.permissions }
    // A list of regions may have kept the topic out of some of its namespace's.
    policies.replicationClusters = saved?.replicationClusters.map {
      Set($0).intersection(existing?.replicationClusters ?? []).union([targetRegion]).sorted()
    }
    return policies
  }

  /// The namespace's policies that are not applied, with their values.
  var leftOut: [String] {
    let (unset, table): (NamespacePolicies, PolicyTable) = (NamespacePolicies(), .shared)
    func describe(_ field: some PolicyDeclaration) -> String? {
      guard let place: PolicyFacts.Place = field.facts.namespace, !Self.isApplied(field),
        place.path != nil || place.key == table.backlogQuotaMap.facts.namespace?.key,
        let value = saved[field, in: sourceRegion], value != unset[field, in: sourceRegion]
      else { return nil }
      return Self.text(place, value)
    }
    return PolicyTable.all.compactMap { describe($0) }
  }

  func leftOut(of topic: TopicCut) -> [String] {
    guard let policies: TopicPolicies = topic.policies else { return [] }
    func describe(_ field: some PolicyDeclaration) -> String? {
      guard let place = field.facts.topic, place.path != nil, let value = policies[field], !Self.isApplied(field) else {
        return nil
      }
      return "topic \(topic.name.localName): \(Self.text(place, value))"
    }
    return PolicyTable.all.compactMap { describe($0) }
  }

  private static func isApplied(_ field: some PolicyDeclaration) -> Bool {
    applied.contains { $0.facts.summary == field.facts.summary }
  }

  private static func text(_ place: PolicyFacts.Place, _ value: some Encodable) -> String {
    "\(place.path ?? place.key) = \(String(decoding: (try? PolicyJSON.encode(value)) ?? [], as: UTF8.self))"
  }
}

extension TopicName {
  func moved(to namespace: NamespaceName) throws -> TopicName {
    let whole = try TopicName(domain: domain, namespace: namespace, localName: partitionedTopic.localName)
    return partition.map(whole.partition) ?? whole
  }
}
