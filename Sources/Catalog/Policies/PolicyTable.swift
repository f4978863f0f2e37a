import JSONCoding
import Bytes

/// Every policy, declared once. A declaration gives it its place in stored records, its default, how levels merge, its check, its
/// REST routes, whether another region may set it, and its verbs with their help. A policy without `arrives` is never taken
/// from a link: leave it out if the value selects an address, a credential or a resource of this region.
/// Code that enforces it reads `policies.applied.<name>`.
public final class PolicyTable: Sendable {
  /// Names one policy.
  public typealias Entry<Value: PolicyValue, Stored: PolicyValue> = KeyPath<PolicyTable, PolicyField<Value, Stored>>
    & Sendable

  /// The one table.
  public static let shared = PolicyTable()
  /// All of them, in the order below.
  package static let all = Mirror(reflecting: shared).children.compactMap { $0.value as? any PolicyDeclaration }

  // MARK: Regions

  package let replicationClusters = StandingPolicy<[String]>(
    "the regions that messages are replicated to", .startingAs([])
  )
  .namespace("replication_clusters", path: nil).topic("replicationClusters", path: "replication")
  .arrives(.asGlobal).canLoseData()

  package let allowedClusters = StandingPolicy<[String]>(
    "the regions that topics may be replicated to", .startingAs([])
  )
  .namespace("allowed_clusters", path: nil)

  package let residencyDeny = StandingPolicy<[String]>("the regions that messages must never enter", .startingAs([]))
    .namespace("residencyDeny")
    .arrives(.synced)

  package let replicationStartAt = Policy<ReplicationStart>("the position at which a new replicator starts")
    .namespace("replicationStartAt")
    .byDefault(.earliest).shown(ifUnset: .earliest)
    .arrives(.synced)

  package let replicationStartTime: Policy<Int64> = Policy<Int64>(
    "the time from which a new or rebuilt region gets messages"
  )
  .namespace("replicationStartTimeMs", path: "replicationStartTime")
  .checked(PolicyCheck.notNegative("replicationStartTime"))
  .verb("replication-start-time", .replicationStartTime, example: "--time 2025-01-31T12:00:00Z")
  .arrives(.synced)

  package let replicationBacklogLimit: Policy<ReplicationBacklogLimit> = Policy<ReplicationBacklogLimit>(
    "the limit on unreplicated data for each destination"
  )
  .namespace("replicationBacklogLimit")
  .checked(PolicyCheck.itself)
  .verb("replication-backlog-limit", .replicationBacklogLimit, example: "--size 100G --action hold")
  .arrives(.synced)

  package let replicationBandwidth: Policy<BandwidthLimit> = Policy<BandwidthLimit>(
    "the replication bandwidth limit for each destination"
  )
  .namespace("replicationBandwidth").forSuperusers()
  .checked(PolicyCheck.itself)
  .verb("replication-bandwidth", .replicationBandwidth, example: "--bandwidth 100mbit")

  package let replicationWeight: Policy<Int> = Policy<Int>("the namespace's weight on a busy replication link")
    .namespace("replicationWeight").forSuperusers()
    .byDefault(1).shown(ifUnset: 1).checked(PolicyCheck.replicationWeight)
    .verb("replication-weight", .replicationWeight, example: "--weight 4")

  package let lagTarget: Policy<Int64> = Policy<Int64>("the replication lag that producers are slowed to stay within")
    .namespace("lagTargetMs", path: "lagTarget")
    .checked(PolicyCheck.lagTarget)
    .verb("lag-target", .lagTarget, example: "2s")
    .arrives(.synced)

  package let replicateSubscriptions: Policy<Bool> = Policy("whether all durable subscriptions are replicated")
    .namespace("replicateSubscriptions")
    .byDefault(false).shown(ifUnset: false)
    .verb("replicate-subscriptions", .toggle(), example: "--enable")
    .arrives(.synced)

