import Catalog
import EventLoops
import GeoReplication
import Inputs

extension StandaloneConfiguration {
  /// What holds where no policy of a namespace or topic says otherwise.
  static let policySettings: [RegionSetting] = [
    .integer(
      "ttlDurationDefaultInSeconds", \.broker.defaults.messageTTLInSeconds, SettingNumber.natural,
      "Default message TTL: seconds after which unacknowledged messages expire; 0 disables expiry."),
    .integer(
      "defaultRetentionTimeInMinutes", \.broker.defaults.retentionPolicies.retentionTimeInMinutes,
      SettingNumber.unlimited,
      "Default retention time for acknowledged messages, in minutes; -1 means no limit."),
    .integer(
      "defaultRetentionSizeInMB", \.broker.defaults.retentionPolicies.retentionSizeInMB, SettingNumber.unlimited,
      "Default retention size for acknowledged messages, in MiB; -1 means no limit."),
    .flag(
      "brokerDeduplicationEnabled", \.broker.defaults.deduplicationEnabled,
      "Enable message deduplication by default."),
    .integer(
      "brokerDeduplicationEntriesInterval", \.broker.brokerDeduplicationEntriesInterval, SettingNumber.positive,
      "Number of messages between deduplication snapshots of a topic."),
    .integer(
      "brokerDeduplicationSnapshotIntervalSeconds", \.broker.defaults.deduplicationSnapshotIntervalSeconds,
      SettingNumber.positive,
      "Interval, in seconds, between deduplication snapshots of a topic."),
    .integer(
      "brokerDeduplicationMaxNumberOfProducers", \.broker.brokerDeduplicationMaxNumberOfProducers, 1...10_000_000,
      "Producers per topic that deduplication remembers. It forgets the longest silent, and connected ones last."),
    .limit(
      "maxProducersPerTopic", \.broker.defaults.maxProducersPerTopic,
      "Maximum number of producers per topic; 0 means no limit."),
    .limit(
      "maxConsumersPerTopic", \.broker.defaults.maxConsumersPerTopic,
      "Maximum number of consumers per topic; 0 means no limit."),
    .limit(
      "maxConsumersPerSubscription", \.broker.defaults.maxConsumersPerSubscription,
      "Maximum number of consumers per subscription; 0 means no limit."),
    .limit(
      "maxSubscriptionsPerTopic", \.broker.defaults.maxSubscriptionsPerTopic,
      "Maximum number of subscriptions per topic; 0 means no limit."),
    .limit(
      "maxTopicsPerNamespace", \.broker.defaults.maxTopicsPerNamespace,
      "Maximum number of topics per namespace; 0 means no limit."),
    .flag(
      "encryptionRequireOnProducer", \.broker.defaults.encryptionRequired,
      "Reject messages that the producer has not encrypted, even if the namespace's policy does not require "
        + "encryption."),
    .limit(
      "subscriptionExpirationTimeMinutes", \.broker.defaults.subscriptionExpirationTimeMinutes,
      "Delete a subscription after this many minutes without consumers; 0 disables deletion."),
    .flag(
      "isAllowAutoUpdateSchemaEnabled", \.broker.defaults.isAllowAutoUpdateSchema,
      "Allow producers to register new schema versions."),
    .flag(
      "isSchemaValidationEnforced", \.broker.defaults.schemaValidationEnforced,
      "Reject producers without a schema on topics that have one, even if a policy allows such producers."),
    RegionSetting(
      "replicationHeartbeatTimeoutSeconds",
      "Seconds without a response after which a link to another region is considered down.",
      show: { "\($0.replication.heartbeatTimeout.nanoseconds / 1_000_000_000)" },
      read: { $0.replication.heartbeatTimeout = .seconds(Int64(try SettingNumber.read($1, 2...3600))) }),
    RegionSetting(
      "linkCompression",
      "Compression of links to other Meridian regions: auto, off, or a zstd level from 1 to 19. auto uses level 1 "
        + "unless the data does not compress or the CPU limits throughput.",
      show: { $0.replication.compression.description },
      read: {
        guard let value = LinkCompression($1) else {
          throw InputError("invalid compression \($1.shown): expected auto, off, or a level from 1 to 19")
        }
        $0.replication.compression = value
      }),
    RegionSetting(
      "replicationStartAt",
      "Position at which replication to a new region starts in topics with existing messages: earliest or latest.",
      show: { $0.broker.defaults.replicationStartAt.rawValue },
      read: {
        let word = try WordText.read($1, of: ["earliest", "latest"])
        $0.broker.defaults.replicationStartAt = ReplicationStart(rawValue: word) ?? .earliest
      }),
    RegionSetting(
      "schemaCompatibilityStrategy", "Default schema compatibility strategy, such as FULL or BACKWARD.",
      show: { $0.broker.defaults.schemaCompatibilityStrategy.rawValue },
      read: {
        let word = try WordText.read($1, of: schemaStrategies)
        $0.broker.defaults.schemaCompatibilityStrategy = SchemaCompatibilityStrategy(rawValue: word) ?? .full
      }),
    RegionSetting(
      "subscriptionTypesEnabled", "Subscription types that clients may use.",
      show: {
        let types = $0.broker.defaults.subscriptionTypesEnabled
        return subscriptionTypes.filter { types.isEmpty || types.contains($0) }.joined(separator: ",")
      },
      read: {
        $0.broker.defaults.subscriptionTypesEnabled = try ListText.read($1).map {
          try WordText.read($0, of: subscriptionTypes)
        }
      }),
  ]

  private static let subscriptionTypes = ["Exclusive", "Shared", "Failover", "Key_Shared"]
  private static let schemaStrategies = [
    "UNDEFINED", "ALWAYS_INCOMPATIBLE", "ALWAYS_COMPATIBLE", "BACKWARD", "FORWARD", "FULL", "BACKWARD_TRANSITIVE",
    "FORWARD_TRANSITIVE", "FULL_TRANSITIVE",
  ]

  /// What happens to backlogs that no policy limits.
  static let backlogSettings: [RegionSetting] = [
    .byteLimit(
      "backlogQuotaDefaultLimitBytes", \.broker.backlogQuotaDefaultLimitBytes,
      "Default backlog quota per topic, in bytes; 0 means no limit."),
    RegionSetting(
      "backlogQuotaDefaultLimitGB", "Default backlog quota per topic, in GiB; overrides backlogQuotaDefaultLimitBytes.",
      read: {
        let size = try SettingNumber.readFraction($1, -1...1e6)
        if size > 0 { $0.broker.backlogQuotaDefaultLimitBytes = Int64(size * 1_073_741_824) }
      }),
    .limit(
      "backlogQuotaDefaultLimitSecond", \.broker.backlogQuotaDefaultLimitSecond,
      "Default backlog quota by message age, in seconds; 0 means no limit."),
    RegionSetting(
      "backlogQuotaDefaultRetentionPolicy",
      "Default action when a backlog quota is exceeded: producer_request_hold, producer_exception or "
        + "consumer_backlog_eviction.",
      show: { $0.broker.backlogQuotaDefaultRetentionPolicy.rawValue },
      read: {
        let word = try WordText.read(
          $1, of: ["producer_request_hold", "producer_exception", "consumer_backlog_eviction"])
        $0.broker.backlogQuotaDefaultRetentionPolicy = BacklogQuota.Policy(rawValue: word) ?? .producerRequestHold
      }),
  ]
}
