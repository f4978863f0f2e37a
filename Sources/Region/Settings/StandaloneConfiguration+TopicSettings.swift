import Catalog
import Compaction
import Inputs

extension StandaloneConfiguration {
  private static let inactiveModes = ["delete_when_no_subscriptions", "delete_when_subscriptions_caught_up"]

  private static func namespace(_ text: String) throws(InputError) -> NamespaceName {
    do throws(BrokerError) {
      return try NamespaceName(text)
    } catch {
      throw InputError(error.message)
    }
  }

  /// When topics come and go, and what is looked after in which intervals.
  static let topicSettings: [RegionSetting] = [
    RegionSetting(
      "bootstrapNamespaces", "Namespaces to create at startup if they do not exist, in addition to public/default.",
      show: { $0.namespaces.map(\.description).joined(separator: ",") },
      read: {
        $0.namespaces = try ListText.read($1).map { try namespace($0) }
      }),
    .flag(
      "allowAutoTopicCreation", \.broker.allowAutoTopicCreation,
      "Create a topic automatically when a client first uses it."),
    RegionSetting(
      "allowAutoTopicCreationType", "Type of automatically created topics: partitioned or non-partitioned.",
      show: { $0.createsPartitionedTopics ? "partitioned" : "non-partitioned" },
      read: {
        $0.createsPartitionedTopics = try WordText.read($1, of: ["partitioned", "non-partitioned"]) == "partitioned"
      }),
    .integer(
      "defaultNumPartitions", \.defaultNumPartitions, 1...4096,
      "Number of partitions of an automatically created partitioned topic."),
    RegionSetting(
      "maxNumPartitionsPerPartitionedTopic",
      "Maximum number of partitions per topic; 0 means the built-in maximum of 4096.",
      show: { "\($0.broker.maxNumPartitionsPerPartitionedTopic)" },
      read: {
        let count = try SettingNumber.read($1, 0...100_000)
        $0.broker.maxNumPartitionsPerPartitionedTopic = count == 0 ? 4096 : count
      }),
    .flag(
      "allowAutoSubscriptionCreation", \.broker.defaults.autoSubscriptionCreationOverride.allowAutoSubscriptionCreation,
      "Create a subscription automatically when a consumer first subscribes to it."),
    .flag(
      "brokerDeleteInactiveTopicsEnabled", \.broker.defaults.inactiveTopicPolicies.deleteWhileInactive,
      "Automatically delete inactive topics (those with no clients and no backlog)."),
    .duration(
      "brokerDeleteInactiveTopicsFrequencySeconds", \.broker.brokerDeleteInactiveTopicsFrequency, .seconds(1), 1,
      "Interval, in seconds, between checks for inactive topics; also the default inactivity period before deletion."),
    RegionSetting(
      "brokerDeleteInactiveTopicsMaxInactiveDurationSeconds",
      "Seconds that a topic must be inactive before it is deleted; defaults to the check interval.",
      show: {
        $0.broker.brokerDeleteInactiveTopicsMaxInactiveDuration.map { SettingNumber.text($0, in: .seconds(1)) } ?? ""
      },
      read: {
        $0.broker.brokerDeleteInactiveTopicsMaxInactiveDuration = .seconds(
          try SettingNumber.read($1, SettingNumber.positive))
      }),
    RegionSetting(
      "brokerDeleteInactiveTopicsMode",
      "Which inactive topics are deleted: delete_when_no_subscriptions or delete_when_subscriptions_caught_up.",
      show: { $0.broker.defaults.inactiveTopicPolicies.inactiveTopicDeleteMode ?? "" },
      read: {
        $0.broker.defaults.inactiveTopicPolicies.inactiveTopicDeleteMode = try WordText.read($1, of: inactiveModes)
      }),
    .flag(
      "forceDeleteNamespaceAllowed", \.broker.forceDeleteNamespaceAllowed,
      "Allow force-deleting a namespace together with its contents."),
    .flag(
      "forceDeleteTenantAllowed", \.broker.forceDeleteTenantAllowed,
      "Allow force-deleting a tenant together with its contents."),
    .seconds(
      "topicIdleUnloadSeconds", \.broker.topicIdleUnloadTime,
      "Time, in seconds, after which a topic without producers and consumers is unloaded. 0 disables it."),
    .limit(
      "maxLoadedTopics", \.broker.maxLoadedTopics,
      "Number of loaded topics above which the broker unloads idle topics early, least recently used first. 0 means no limit."
    ),
    .duration(
      "retentionCheckIntervalInSeconds", \.broker.retentionCheckInterval, .seconds(1), 1,
      "Interval, in seconds, between checks for data that has exceeded its retention limits."),
    .duration(
      "messageExpiryCheckIntervalInMinutes", \.broker.messageExpiryCheckInterval, .seconds(60), 1,
      "Interval, in minutes, between checks for messages whose TTL has expired."),
    .byteLimit(
      "brokerServiceCompactionThresholdInBytes", \.broker.defaults.compactionThreshold,
      "Default uncompacted backlog, in bytes, above which a topic is compacted; 0 disables automatic compaction."),
    .flag(
      "exposingBrokerEntryMetadataToClientEnabled", \.broker.exposingBrokerEntryMetadataToClientEnabled,
      "Send each message's index and broker timestamp to the consumers that support them."),
    .duration(
      "brokerServiceCompactionMonitorIntervalInSeconds", \.broker.compaction.monitorInterval, .seconds(1), 1,
      "Minimum time, in seconds, between two automatic compactions of a topic, and before a failed one is retried."),
    Setting(
      "compactionServiceFactoryClassName",
      "With org.apache.pulsar.compaction.EventTimeCompactionServiceFactory, compaction keeps each key's message with the "
        + "highest event time. Otherwise it keeps the latest one; a class that is not Pulsar's causes a warning.",
      show: {
        "org.apache.pulsar.compaction.\($0.broker.compaction.order == .log ? "Pulsar" : "EventTime")CompactionServiceFactory"
      },
      read: { configuration, text in
        let usesEventTime: Bool = text.hasSuffix("EventTimeCompactionServiceFactory")
        guard usesEventTime || ".\(text)".hasSuffix(".PulsarCompactionServiceFactory") else {
          throw InputError(
            "Java plugins are not loaded, so compaction keeps the latest message of each key",
            write: "PulsarCompactionServiceFactory or EventTimeCompactionServiceFactory")
        }
        configuration.broker.compaction.order = usesEventTime ? .eventTime : .log
      }),
    .flag(
      "enableReplicatedSubscriptions", \.broker.enableReplicatedSubscriptions,
      "Allow replicated subscriptions; if false, the broker neither sends nor applies their acknowledgements."),
    .duration(
      "topicCompactionTombstoneRetentionSeconds", \.broker.compaction.tombstoneRetention, .seconds(1), 0,
      "Minimum time, in seconds, for which the compacted view of a replicated topic, or one ordered by event time, "
        + "remembers a deleted key."),
    .flag(
      "topicCompactionRetainNullKey", \.broker.compaction.retainsNullKey,
      "Keep messages without a key in the compacted view."),
    .integer(
      "topicCompactionMaxKeysPerPass", \.broker.compaction.maxKeysPerPass, SettingNumber.positive,
      "Maximum number of distinct keys that a compaction holds in memory; more keys take further passes. The default "
        + "needs 128 MiB."),
    .integer(
      "topicCompactionMaxConcurrentRuns", \.broker.compaction.maxConcurrentRuns, SettingNumber.positive,
      "Maximum number of topics that a broker compacts at the same time."),
    .duration(
      "backlogQuotaCheckIntervalInSeconds", \.broker.backlogQuotaCheckInterval, .seconds(1), 1,
      "Interval, in seconds, between checks of time-based backlog quotas."),
    .duration(
      "connectionLivenessCheckTimeoutMillis", \.broker.connectionLivenessCheckTimeout, .milliseconds(1), 1,
      "Timeout, in milliseconds, for the ping that checks whether a producer or consumer is still "
        + "alive. The ping is sent when another client requests the same exclusive access, or subscribes under its name."
    ),
    .duration(
      "keepAliveIntervalSeconds", \.broker.keepAliveInterval, .seconds(1), 1,
      "Interval, in seconds, between pings on an idle connection; the connection is closed after two intervals "
        + "without a response."),
    .duration(
      "brokerShutdownTimeoutMs", \.broker.shutdownTimeout, .milliseconds(1), 0,
      "Maximum time, in milliseconds, to wait for topics to close during shutdown."),
    .flag(
      "failoverOnShutdown", \.broker.failoverOnShutdown,
      "With automatic failover, hand namespaces over to a ready standby when SIGTERM stops the region's last broker."),
    .duration(
      "failoverPeerWaitSeconds", \.broker.failoverPeerWait, .seconds(1), 0,
      "Maximum time, in seconds, that a starting broker of a namespace's active region keeps clients waiting while it "
        + "asks the other regions whether one has taken over."),
    .duration(
      "failoverOrderWaitSeconds", \.broker.failoverOrderWait, .seconds(1), 0,
      "Maximum time, in seconds, that a topic holds back replicated messages from after a failover while it lacks "
        + "earlier messages of a region that is down."),
  ]
}