  package let linkCompression: Policy<Bool> = Policy("whether replication links may compress messages")
    .namespace("linkCompression")
    .byDefault(true).shown(ifUnset: true)
    .verb("link-compression", .toggle(), example: "--disable")
    .arrives(.synced)

  package let migrated = StandingPolicy<Bool>("whether clients are redirected to another cluster", .startingAs(false))
    .namespace("migrated", path: "migration").forSuperusers()
    .checked(PolicyCheck.notMigrated)

  package let replicationQuorum = Policy<ReplicationQuorum>(
    "how many regions must store a message before its receipt"
  )
  .namespace("replicationQuorum")
  .checked(PolicyCheck.itself)
  .verb("replication-quorum", .replicationQuorum, example: "--regions 2 --max-lag 5s")
  .arrives(.synced)

  package let relay: Policy<RelayTopology> = Policy<RelayTopology>(
    "the regions and links that messages are relayed over"
  )
  .namespace("relay").forSuperusers()
  .checked(PolicyCheck.itself)

  package let refill: Policy<RefillOrder> = Policy<RefillOrder>("the refill that is in progress")
    .namespace("meridian_refill", path: "refill").forSuperusers()
    .checked(PolicyCheck.itself)

  package let backup: Policy<BackupPolicy> = Policy<BackupPolicy>("where this region backs the namespace up")
    .namespace("backup").forSuperusers()
    .checked(PolicyCheck.itself)

  package let refilled: Policy<[String: String]> = Policy("the incarnation of each region that was refilled (internal)")
    .namespace("meridian_refilled", path: nil)

  package let restore: Policy<RestoreOrder> = Policy<RestoreOrder>("the unfinished restore from a backup (internal)")
    .namespace("meridian_restore", path: nil)

  package let home: Policy<NamespaceHome> = Policy<NamespaceHome>("the active region and failover state (internal)")
    .namespace("meridian_home", path: nil)

  package let sharedAddress: Policy<SharedAddress> = Policy<SharedAddress>(
    "the address of the load balancer in front of all regions (internal)"
  )
  .namespace("meridian_shared_address", path: nil).checked(PolicyCheck.itself)

  package let epochTrail: Policy<EpochTrail> = Policy<EpochTrail>("the failover epochs seen here (internal)")
    .namespace("meridian_epoch_trail", path: nil)

  package let seriesEnrolment: Policy<SeriesEnrolment> = Policy(
    "whether this region can keep shared message IDs (internal)"
  )
  .namespace("meridian_series_enrolment", path: nil)

  package let copyRecord: Policy<CopyRecord> = Policy("what this region's copy may lack (internal)")
    .namespace("meridian_copy", path: nil)

  package let clientMove: Policy<ClientMove> = Policy<ClientMove>("the clients that a failover moves here (internal)")
    .namespace("meridian_client_move", path: nil)

  package let policySync = Policy<PolicySyncState>("the state of policy sync (internal)")
    .namespace("meridian_sync", path: nil)

  // MARK: Rates

  package let publishRate = ClusterPolicy<PublishRate>(
    "the publish rate limit of each topic", .byCluster()
  )
  .namespace("publishMaxMessageRate", path: "publishRate").topic("publishRate")
  .byDefault(PublishRate(publishThrottlingRateInMsg: 0, publishThrottlingRateInByte: 0)).checked(PolicyCheck.itself)
  .verb("publish-rate", .publishRate, example: "--msg-publish-rate 1000")
  .nullBody(.removes)
  .arrives(.synced)

  package let dispatchRate = ClusterPolicy<DispatchRate>("the dispatch rate limit of each topic", .byCluster())
    .namespace("topicDispatchRate", path: "dispatchRate").topic("dispatchRate")
    .byDefault(.unlimited).checked(PolicyCheck.itself)
    .verb("dispatch-rate", .dispatchRate, example: "--msg-dispatch-rate 1000")
    .nullBody(.removes)
    .arrives(.synced)

