import Inputs

/// The settings that can change while a broker runs, and how stored values override a configuration file.
enum DynamicSettings {
  /// A key belongs here only if the broker reads it at each use, or applies it in `reconfigure`, and if it is valid with all
  /// values of the other keys. The brokers of a region may have different files.
  static let names: Set<String> = Set(
    """
    brokerPublisherThrottlingMaxMessageRate brokerPublisherThrottlingMaxByteRate maxPublishRatePerTopicInMessages
    maxPublishRatePerTopicInBytes dispatchThrottlingRatePerTopicInMsg dispatchThrottlingRatePerTopicInByte
    dispatchThrottlingRatePerSubscriptionInMsg dispatchThrottlingRatePerSubscriptionInByte
    dispatchThrottlingRatePerReplicatorInMsg dispatchThrottlingRatePerReplicatorInByte
    dispatchThrottlingRateRelativeToPublishRate subscribeThrottlingRatePerConsumer subscribeRatePeriodPerConsumerInSecond

    maxProducersPerTopic maxConsumersPerTopic maxConsumersPerSubscription maxSubscriptionsPerTopic maxTopicsPerNamespace
    maxUnackedMessagesPerConsumer maxUnackedMessagesPerSubscription maxProducersPerConnection maxConsumersPerConnection
    maxConsumerMetadataSize maxConcurrentLookupRequest maxNumPartitionsPerPartitionedTopic

    allowAutoTopicCreation allowAutoTopicCreationType defaultNumPartitions allowAutoSubscriptionCreation
    brokerDeleteInactiveTopicsEnabled brokerDeleteInactiveTopicsFrequencySeconds brokerDeleteInactiveTopicsMode
    brokerDeleteInactiveTopicsMaxInactiveDurationSeconds forceDeleteNamespaceAllowed forceDeleteTenantAllowed
    topicIdleUnloadSeconds maxLoadedTopics

    ttlDurationDefaultInSeconds defaultRetentionTimeInMinutes defaultRetentionSizeInMB backlogQuotaDefaultLimitBytes
    backlogQuotaDefaultLimitSecond backlogQuotaDefaultRetentionPolicy brokerDeduplicationEnabled
    brokerDeduplicationSnapshotIntervalSeconds subscriptionExpirationTimeMinutes subscriptionTypesEnabled
    subscriptionKeySharedEnable isAllowAutoUpdateSchemaEnabled isSchemaValidationEnforced schemaCompatibilityStrategy
    delayedDeliveryMaxDelayInMillis brokerServiceCompactionThresholdInBytes replicationStartAt linkCompression

    loadBalancerEnabled loadBalancerReportUpdateMinIntervalMillis loadBalancerCPUResourceWeight
    loadBalancerMemoryResourceWeight loadBalancerSheddingEnabled loadBalancerDistributeBundlesEvenlyEnabled
    loadBalancerSheddingIntervalMinutes loadBalancerSheddingGracePeriodMinutes loadBalancerBrokerThresholdShedderPercentage
    loadBalancerSheddingConditionHitCountThreshold namespaceBundleUnloadingTimeoutMs defaultNumberOfNamespaceBundles
    loadBalancerAutoBundleSplitEnabled loadBalancerNamespaceBundleMaxTopics loadBalancerNamespaceBundleMaxSessions
    loadBalancerNamespaceBundleMaxMsgRate loadBalancerNamespaceBundleMaxBandwidthMbytes loadBalancerNamespaceMaximumBundles
    loadBalancerNamespaceBundleSplitConditionHitCountThreshold defaultNamespaceBundleSplitAlgorithm

    brokerShutdownTimeoutMs exposeTopicLevelMetricsInPrometheus exposeConsumerLevelMetricsInPrometheus
    """.split(whereSeparator: \.isWhitespace).map(String.init))

  /// Applies the usable values to a configuration. Returns it with the reason for each value that was skipped.
  static func overriding(_ base: StandaloneConfiguration, with values: [String: String])
    -> (configuration: StandaloneConfiguration, skipped: [String: String])
  {
    var (configuration, skipped): (StandaloneConfiguration, [String: String]) = (base, [:])
    for (name, value) in values.sorted(by: { $0.key < $1.key }) {
      guard names.contains(name), let setting = StandaloneConfiguration.settings.first(where: { $0.name == name })
      else {
        skipped[name] = whyNotDynamic(name)
        continue
      }
      do {
        guard !value.trimmed.isEmpty else { throw InputError("the value is empty") }
        try setting.read(&configuration, String(value.trimmed))
      } catch {
        skipped[name] = "\(error)"
      }
    }
    return (configuration, skipped)
  }

  static func whyNotDynamic(_ name: String) -> String {
    switch KeyClassification.use(of: name, by: .standalone) {
    case .setting(let own): names.contains(own) ? "it is an alias; use \(own)" : "set it in the configuration file"
    case .promise(let promise), .warned(let promise): promise.reason
    case .nothing(let reason): "the key is ignored. \(reason)"
    case nil:
      "unknown key" + (Spelling.word(like: name, in: names.sorted()).map { "; did you mean \($0.shown)?" } ?? "")
    }
  }
}
