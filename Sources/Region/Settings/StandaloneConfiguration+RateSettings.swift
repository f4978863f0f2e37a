import EventLoops
import GeoReplication
import Inputs
import Ledgers

extension StandaloneConfiguration {
  /// What clients may ask of a broker at once, and in a second.
  static let rateSettings: [RegionSetting] = [
    .integer(
      "maxMessageSize", \.broker.maxMessageSize, 1024...62_914_560, "Maximum message size in bytes, including metadata."
    ),
    .integer(
      "maxHeldReceiptsPerTopic", \.broker.maxHeldReceiptsPerTopic, 1...10_000_000,
      "Maximum receipts that a topic holds for its replication quorum; at the limit, it closes and refuses producers."),
    .integer(
      "maxPendingPublishRequestsPerConnection", \.broker.maxPendingPublishRequestsPerConnection, 1...10_000_000,
      "Maximum in-flight publish requests per connection; at the limit, the broker pauses reading from that "
        + "connection."),
    RegionSetting(
      "maxMessagePublishBufferSizeInMB",
      "Maximum MiB of in-flight messages across all connections; at the limit, the broker pauses reading. 0 means no "
        + "limit.",
      show: { "\($0.broker.maxMessagePublishBufferSize >> 20)" },
      read: { $0.broker.maxMessagePublishBufferSize = max(0, try SettingNumber.read($1, -1...1_048_576)) << 20 }),
    .integer(
      "memoryBudgetMB", \.memoryBudgetMB, 0...1_048_576,
      "MiB for all buffers and caches; 0 means half of the container's or machine's memory. A small budget lowers the "
        + "defaults of their sizes. A setting for one of them overrides it."),
    RegionSetting(
      "managedLedgerMaxReadsInFlightSizeInMB",
      "Maximum MiB of messages that were read for consumers and not yet sent; at the limit, reads wait. 0 means the default.",
      show: { "\($0.broker.maxReadsInFlightSize >> 20)" },
      read: {
        let megabytes: Int = try SettingNumber.read($1, -1...1_048_576)
        if megabytes > 0 { $0.broker.maxReadsInFlightSize = megabytes << 20 }
      }),
    .integer(
      "replicationMaxInFlightBytes", \.replication.maxInFlightBytes, 65_536...17_179_869_184,
      "Maximum number of bytes that a broker may have in flight (sent but not acknowledged) to one remote "
        + "region, across all topics. On a slow link, the broker keeps fewer bytes in flight."),
    .integer(
      "replicationStreamWindowMinBytes", \.replication.replicator.window.minimum, 65_536...17_179_869_184,
      "Lower bound of a stream's window, which is the number of bytes that one topic partition may have in flight to "
        + "one remote region. Between its bounds, the window follows the bandwidth-delay product."),
    .integer(
      "replicationStreamWindowMaxBytes", \.replication.replicator.window.maximum, 65_536...17_179_869_184,
      "Upper bound of a stream's window. One topic partition replicates at most this many bytes per round trip, and "
        + "at most about half of replicationMaxInFlightBytes."),
    .integer(
      "replicationTargetQueueDelayMillis", \.replication.queueDelayMillis, 10...750,
      "Queueing delay that replication backlogs may cause on a link that also carries caught-up topics or other "
        + "namespaces. A lower value reduces the lag of caught-up topics, and can slow the backlogs."),
    .flag(
      "createTopicToRemoteClusterForReplication", \.replication.createsRemoteTopics,
      "Create replicated topics in Apache Pulsar clusters that lack them. If false, the replication of a topic waits "
        + "until the topic exists there. Meridian regions always create the topics that they receive from each other."),
    .flag(
      "pulsarChannelPauseReceivingRequestsIfUnwritable", \.broker.pulsarChannelPauseReceivingRequestsIfUnwritable,
      "Pause reading from a connection while the client is not reading its responses."),
    .limit(
      "brokerMaxConnections", \.broker.brokerMaxConnections, "Maximum number of client connections; 0 means no limit."),
    .limit(
      "brokerMaxConnectionsPerIp", \.broker.brokerMaxConnectionsPerIp,
      "Maximum number of client connections per IP address; 0 means no limit."),
    .limit(
      "brokerMaxConnectionsPerRole", \.broker.brokerMaxConnectionsPerRole,
      "Maximum number of connections per role; 0 means no limit."),
    .limit(
      "brokerMaxConnectionsPerTenant", \.broker.brokerMaxConnectionsPerTenant,
      "Maximum number of connections per tenant, counting connections with a producer or consumer in that "
        + "tenant; 0 means no limit."),
    .limit(
      "maxProducersPerConnection", \.broker.maxProducersPerConnection,
      "Maximum number of producers per client connection; 0 means no limit."),
    .limit(
      "maxConsumersPerConnection", \.broker.maxConsumersPerConnection,
      "Maximum number of consumers per connection; 0 means no limit."),
    .limit(
      "maxConsumerMetadataSize", \.broker.maxConsumerMetadataSize,
      "Maximum total size, in bytes, of a consumer's properties. The general limit of 64 KiB always applies; 0 adds no other limit."
    ),
    .limit(
      "maxTopicListWatchersPerConnection", \.broker.maxTopicListWatchersPerConnection,
      "Maximum number of topic list watchers per connection; 0 means no limit."),
    .limit(
      "replicationMaxTopicsPerNamespace", \.broker.replicationMaxTopicsPerNamespace,
      "Number of topics and partitions in a namespace beyond which other regions cannot create more; 0 means no limit."),
    .limit(
      "maxWatchedTopicPatterns", \.broker.maxWatchedTopicPatterns,
      "Maximum number of different topic patterns that a broker watches for its clients; 0 means no limit."),
    .flag(
      "enableBrokerSideSubscriptionPatternEvaluation", \.broker.enableBrokerSideSubscriptionPatternEvaluation,
      "Filter topic lists for pattern subscriptions, and notify their clients of new and deleted topics."),
    .integer(
      "subscriptionPatternMaxLength", \.broker.subscriptionPatternMaxLength, 0...10_000,
      "Maximum length, in bytes, of a topic pattern that the broker evaluates. Clients with a longer pattern poll."),
    .limit(
      "maxMessageMetadataSize", \.broker.entryLimits.metadataSize,
      "Maximum size, in bytes, of an entry's metadata, including key and properties; 0 means no limit."),
    .limit(
      "maxMessagesPerBatch", \.broker.entryLimits.batchCount, "Maximum number of messages per batch; 0 means no limit."),
    .limit(
      "maxUncompressedMessageSize", \.broker.entryLimits.uncompressedSize,
      "Maximum declared uncompressed size, in bytes, of a compressed entry; 0 means no limit."),
    .limit(
      "maxConcurrentLookupRequest", \.broker.maxConcurrentLookupRequest,
      "Maximum number of concurrent lookups; further lookups are rejected. 0 means no limit."),
    .limit(
      "brokerPublisherThrottlingMaxMessageRate", \.broker.brokerPublisherThrottlingMaxMessageRate,
      "Publish rate limit for the whole broker, in messages per second; 0 means no limit."),
    .byteLimit(
      "brokerPublisherThrottlingMaxByteRate", \.broker.brokerPublisherThrottlingMaxByteRate,
      "Publish rate limit for the whole broker, in bytes per second; 0 means no limit."),
    .limit(
      "maxPublishRatePerTopicInMessages", \.broker.defaults.publishRate.publishThrottlingRateInMsg,
      "Default publish rate limit per topic, in messages per second; 0 means no limit."),
    .byteLimit(
      "maxPublishRatePerTopicInBytes", \.broker.defaults.publishRate.publishThrottlingRateInByte,
      "Default publish rate limit per topic, in bytes per second; 0 means no limit."),
    .limit(
      "dispatchThrottlingRatePerTopicInMsg", \.broker.defaults.dispatchRate.dispatchThrottlingRateInMsg,
      "Default dispatch rate limit per topic, in messages per second; 0 means no limit."),
    .byteLimit(
      "dispatchThrottlingRatePerTopicInByte", \.broker.defaults.dispatchRate.dispatchThrottlingRateInByte,
      "Default dispatch rate limit per topic, in bytes per second; 0 means no limit."),
    .limit(
      "dispatchThrottlingRatePerSubscriptionInMsg",
      \.broker.defaults.subscriptionDispatchRate.dispatchThrottlingRateInMsg,
      "Default dispatch rate limit per subscription, in messages per second; 0 means no limit."),
    .byteLimit(
      "dispatchThrottlingRatePerSubscriptionInByte",
      \.broker.defaults.subscriptionDispatchRate.dispatchThrottlingRateInByte,
      "Default dispatch rate limit per subscription, in bytes per second; 0 means no limit."),
    RegionSetting(
      "dispatchThrottlingRateRelativeToPublishRate",
      "Treat the default dispatch rate limits of topics and subscriptions as headroom above the current publish rate.",
      show: { "\($0.broker.defaults.dispatchRate.relativeToPublishRate)" },
      read: {
        let isRelative: Bool = try BooleanText.read($1)
        $0.broker.defaults.dispatchRate.relativeToPublishRate = isRelative
        $0.broker.defaults.subscriptionDispatchRate.relativeToPublishRate = isRelative
      }),
    .limit(
      "dispatchThrottlingRatePerReplicatorInMsg", \.broker.defaults.replicatorDispatchRate.dispatchThrottlingRateInMsg,
      "Default replication rate limit per topic and remote region, in messages per second; 0 means no limit."),
    .byteLimit(
      "dispatchThrottlingRatePerReplicatorInByte",
      \.broker.defaults.replicatorDispatchRate.dispatchThrottlingRateInByte,
      "Default replication rate limit per topic and remote region, in bytes per second; 0 means no limit."),
    .limit(
      "subscribeThrottlingRatePerConsumer", \.broker.defaults.subscribeRate.subscribeThrottlingRatePerConsumer,
      "Maximum subscribe requests per consumer within subscribeRatePeriodPerConsumerInSecond; 0 means no limit."),
    .integer(
      "subscribeRatePeriodPerConsumerInSecond", \.broker.defaults.subscribeRate.ratePeriodInSecond,
      SettingNumber.positive,
      "Period, in seconds, of the per-consumer subscribe rate limit."),
  ]