  package let subscriptionDispatchRate = ClusterPolicy<DispatchRate>(
    "the dispatch rate limit of each subscription", .byCluster()
  )
  .namespace("subscriptionDispatchRate").topic("subscriptionDispatchRate")
  .byDefault(.unlimited).checked(PolicyCheck.itself)
  .verb("subscription-dispatch-rate", .dispatchRate, example: "--byte-dispatch-rate 10M")
  .nullBody(.removes)
  .arrives(.synced)

  package let dispatchRateBySubscription = Policy<NameMap<DispatchRate>>(
    "the dispatch rate limits of individual subscriptions"
  )
  .topic("dispatchRateBySubscription", path: nil)
  .byDefault([:]).checked(PolicyCheck.rates)
  .arrives(.synced)

  package let replicatorDispatchRate = ClusterPolicy<DispatchRate>(
    "the replication rate limit of each topic to each region", .byCluster()
  )
  .namespace("replicatorDispatchRate").topic("replicatorDispatchRate")
  .byDefault(.unlimited).checked(PolicyCheck.itself)
  .verb("replicator-dispatch-rate", .dispatchRate, example: "--byte-dispatch-rate 10M")
  .nullBody(.removes)
  .arrives(.synced)

  package let subscribeRate = ClusterPolicy<SubscribeRate>("the subscribe rate limit of each consumer", .byCluster())
    .namespace("clusterSubscribeRate", path: "subscribeRate").topic("subscribeRate")
    .byDefault(SubscribeRate(subscribeThrottlingRatePerConsumer: 0)).checked(PolicyCheck.itself)
    .verb("subscribe-rate", .subscribeRate, example: "--subscribe-rate 10 --subscribe-rate-period 30")
    .nullBody(.removes)
    .arrives(.synced)

  // MARK: What is kept, where and how long

  package let persistence = Policy<PersistencePolicies>(
    "the ensemble size, the quorums and the cursor save rate"
  )
  .namespace("persistence").topic("persistence")
  .byDefault(PersistencePolicies(ensemble: 3, writeQuorum: 2, ackQuorum: 2, maxMarkDeleteRate: 1))
  .checked(PolicyCheck.itself)
  .verb("persistence", .persistence, example: "-e 3 -w 3 -a 2")
  .arrives(.asGlobal).canLoseData()

  package let bookieAffinityGroup = Policy<BookieAffinityGroup>("the bookie groups that store new ledgers")
    .namespace("bookieAffinityGroup", path: "persistence/bookieAffinity").forSuperusers()
    .checked(PolicyCheck.itself)

  package let retentionPolicies = Policy<RetentionPolicies>("the retention of acknowledged messages")
    .namespace("retention_policies", path: "retention").topic("retentionPolicies", path: "retention")
    .byDefault(RetentionPolicies()).checked(PolicyCheck.itself)
    .verb("retention", .retention, example: "--time 3h --size 10G")
    .arrives(.synced).canLoseData()

  package let protection: Policy<NamespaceProtection> = Policy<NamespaceProtection>(
    "the protection against deletion, and how long it delays trimming"
  )
  .namespace("protection").forSuperusers()
  .checked(PolicyCheck.itself)

  package let messageTTLInSeconds = Policy<Int>("the time to live of unacknowledged messages")
    .namespace("message_ttl_in_seconds", path: "messageTTL").topic("messageTTLInSeconds", path: "messageTTL")
    .byDefault(0).checked(PolicyCheck.timeToLive)
    .verb("message-ttl", .timeToLive, example: "--ttl 1h")
    .nullBody(.setsZero, forTopics: .removes)
    .arrives(.synced).canLoseData()

  package let backlogQuotaMap = StandingPolicy<[String: BacklogQuota]>(
    "the backlog quotas by size and by age", .startingAs([:])
  )
  .namespace("backlog_quota_map", path: nil).topic("backlogQuotaMap")
  .byDefault([:]).merged { $0.completed }.checked(PolicyCheck.quotas)
  .arrives(.synced).canLoseData().syncedByElement()
  .answered(.neverAbsent)

