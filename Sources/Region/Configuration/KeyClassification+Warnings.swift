extension KeyClassification {
  /// Ignored keys that can request behavior which Meridian lacks. Such a value is accepted with a warning.
  static let warned: [KeyPromise] = [
    featureWarnings, pluginWarnings, regionWarnings, topicWarnings, storageWarnings, securityWarnings,
  ].flatMap { $0 }

  /// Settings that earlier releases ignored. An invalid value causes only a warning, so that existing files still start.
  static let formerlyIgnored: Set<String> = [
    "defaultNumberOfNamespaceBundles", "dispatchThrottlingRateRelativeToPublishRate", "maxConsumerMetadataSize",
    "subscriptionKeySharedEnable", "exposingBrokerEntryMetadataToClientEnabled",
    "createTopicToRemoteClusterForReplication", "functionWorkerWebServiceURL", "functionWorkerWebServiceURLTLS",
    "enableBrokerSideSubscriptionPatternEvaluation", "subscriptionPatternMaxLength",
    "compactionServiceFactoryClassName", "enableReplicatedSubscriptions", "transactionCoordinatorEnabled",
    "maxActiveTransactionsPerCoordinator",
  ]

  private static let featureWarnings: [KeyPromise] = [
    KeyPromise(
      "functionsWorkerEnabled", only: .no,
      "the broker has no built-in functions worker; run functions and connectors as separate processes "
        + "(docs/guides/functions.md)"),
    KeyPromise(
      "webSocketServiceEnabled", only: .no,
      "the broker has no built-in WebSocket service; run Pulsar's service as a separate process "
        + "(docs/guides/functions.md#serve-websocket-clients)"),
    KeyPromise(
      "enablePackagesManagement", "functionsWorkerEnablePackageManagement", only: .no,
      "package management is not supported"),
    KeyPromise(
      "messagingProtocols", only: .empty, "protocol handlers, such as those for Kafka, MQTT and AMQP, are not loaded"),
    KeyPromise(
      "additionalServlets", "extraServerComponents", "topicFactoryClassName", only: .empty,
      "Java plugins are not loaded"),
    KeyPromise("resourceUsageTransportClassName", only: .empty, "the limits of resource groups are not enforced"),
    KeyPromise(
      "systemTopicEnabled", "topicLevelPoliciesEnabled", only: .yes,
      "topic policies cannot be disabled; they are stored in the metadata store"),
    KeyPromise(
      "statusFilePath", only: .empty,
      "/status.html reports the broker's readiness and does not check this file; use `meridian brokers drain` to "
        + "take a broker out of service"),
    KeyPromise(
      "enableRunBookieTogether", "enableRunBookieAutoRecoveryTogether", only: .no,
      "`meridian broker` runs no bookie and no auto-recovery; use `meridian bookie run` or `meridian standalone`"),
    KeyPromise(
      "loadManagerClassName", only: .javaClass(["ModularLoadManagerImpl", "NoopLoadManager"]),
      "Meridian always uses its own load manager (docs/concepts/brokers.md)"),
    KeyPromise(
      "loadBalancerLoadSheddingStrategy", only: .javaClass(["ThresholdShedder"]),
      "load is always shed by comparing each broker with the average (docs/concepts/brokers.md)"),
    KeyPromise(
      "topicBundleAssignmentStrategy", only: .javaClass(["ConsistentHashingTopicBundleAssigner"]),
      "a topic is always assigned to a bundle by the hash of its name"),
    KeyPromise(
      "preferLaterVersions", only: .no,
      "bundles are assigned regardless of a broker's version; use `meridian brokers drain` during an upgrade"),
    KeyPromise(
      "exposeProducerLevelMetricsInPrometheus", "exposeManagedCursorMetricsInPrometheus",
      "exposeBundlesMetricsInPrometheus", only: .no,
      "/metrics has no series for individual producers, cursors or bundles"),
    KeyPromise(
      "splitTopicAndPartitionLabelInPrometheus", only: .no,
      "metrics have no partition label; the topic label includes the partition"),
    KeyPromise(
      "healthCheckMetricsUpdateTimeInSeconds", only: .zero,
      "/metrics has no pulsar_health series; probe /admin/v2/brokers/health instead"),
    KeyPromise("exposePublisherStats", only: .yes, "producers cannot be left out of the statistics"),
    KeyPromise(
      "aggregatePublisherStatsByProducerName", only: .no,
      "this key does not change how the statistics of a partitioned topic list its producers"),
    KeyPromise("failureDomainsEnabled", only: .no, "bundles are assigned regardless of failure domains"),
  ]

  /// Pulsar's own classes request nothing that Meridian lacks. Any other class has behavior of its own.
  private static let pluginWarnings: [KeyPromise] = [
    KeyPromise(
      "brokerEntryMetadataInterceptors",
      only: .javaClass(["AppendBrokerTimestampMetadataInterceptor", "AppendIndexMetadataInterceptor"]),
      "Java plugins are not loaded; each entry always has a broker timestamp and an index"),
    KeyPromise(
      "schemaRegistryCompatibilityCheckers",
      only: .javaClass([
        "JsonSchemaCompatibilityCheck", "AvroSchemaCompatibilityCheck", "ProtobufSchemaCompatibilityCheck",
        "ProtobufNativeSchemaCompatibilityCheck",
      ]), "Java plugins are not loaded; schemas get only the built-in compatibility checks"),
    KeyPromise(
      "schemaRegistryStorageClassName", only: .javaClass(["BookkeeperSchemaStorageFactory"]),
      "Java plugins are not loaded; schemas are stored in the metadata store"),
    KeyPromise(
      "topicPoliciesServiceClassName", only: .javaClass(["SystemTopicBasedTopicPoliciesService"]),
      "Java plugins are not loaded; topic policies are stored in the metadata store"),
    KeyPromise(
      "managedLedgerStorageClassName", only: .javaClass(["ManagedLedgerClientFactory"]),
      "Java plugins are not loaded; messages are stored on the region's bookies"),
    KeyPromise(
      "dispatchRateLimiterFactoryClassName",
      only: .javaClass(["DispatchRateLimiterFactoryAsyncTokenBucket", "DispatchRateLimiterFactoryClassic"]),
      "Java plugins are not loaded; dispatch rates use the built-in limiter"),
    KeyPromise(
      "reppDnsResolverClass",
      only: .javaClass(["ZkBookieRackAffinityMapping", "BookieRackAffinityMapping", "ScriptBasedMapping"]),
      "Java plugins are not loaded; set networkLocation on each bookie to define its rack"),
  ]

  private static let regionWarnings: [KeyPromise] = [
    KeyPromise(
      "configurationMetadataStoreUrl", "configurationStoreServers", "globalZookeeperServers", "metadataSyncEventTopic",
      "configurationMetadataSyncEventTopic", only: .empty,
      "regions do not share a configuration store; use policy sync (docs/concepts/policies.md#policy-sync)"),
    KeyPromise(
      "bookkeeperMetadataServiceUri", only: .empty,
      "brokers find their bookies in the metadata store of the region (metadataStoreUrl)"),
    KeyPromise(
      "replicatedSubscriptionsSnapshotFrequencyMillis", only: .words(["1000"]),
      "snapshots are used only with Apache Pulsar clusters, and are taken once per second"),
    KeyPromise(
      "replicatorPrefix", only: .words(["pulsar.repl"]),
      "replicators are always named with the prefix pulsar.repl, and Pulsar clusters in the mesh must use it too"),
    KeyPromise(
      "clusterMigrationAutoResourceCreation", only: .no,
      "a migration moves only namespaces that are already replicated to the target"),
  ]

  private static let topicWarnings: [KeyPromise] = [
    KeyPromise(
      "brokerDeleteInactivePartitionedTopicMetadataEnabled", only: .no,
      "a partitioned topic is never deleted automatically, even if all its partitions are inactive"),
    KeyPromise(
      "brokerDeduplicationProducerInactivityTimeoutMinutes", only: .words(["360"]),
      "the time for which a producer's sequence ID is kept is not configurable; "
        + "brokerDeduplicationMaxNumberOfProducers limits the number of producers"),
    KeyPromise(
      "subscriptionExpiryCheckIntervalInMinutes", only: .positive,
      "this key does not disable subscription expiry; set subscriptionExpirationTimeMinutes and the namespace "
        + "policies to 0"),
    KeyPromise(
      "additionalSystemCursorNames", only: .empty,
      "these subscriptions are not exempt from message TTL and subscription expiry"),
    KeyPromise(
      "strictTopicNameEnabled", "strictlyVerifySubscriptionName", only: .no,
      "names are not checked more strictly than by default"),
    KeyPromise(
      "delayedDeliveryTickTimeMillis", only: .words(["1000"]),
      "there is no tick time; delayed messages are delivered when they are due"),
    KeyPromise(
      "delayedDeliveryTrackerFactoryClassName", only: .javaClass(["InMemoryDelayedDeliveryTrackerFactory"]),
      "the index of delayed messages is not stored; it is rebuilt from the backlog "
        + "(docs/concepts/policies.md#delayed-messages)"),
    KeyPromise(
      "dispatchThrottlingOnBatchMessageEnabled", only: .no, "dispatch rate limits count each message of a batch"),
    KeyPromise(
      "dispatchThrottlingOnNonBacklogConsumerEnabled", only: .yes,
      "dispatch rate limits also apply to consumers without a backlog"),
    KeyPromise(
      "dispatcherPauseOnAckStatePersistentEnabled", only: .no,
      "dispatch does not pause when a subscription exceeds managedLedgerMaxUnackedRangesToPersist"),
    KeyPromise("subscriptionRedeliveryTrackerEnabled", only: .yes, "the counting of redeliveries cannot be disabled"),
    KeyPromise(
      "subscriptionKeySharedUseConsistentHashing", only: .yes,
      "Key_Shared subscriptions in auto-split mode always use consistent hashing"),
    KeyPromise(
      "activeConsumerFailoverConsistentHashing", only: .no,
      "the active consumer of a partition is chosen by the partition's index, not by consistent hashing"),
  ]

  private static let storageWarnings: [KeyPromise] = [
    KeyPromise(
      "autoSkipNonRecoverableData", "managedLedgerForceRecovery", "schemaLedgerForceRecovery", only: .no,
      "unreadable ledgers are never skipped automatically"),
    KeyPromise(
      "strictBookieAffinityEnabled", only: .no,
      "a namespace without a bookie affinity group may use the bookies of any group; set "
        + "bookkeeperClientIsolationGroups to restrict it"),
    KeyPromise(
      "bookkeeperClientMinAvailableBookiesInIsolationGroups", only: .zero,
      "this key does not change when the secondary isolation groups are used"),
    KeyPromise(
      "managedLedgerMaxBatchDeletedIndexToPersist", only: .words(["10000"]),
      "the number of partly acknowledged batches that a subscription saves is not configurable"),
    KeyPromise(
      "managedLedgerMaxEnsembleSize", "managedLedgerMaxWriteQuorum", "managedLedgerMaxAckQuorum", only: .words(["5"]),
      "persistence policies are not checked against this maximum"),
    KeyPromise(
      "managedLedgerInactiveLedgerRolloverTimeSeconds", only: .zero,
      "there is no separate rollover time for inactive ledgers; set managedLedgerMaxLedgerRolloverTimeMinutes"),
    KeyPromise(
      "managedLedgerReadEntryTimeoutSeconds", "managedLedgerAddEntryTimeoutSeconds", only: .zero,
      "requests to bookies use bookkeeperClientTimeoutInSeconds"),
    KeyPromise(
      "journalSyncData", "journalWriteData", only: .yes,
      "a bookie always writes an entry to its journal and syncs it before acknowledging it"),
    KeyPromise("indexDirectories", only: .empty, "a bookie stores its index in its ledger directories"),
    KeyPromise("readOnlyModeEnabled", only: .yes, "a bookie with full disks becomes read-only and does not shut down"),
    KeyPromise(
      "gcsManagedLedgerOffloadServiceAccountKeyFile", only: .empty,
      "service account keys are not supported; put an HMAC key for Google Cloud Storage in "
        + "managedLedgerOffloadCredentialsFile"),
    KeyPromise(
      offloaderPrefix, "managedLedgerExtraConfigurations", only: .empty,
      "the built-in drivers read no key that starts with \(offloaderPrefix); objects are always stored below meridian/"),
  ]

  private static let securityWarnings: [KeyPromise] = [
    KeyPromise(
      "tlsAllowInsecureConnection", only: .no,
      "this key does not disable the verification of certificates; add the issuing CA to the trusted certificates"),
    KeyPromise(
      "tlsKeyStore", "tlsTrustStore", "brokerClientTlsKeyStore", "brokerClientTlsTrustStore", only: .empty,
      "Java key stores are not read; use PEM files (docs/guides/certificates.md)"),
    KeyPromise(
      "sslFactoryPlugin", "brokerClientSslFactoryPlugin", only: .javaClass(["DefaultPulsarSslFactory"]),
      "TLS plugins are not loaded; use PEM files (docs/guides/certificates.md)"),
    KeyPromise(
      "webServiceTrustXForwardedFor", only: .no,
      "X-Forwarded-For is trusted only from a proxy with one of the proxyRoles"),
    KeyPromise("clientLibraryVersionCheckEnabled", only: .no, "the version of a client's library is not checked"),
    KeyPromise("httpRequestsFailOnUnknownPropertiesEnabled", only: .no, "unknown fields in admin requests are ignored"),
  ]
}
