import Catalog
import EventLoops
import Inputs

extension StandaloneConfiguration {
  /// What holds where no policy of a namespace or topic says otherwise.
  static let policySettings: [RegionSetting] = [
    .integer(
      "ttlDurationDefaultInSeconds", \.broker.defaults.messageTTLInSeconds, SettingNumber.natural,
      "Seconds after which a message is dropped that nobody has acknowledged; 0 is never."),
    .integer(
      "defaultRetentionTimeInMinutes", \.broker.defaults.retentionPolicies.retentionTimeInMinutes,
      SettingNumber.unlimited,
      "Minutes for which acknowledged messages are kept; -1 is for ever."),
    .integer(
      "defaultRetentionSizeInMB", \.broker.defaults.retentionPolicies.retentionSizeInMB, SettingNumber.unlimited,
      "MiB of acknowledged messages that are kept; -1 is no limit."),
    .flag(
      "brokerDeduplicationEnabled", \.broker.defaults.deduplicationEnabled,
      "Whether messages are dropped that a producer sends twice."),
    .integer(
      "brokerDeduplicationEntriesInterval", \.broker.brokerDeduplicationEntriesInterval, SettingNumber.positive,
      "Messages after which a topic saves what it knows of its producers."),
    .integer(
      "brokerDeduplicationSnapshotIntervalSeconds", \.broker.defaults.deduplicationSnapshotIntervalSeconds,
      SettingNumber.positive,
      "Seconds after which a topic saves what it knows of its producers."),
    .integer(
      "brokerDeduplicationMaxNumberOfProducers", \.broker.brokerDeduplicationMaxNumberOfProducers, 1...10_000_000,
      "Producers of a topic whose last message is remembered."),
    .limit(
      "maxProducersPerTopic", \.broker.defaults.maxProducersPerTopic, "Producers that a topic takes; 0 is no limit."),
    .limit(
      "maxConsumersPerTopic", \.broker.defaults.maxConsumersPerTopic, "Consumers that a topic takes; 0 is no limit."),
    .limit(
      "maxConsumersPerSubscription", \.broker.defaults.maxConsumersPerSubscription,
      "Consumers that a subscription takes; 0 is no limit."),
    .limit(
      "maxSubscriptionsPerTopic", \.broker.defaults.maxSubscriptionsPerTopic,
      "Subscriptions that a topic takes; 0 is no limit."),
    .limit(
      "maxTopicsPerNamespace", \.broker.defaults.maxTopicsPerNamespace, "Topics that a namespace takes; 0 is no limit."),
    .flag(
      "encryptionRequireOnProducer", \.broker.defaults.encryptionRequired,
      "Whether messages are refused that their producer has not encrypted, whatever policies say."),
    .limit(
      "subscriptionExpirationTimeMinutes", \.broker.defaults.subscriptionExpirationTimeMinutes,
      "Minutes without consumers after which a subscription is deleted; 0 is never."),
    .flag(
      "isAllowAutoUpdateSchemaEnabled", \.broker.defaults.isAllowAutoUpdateSchema,
      "Whether producers may register a new version of a schema."),
    .flag(
      "isSchemaValidationEnforced", \.broker.defaults.schemaValidationEnforced,
      "Whether producers without a schema are refused where a topic has one, whatever policies say."),
    RegionSetting(
      "replicationHeartbeatTimeoutSeconds", "Seconds without an answer after which a link to another region is down.",
      show: { "\($0.replication.heartbeatTimeout.nanoseconds / 1_000_000_000)" },
      read: { $0.replication.heartbeatTimeout = .seconds(Int64(try SettingNumber.read($1, 2...3600))) }),
    RegionSetting(
      "replicationStartAt",
      "Where a new link begins in topics that have messages already: earliest or latest.",
      show: { $0.broker.defaults.replicationStartAt.rawValue },
      read: {
        let word = try WordText.read($1, of: ["earliest", "latest"])
        $0.broker.defaults.replicationStartAt = ReplicationStart(rawValue: word) ?? .earliest
      }),
    RegionSetting(
      "schemaCompatibilityStrategy", "How a new schema must relate to earlier ones, such as FULL or BACKWARD.",
      show: { $0.broker.defaults.schemaCompatibilityStrategy.rawValue },
      read: {
        let word = try WordText.read($1, of: schemaStrategies)
        $0.broker.defaults.schemaCompatibilityStrategy = SchemaCompatibilityStrategy(rawValue: word) ?? .full
      }),
    RegionSetting(
      "subscriptionTypesEnabled", "Types that a subscription may have.",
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
      "Bytes that a topic may have to deliver; 0 is no limit."),
    RegionSetting(
      "backlogQuotaDefaultLimitGB", "The same in GiB; it goes before the bytes.",
      read: {
        let size = try SettingNumber.readFraction($1, -1...1e6)
        if size > 0 { $0.broker.backlogQuotaDefaultLimitBytes = Int64(size * 1_073_741_824) }
      }),
    .limit(
      "backlogQuotaDefaultLimitSecond", \.broker.backlogQuotaDefaultLimitSecond,
      "Seconds that a message may wait for its delivery; 0 is no limit."),
    RegionSetting(
      "backlogQuotaDefaultRetentionPolicy",
      "What happens beyond these limits: producer_request_hold, producer_exception or consumer_backlog_eviction.",
      show: { $0.broker.backlogQuotaDefaultRetentionPolicy.rawValue },
      read: {
        let word = try WordText.read(
          $1, of: ["producer_request_hold", "producer_exception", "consumer_backlog_eviction"])
        $0.broker.backlogQuotaDefaultRetentionPolicy = BacklogQuota.Policy(rawValue: word) ?? .producerRequestHold
      }),
  ]
}