  package let inactiveTopicPolicies = Policy<InactiveTopicPolicies>("when inactive topics are deleted")
    .namespace("inactive_topic_policies", path: "inactiveTopicPolicies").topic("inactiveTopicPolicies")
    .byDefault(.afterAMinute)
    .checked(PolicyCheck.itself)
    .verb("inactive-topic-policies", .inactiveTopics, example: "-e -t 1h -m delete_when_no_subscriptions")
    .nullBody(.removes)
    .arrives(.synced).canLoseData()

  package let subscriptionExpirationTimeMinutes = Policy<Int>(
    "how long a subscription without consumers is kept"
  )
  .namespace("subscription_expiration_time_minutes", path: "subscriptionExpirationTime")
  .topic("subscriptionExpirationTimeInMinutes", path: "subscriptionExpirationTime")
  .byDefault(0).checked(PolicyCheck.count("subscription expiration time in minutes"))
  .verb("subscription-expiration-time", .minutes, example: "--time 7d")
  .nullBody(.setsZero)
  .arrives(.synced).canLoseData()

  // MARK: What clients may bring and ask for

  package let deduplicationEnabled = Policy<Bool>("whether message deduplication is enabled")
    .namespace("deduplicationEnabled", path: "deduplication").topic("deduplicationEnabled")
    .byDefault(false)
    .verb("deduplication", .toggle(), example: "--enable")
    .nullBody(.setsZero, forTopics: .removes)
    .arrives(.synced).canLoseData()

  package let deduplicationSnapshotIntervalSeconds = Policy<Int>("the interval between deduplication snapshots")
    .namespace("deduplicationSnapshotIntervalSeconds", path: "deduplicationSnapshotInterval").topic(
      "deduplicationSnapshotIntervalSeconds", path: "deduplicationSnapshotInterval"
    )
    .byDefault(120).checked(PolicyCheck.count("deduplication snapshot interval in seconds"))
    .nullBody(.removes)
    .arrives(.synced)

  package let delayedDeliveryPolicies = Policy<DelayedDeliveryPolicies>(
    "whether delayed delivery is enabled"
  )
  .namespace("delayed_delivery_policies", path: "delayedDelivery").forSuperusers().topic("delayedDelivery")
  .byDefault(DelayedDeliveryPolicies(tickTime: 1000, active: true))
  .verb("delayed-delivery", .delayedDelivery, example: "--enable --maxDelay 7d")
  .nullBody(.removes)
  .arrives(.synced)

  package let autoTopicCreationOverride = Policy<AutoTopicCreationOverride>(
    "whether topics are created automatically"
  )
  .namespace("autoTopicCreationOverride", path: "autoTopicCreation")
  .checked(PolicyCheck.itself)
  .verb("auto-topic-creation", .topicCreation, example: "--enable --type partitioned --num-partitions 4")
  .nullBody(.removes)
  .arrives(.synced)

  package let autoSubscriptionCreationOverride = Policy<AutoSubscriptionCreationOverride>(
    "whether subscriptions are created automatically"
  )
  .namespace("autoSubscriptionCreationOverride", path: "autoSubscriptionCreation").topic(
    "autoSubscriptionCreationOverride", path: "autoSubscriptionCreation"
  )
  .byDefault(AutoSubscriptionCreationOverride(allowAutoSubscriptionCreation: true))
  .verb("auto-subscription-creation", .toggle(field: "allowAutoSubscriptionCreation"), example: "--enable")
  .nullBody(.removes)
  .arrives(.synced)

  package let subscriptionTypesEnabled = StandingPolicy<[String]>(
    "the allowed subscription types", .startingAs([])
  )
  .namespace("subscription_types_enabled", path: "subscriptionTypesEnabled").topic("subscriptionTypesEnabled")
  .byDefault([]).merged { $0.nearestUnlessEmpty }.checkedByRoute(PolicyCheck.subscriptionTypes)
  .verb("subscription-types-enabled", .subscriptionTypes, example: "--types Shared,Key_Shared")
  .answered(.neverAbsent)
  .arrives(.synced)