  /// How messages are handed out.
  static let deliverySettings: [RegionSetting] = [
    .limit(
      "maxUnackedMessagesPerConsumer", \.broker.defaults.maxUnackedMessagesPerConsumer,
      "Default maximum number of unacknowledged messages per consumer; 0 means no limit."),
    .limit(
      "maxUnackedMessagesPerSubscription", \.broker.defaults.maxUnackedMessagesPerSubscription,
      "Default maximum number of unacknowledged messages per subscription; 0 means no limit."),
    .flag(
      "delayedDeliveryEnabled", \.broker.subscriptions.delayedDeliveryEnabled,
      "Enable delayed delivery, which holds a message until its delivery time."),
    .byteLimit(
      "delayedDeliveryMaxDelayInMillis", \.broker.defaults.delayedDeliveryPolicies.maxDeliveryDelayInMillis,
      "Default maximum delivery delay, in milliseconds; 0 means no limit."),
    RegionSetting(
      "activeConsumerFailoverDelayTimeMillis",
      "Milliseconds that the new active consumer of a Failover subscription waits for the previous consumer's "
        + "acknowledgements.",
      show: { "\($0.broker.subscriptions.activeConsumerFailoverDelayTime.nanoseconds / 1_000_000)" },
      read: {
        $0.broker.subscriptions.activeConsumerFailoverDelayTime = .milliseconds(
          Int64(try SettingNumber.read($1, SettingNumber.natural)))
      }),
    .integer(
      "dispatcherMaxReadBatchSize", \.broker.subscriptions.dispatcherMaxReadBatchSize, 1...1000,
      "Number of entries that a subscription reads from storage at a time. While the subscription catches up "
        + "on a backlog, the number grows to 1000."),
    .integer(
      "dispatcherMaxReadSizeBytes", \.broker.subscriptions.dispatcherMaxReadSizeBytes, 1024...1_073_741_824,
      "Maximum bytes that a subscription may have read but not yet dispatched."),
    .flag(
      "subscriptionKeySharedEnable", \.broker.subscriptionKeySharedEnable,
      "Allow Key_Shared subscriptions; if false, they are rejected even where a policy allows them."),
    .integer(
      "keySharedLookAheadMsgInReplayThresholdPerConsumer",
      \.broker.subscriptions.keySharedLookAheadMsgInReplayThresholdPerConsumer, 1...10_000_000,
      "Maximum number of entries per consumer that a Key_Shared subscription sets aside because they cannot be "
        + "delivered yet."),
    .integer(
      "keySharedLookAheadMsgInReplayThresholdPerSubscription",
      \.broker.subscriptions.keySharedLookAheadMsgInReplayThresholdPerSubscription, 1...10_000_000,
      "Maximum total number of entries that a Key_Shared subscription sets aside because they cannot be "
        + "delivered yet; the per-consumer limit also applies."),
    .integer(
      "subscriptionKeySharedConsistentHashingReplicaPoints",
      \.broker.subscriptions.subscriptionKeySharedConsistentHashingReplicaPoints, 1...10_000,
      "Number of points per consumer on the hash ring of a Key_Shared subscription."),
  ]