  package let encryptionRequired = StandingPolicy<Bool>(
    "whether producers must encrypt their messages", .startingAs(false)
  )
  .namespace("encryption_required", path: "encryptionRequired")
  .byDefault(false).merged { $0.demanded }
  .verb("encryption-required", .toggle(), example: "--enable")
  .nullBody(.setsZero)
  .arrives(.synced)

  package let singleNamespaceTransactions: Policy<Bool> = Policy(
    "whether transactions that also use another namespace are refused"
  )
  .namespace("singleNamespaceTransactions")
  .byDefault(false).shown(ifUnset: false)
  .verb("single-namespace-transactions", .toggle(), example: "--enable")
  .arrives(.synced)

  package let maxMessageSize = Policy<Int>("the maximum message size")
    .topic("maxMessageSize")
    .checkedByRoute(PolicyCheck.notNegative("maxMessageSize"))
    .verb("max-message-size", .messageSize, example: "-m 1M")
    .nullBody(.setsZero)
    .arrives(.synced)

  // MARK: Schemas

  package let schemaCompatibilityStrategy = Policy<SchemaCompatibilityStrategy>("the schema compatibility strategy")
    .namespace("schema_compatibility_strategy", path: "schemaCompatibilityStrategy").topic(
      "schemaCompatibilityStrategy"
    )
    .byDefault(.full).merged { $0.firstDefined }.shown(ifUnset: .undefined)
    .verb("schema-compatibility-strategy", .schemaCompatibility, example: "-c BACKWARD")
    .nullBody(.removes)
    .arrives(.synced)

  package let schemaAutoUpdateCompatibilityStrategy = Policy<String>("the legacy schema compatibility strategy")
    .namespace("schema_auto_update_compatibility_strategy", path: "schemaAutoUpdateCompatibilityStrategy")
    .nullBody(.removes)
    .arrives(.synced)

  package let isAllowAutoUpdateSchema = Policy<Bool>("whether producers may register new schema versions")
    .namespace("is_allow_auto_update_schema", path: "isAllowAutoUpdateSchema")
    .byDefault(true).shown(ifUnset: true)
    .verb("is-allow-auto-update-schema", .toggle(), example: "--disable")
    .nullBody(.setsZero).answered(.brokerDefault)
    .arrives(.synced)

  package let isAllowAutoUpdateSchemaWithReplicator: Policy<Bool> = Policy(
    "whether Pulsar clusters may add schemas when producers may not"
  )
  .namespace("is_allow_auto_update_schema_with_replicator", path: "allowAutoUpdateSchemaWithReplicator")
  .verb("replicator-schema-update", .toggle(), example: "--enable")
  .arrives(.synced)

  package let schemaValidationEnforced = StandingPolicy<Bool>(
    "whether topics with a schema refuse producers without one", .startingAs(false)
  )
  .namespace("schema_validation_enforced", path: "schemaValidationEnforced").topic("schemaValidationEnforced")
  .byDefault(false).merged { $0.demanded }
  .verb("schema-validation-enforce", .toggle(), example: "--enable")
  .nullBody(.setsZero).answered(.neverAbsent)
  .arrives(.synced)

  // MARK: Limits; 0 is none

  package let maxProducersPerTopic = Policy<Int>("the maximum number of producers per topic")
    .namespace("max_producers_per_topic", path: "maxProducersPerTopic").topic(
      "maxProducerPerTopic", path: "maxProducers"
    )
    .byDefault(0).checked(PolicyCheck.count("maxProducersPerTopic"))
    .verb("max-producers-per-topic", forTopics: "max-producers", .limit("p"), example: "-p 100")
    .nullBody(.setsZero)
    .arrives(.synced)

  package let maxConsumersPerTopic = Policy<Int>("the maximum number of consumers per topic")
    .namespace("max_consumers_per_topic", path: "maxConsumersPerTopic").topic(
      "maxConsumerPerTopic", path: "maxConsumers"
    )
    .byDefault(0).checked(PolicyCheck.count("maxConsumersPerTopic"))
    .verb("max-consumers-per-topic", forTopics: "max-consumers", .limit("c"), example: "-c 100")
    .nullBody(.setsZero)
    .arrives(.synced)

  package let maxConsumersPerSubscription = Policy<Int>("the maximum number of consumers per subscription")
    .namespace("max_consumers_per_subscription", path: "maxConsumersPerSubscription").topic(
      "maxConsumersPerSubscription"
    )
    .byDefault(0).checked(PolicyCheck.count("maxConsumersPerSubscription"))
    .verb("max-consumers-per-subscription", .limit("c"), example: "-c 100")
    .nullBody(.setsZero)
    .arrives(.synced)

  package let maxSubscriptionsPerTopic = Policy<Int>("the maximum number of subscriptions per topic")
    .namespace("max_subscriptions_per_topic", path: "maxSubscriptionsPerTopic").topic("maxSubscriptionsPerTopic")
    .byDefault(0).checked(PolicyCheck.count("maxSubscriptionsPerTopic"))
    .verb("max-subscriptions-per-topic", .limit("m"), example: "-m 100")
    .nullBody(.setsZero)
    .arrives(.synced)

  package let maxTopicsPerNamespace = Policy<Int>("the maximum number of topics in the namespace")
    .namespace("max_topics_per_namespace", path: "maxTopicsPerNamespace")
    .byDefault(0).checked(PolicyCheck.count("maxTopicsPerNamespace"))
    .verb("max-topics-per-namespace", .limit("t"), example: "-t 100")
    .nullBody(.setsZero).shown(ifUnset: 0)
    .arrives(.synced)

  package let maxUnackedMessagesPerConsumer = Policy<Int>("the limit of unacknowledged messages per consumer")
    .namespace("max_unacked_messages_per_consumer", path: "maxUnackedMessagesPerConsumer").topic(
      "maxUnackedMessagesOnConsumer"
    )
    .byDefault(50_000).checked(PolicyCheck.count("maxUnackedMessagesPerConsumer"))
    .verb("max-unacked-messages-per-consumer", .limit("c"), example: "-c 100")
    .nullBody(.setsZero, forTopics: .removes)
    .arrives(.synced)

  package let maxUnackedMessagesPerSubscription = Policy<Int>(
    "the limit of unacknowledged messages per subscription"
  )
  .namespace("max_unacked_messages_per_subscription", path: "maxUnackedMessagesPerSubscription").topic(
    "maxUnackedMessagesOnSubscription"
  )
  .byDefault(200_000).checked(PolicyCheck.count("maxUnackedMessagesPerSubscription"))
  .verb("max-unacked-messages-per-subscription", .limit("c"), example: "-c 100")
  .nullBody(.setsZero, forTopics: .removes)
  .arrives(.synced)

  // MARK: Descriptions

  package let properties = StandingPolicy<NameMap<String>>("user-defined properties", .startingAs([:]))
    .namespace("properties").topic("properties", path: nil)
    .checked(PolicyCheck.properties)
    .arrives(.synced).syncedByElement()

  package let allowedTopicPropertyKeysForMetrics = Policy<[String]>("the topic properties used as metric labels")
    .namespace("allowed_topic_property_keys_for_metrics", path: "allowedTopicPropertyKeysForMetrics")
    .arrives(.synced)

  package let bundles = Policy<BundlesData>("the bundles (hash ranges) of a namespace")
    .namespace("bundles", path: nil)

  package let isBeingDeleted = Policy<Bool>("whether the namespace is being deleted (internal)")
    .namespace("isBeingDeleted", path: nil)

  package let deleted = StandingPolicy<Bool>(
    "Pulsar's deletion flag, which is ignored", .startingAs(false)
  )
  .namespace("deleted", path: nil)

  // MARK: Stored for tools

  package let authPolicies = Policy<AuthPolicies>("the permissions granted to roles")
    .namespace("auth_policies", path: nil)
    .checked(PolicyCheck.roles)
    .arrives(.synced).syncedByElement()