  /// How topics are stored.
  static let ledgerSettings: [RegionSetting] = [
    .integer(
      "managedLedgerDefaultEnsembleSize", \.broker.defaults.persistence.bookkeeperEnsemble, 1...64,
      "Default ensemble size: the number of bookies that a ledger is striped across."),
    .integer(
      "managedLedgerDefaultWriteQuorum", \.broker.defaults.persistence.bookkeeperWriteQuorum, 1...64,
      "Default write quorum: the number of replicas of each message."),
    .integer(
      "managedLedgerDefaultAckQuorum", \.broker.defaults.persistence.bookkeeperAckQuorum, 1...64,
      "Default ack quorum: the number of replicas that must be on disk before a message is acknowledged."),
    groups(
      "bookkeeperClientIsolationGroups", \.primary,
      "Bookie groups used for topics whose namespace has no bookie affinity."),
    groups(
      "bookkeeperClientSecondaryIsolationGroups", \.secondary,
      "Fallback bookie groups, used when the primary groups have too few bookies."),
    .integer(
      "managedLedgerMaxEntriesPerLedger", \.broker.managedLedgerMaxEntriesPerLedger, SettingNumber.positive,
      "Number of entries (messages or batches) after which a topic rolls over to a new ledger."),
    .megabytes(
      "managedLedgerMaxSizePerLedgerMbytes", \.broker.managedLedgerMaxSizePerLedger,
      "Ledger size, in MiB, at which a topic rolls over to a new ledger."),
    .duration(
      "managedLedgerMinLedgerRolloverTimeMinutes", \.broker.managedLedgerMinLedgerRolloverTime, .seconds(60), 0,
      "Minimum time, in minutes, between ledger rollovers, regardless of ledger size."),
    .duration(
      "managedLedgerMaxLedgerRolloverTimeMinutes", \.broker.managedLedgerMaxLedgerRolloverTime, .seconds(60), 1,
      "Maximum time, in minutes, before a topic rolls over to a new ledger."),
    RegionSetting(
      "managedLedgerDefaultMarkDeleteRateLimit",
      "Maximum number of times per second that a subscription's position is saved; after a crash, messages "
        + "acknowledged since the last save are redelivered.",
      show: { "\($0.broker.defaults.persistence.managedLedgerMaxMarkDeleteRate)" },
      read: {
        $0.broker.defaults.persistence.managedLedgerMaxMarkDeleteRate = try SettingNumber.readFraction($1, 0...1000)
      }),
    .integer(
      "managedLedgerMaxUnackedRangesToPersist", \.broker.managedLedgerMaxUnackedRangesToPersist, SettingNumber.positive,
      "Maximum number of acknowledgement holes (gaps between acknowledged messages) saved per subscription."),
    .integer(
      "managedLedgerCursorMaxEntriesPerLedger", \.broker.managedLedgerCursorMaxEntriesPerLedger, SettingNumber.positive,
      "Number of times that a cursor saves its position to one ledger before it rolls over to a new ledger."),
    .duration(
      "managedLedgerCursorRolloverTimeInSeconds", \.broker.managedLedgerCursorRolloverTime, .seconds(1), 1,
      "Time, in seconds, after which a cursor rolls over to a new ledger."),
    .megabytes(
      "managedLedgerCacheSizeMB", \.broker.managedLedgerCacheSize,
      "Size, in MiB, of the cache of recent messages, shared by all topics."),
    .duration(
      "managedLedgerCacheEvictionTimeThresholdMillis", \.broker.managedLedgerCacheEvictionTimeThreshold,
      .milliseconds(1), 1, "Maximum time, in milliseconds, that a message stays in the broker's cache."),
  ]

  private static func groups(
    _ name: String, _ path: WritableKeyPath<BookieAffinity, [String]> & Sendable, _ meaning: String
  ) -> RegionSetting {
    RegionSetting(
      name, meaning, show: { $0.broker.bookieAffinity?[keyPath: path].joined(separator: ",") ?? "" },
      read: {
        var affinity = $0.broker.bookieAffinity ?? BookieAffinity(primary: [])
        affinity[keyPath: path] = ListText.read($1)
        $0.broker.bookieAffinity = affinity
      })
  }
}