  package let permissions = Policy<[String: [String]]>("the permission grants stored in a topic's policies")
    .topic("permissions", path: nil)
    .withoutEffect(.authorization)

  package let subscriptionAuthMode = Policy<String>("whether subscription names must start with the role")
    .namespace("subscription_auth_mode", path: "subscriptionAuthMode")
    .shown(ifUnset: "None").checkedByRoute(PolicyCheck.authMode).withoutEffect(.authorization)
    .arrives(.synced)

  package let compactionThreshold = Policy<Int64>("the backlog at which a topic is compacted")
    .namespace("compaction_threshold", path: "compactionThreshold").topic("compactionThreshold")
    .byDefault(0).checkedByRoute(PolicyCheck.notNegative("compactionThreshold"))
    .verb("compaction-threshold", .compactionThreshold, example: "--threshold 100M")
    .nullBody(.setsZero)
    .arrives(.synced).canLoseData()

  package let offloadThreshold = Policy<Int64>("the size at which ledgers are offloaded")
    .namespace("offload_threshold", path: "offloadThreshold")
    .shown(ifUnset: -1).verb("offload-threshold", .offloadSize, example: "--size 10G")

  package let offloadThresholdInSeconds = Policy<Int64>("the age at which ledgers are offloaded")
    .namespace("offload_threshold_in_seconds", path: "offloadThresholdInSeconds")
    .shown(ifUnset: -1).verb("offload-threshold-in-seconds", .offloadAge, example: "--time 12h")

  package let offloadDeletionLagMs = Policy<Int64>("how long offloaded ledgers stay on the bookies")
    .namespace("offload_deletion_lag_ms", path: "offloadDeletionLagMs")
    .verb("offload-deletion-lag", .offloadLag, example: "--lag 1h")

  package let offloadPolicies = Policy<JSONValue>("where ledgers are offloaded to")
    .namespace("offload_policies", path: "offloadPolicies").topic("offloadPolicies")
    .checked(PolicyCheck.offloadPolicy)
    .verb("offload-policies", .offloadPolicies, example: "--driver aws-s3 --bucket history -oat 10G")

  package let entryFilters = Policy<EntryFilters>("the entry filters that the broker runs")
    .namespace("entryFilters").topic("entryFilters")
    .withoutEffect(.entryFilters)
    .nullBody(.removes)
    .arrives(.synced)

  package let shadowTopics = Policy<[String]>("the shadow topics")
    .topic("shadowTopics")
    .withoutEffect(.shadowTopics)
    .arrives(.synced)

  package let resourceGroupName = Policy<String>("the resource group")
    .namespace("resource_group_name", path: "resourcegroup")
    .withoutEffect(.resourceGroups)
    .answered(.unquoted)

  package let antiAffinityGroup = Policy<String>("the anti-affinity group")
    .namespace("antiAffinityGroup", path: "antiAffinity")
    .answered(.unquoted)

  package let dispatcherPauseOnAckStatePersistentEnabled = Policy<Bool>(
    "whether dispatch pauses until acknowledgements are persisted"
  )
  .namespace("dispatcherPauseOnAckStatePersistentEnabled", path: "dispatcherPauseOnAckStatePersistent").topic(
    "dispatcherPauseOnAckStatePersistentEnabled", path: "dispatcherPauseOnAckStatePersistent"
  )
  .shown(ifUnset: false).withoutEffect(.pausing)
  .nullBody(.enables).answered(.neverAbsent)
  .arrives(.synced)

  package let clusterDispatchRate = ClusterPolicy<DispatchRate>("the dispatch rate limit of a cluster", .byCluster())
    .namespace("clusterDispatchRate", path: nil)
    .withoutEffect(.clusterDispatchRate)
    .checked(PolicyCheck.itself)
    .arrives(.synced)

  package let latencyStatsSampleRate = StandingPolicy<[String: Int]>("how often latency is sampled", .startingAs([:]))
    .namespace("latency_stats_sample_rate", path: nil)
    .withoutEffect(.latencySampling)
    .arrives(.synced)
}
