extension KeyClassification {
  /// Keys of Pulsar and BookKeeper that are taken and do nothing, by the reason.
  static let keysWithoutMeaning: [(reason: String, keys: String)] = [
    (
      "Meridian has a single load balancing strategy with its own settings; see docs/concepts/brokers.md.",
      """
      resourceUsageTransportPublishIntervalInSecs enableNamespaceIsolationUpdateOnTime
      loadBalancerPlacementStrategy lowerBoundarySheddingEnabled
      loadBalancerLoadPlacementStrategy loadBalancerReportUpdateThresholdPercentage
      loadBalancerReportUpdateMaxIntervalMinutes
      loadBalancerHostUsageCheckIntervalMinutes
      loadBalancerBrokerUnderloadedThresholdPercentage loadBalancerBrokerMaxTopics
      loadBalancerBrokerOverloadedThresholdPercentage
      loadBalancerAverageResourceUsageDifferenceThresholdPercentage flowOrQpsDifferenceThresholdPercentage
      loadBalancerAvgShedderLowThreshold loadBalancerAvgShedderHighThreshold
      loadBalancerAvgShedderHitCountLowThreshold loadBalancerAvgShedderHitCountHighThreshold minUnloadMessage
      minUnloadMessageThroughput maxUnloadPercentage loadBalancerMsgRateDifferenceShedderThreshold
      loadBalancerMsgThroughputMultiplierDifferenceShedderThreshold maxUnloadBundleNumPerShedding
      loadBalancerHistoryResourcePercentage loadBalancerBandwidthInResourceWeight
      loadBalancerBandwidthOutResourceWeight loadBalancerBandwithInResourceWeight
      loadBalancerBandwithOutResourceWeight
      loadBalancerDirectMemoryResourceWeight loadBalancerBundleUnloadMinThroughputThreshold
      loadBalancerResourceQuotaUpdateIntervalMinutes loadBalancerBrokerComfortLoadLevelPercentage
      loadBalancerAutoUnloadSplitBundlesEnabled
      supportedNamespaceBundleSplitAlgorithms
      loadBalancerDebugModeEnabled
      loadBalancerBrokerLoadTargetStd loadBalancerTransferEnabled
      loadBalancerMaxNumberOfBrokerSheddingPerCycle loadBalanceSheddingDelayInSeconds
      loadBalancerBrokerLoadDataTTLInSeconds loadBalancerMaxNumberOfBundlesInBundleLoadReport
      loadBalancerSplitIntervalMinutes loadBalancerMaxNumberOfBundlesToSplitPerCycle
      loadBalancerServiceUnitStateTombstoneDelayTimeInSeconds loadBalancerSheddingBundlesWithPoliciesEnabled
      loadBalancerInFlightServiceUnitStateWaitingTimeInMillis loadBalancerServiceUnitStateMonitorIntervalInSeconds
      loadBalancerMultiPhaseBundleUnload loadManagerServiceUnitStateTableViewClassName
      loadBalancerServiceUnitTableViewSyncer loadBalancerServiceUnitStateMaxConcurrentOverrides lookupPropertyPrefix
      """
    ),
    (
      "Transactions keep their state in the topics' own logs, and batch their writes without a delay.",
      """
      transactionMetadataStoreProviderClassName transactionBufferProviderClassName
      transactionPendingAckStoreProviderClassName numTransactionReplayThreadPoolSize
      transactionBufferSnapshotMaxTransactionCount transactionBufferSnapshotMinTimeInMillis
      transactionBufferSnapshotSegmentSize transactionBufferSegmentedSnapshotEnabled
      transactionBufferClientMaxConcurrentRequests transactionBufferClientOperationTimeoutInMills
      transactionPendingAckLogIndexMinLag transactionLogBatchedWriteEnabled
      transactionLogBatchedWriteMaxRecords transactionLogBatchedWriteMaxSize
      transactionLogBatchedWriteMaxDelayInMillis transactionPendingAckBatchedWriteEnabled
      transactionPendingAckBatchedWriteMaxRecords transactionPendingAckBatchedWriteMaxSize
      transactionPendingAckBatchedWriteMaxDelayInMillis
      """
    ),
    (
      "Pulsar's functions worker runs as a separate process, and package management is not supported.",
      """
      functionsWorkerServiceNarPackage
      packagesManagementStorageProvider packagesReplicas packagesManagementLedgerRootPath
      """
    ),
    (
      "Pulsar's WebSocket service runs as a separate process.",
      """
      isRunningStandalone webSocketNumIoThreads webSocketNumServiceThreads
      webSocketConnectionsPerBroker webSocketPulsarClientMemoryLimitInMB webSocketSessionIdleTimeoutMillis
      webSocketPingDurationSeconds webSocketMaxTextFrameSize cryptoKeyReaderFactoryClassName
      """
    ),
    (
      "Tiered storage drivers are built in, choose their own block sizes, and check each topic when it is loaded.",
      """
      triggerOffloadOnTopicLoad offloadersDirectory managedLedgerOffloadReadThreads narExtractionDirectory
      managedLedgerOffloadPrefetchRounds managedLedgerInactiveOffloadedLedgerEvictionTimeSeconds
      s3ManagedLedgerOffloadMaxBlockSizeInBytes s3ManagedLedgerOffloadReadBufferSizeInBytes
      gcsManagedLedgerOffloadMaxBlockSizeInBytes gcsManagedLedgerOffloadReadBufferSizeInBytes fileSystemProfilePath
      managedLedgerOffloadMaxBlockSizeInBytes managedLedgerOffloadReadBufferSizeInBytes
      """
    ),
    (
      "Metadata is stored in RocksDB or etcd, not in ZooKeeper.",
      """
      zookeeperServers
      zooKeeperSessionTimeoutMillis zooKeeperOperationTimeoutSeconds zooKeeperCacheExpirySeconds
      zooKeeperAllowReadOnlyOperations configurationStoreConfigPath
      zookeeperSessionExpiredPolicy managedLedgerMaxUnackedRangesToPersistInZooKeeper
      zookeeperSessionTimeoutMs ledgerManagerFactoryClass ledgerManagerType zkLedgersRootPath
      allowShadedLedgerManagerFactoryClass shadedLedgerManagerFactoryClassPrefix zkServers zkTimeout
      zkRetryBackoffStartMs zkRetryBackoffMaxMs gcMetadataOpRateLimit zkRequestRateLimit zkReplicationTaskRateLimit
      """
    ),
    (
      "This metadata store setting has no equivalent in Meridian.",
      """
      metadataStoreOperationTimeoutSeconds metadataStoreCacheExpirySeconds metadataStoreAllowReadOnlyOperations
      metadataStoreBatchingEnabled metadataStoreBatchingMaxDelayMillis metadataStoreBatchingMaxOperations
      metadataStoreBatchingMaxSizeKb metadataStoreConfigPath topicNameCacheMaxCapacity
      maxSecondsToClearTopicNameCache systemTopicSchemaCompatibilityStrategy
      managedLedgerMaxUnackedRangesToPersistInMetadataStore
      managedLedgerMetadataOperationsTimeoutSeconds managedLedgerInfoCompressionType
      managedLedgerInfoCompressionThresholdInBytes managedCursorInfoCompressionType
      managedCursorInfoCompressionThresholdInBytes topicPoliciesCacheInitTimeoutSeconds metadataStoreSerDesThreads
      """
    ),
    (
      "This setting applies to Pulsar's proxy or tools; `meridian proxy` is configured with flags.",
      """
      brokerServiceURL brokerServiceURLTLS brokerWebServiceURL brokerWebServiceURLTLS checkActiveBrokers
      brokerProxyConnectTimeoutMs brokerProxyReadTimeoutMs brokerProxyAllowedHostNames brokerProxyAllowedIPAddresses
      brokerProxyAllowedTargetPorts proxyZeroCopyModeEnabled servicePort servicePortTls proxyLogLevel
      enableProxyStatsEndpoints maxConcurrentInboundConnections maxConcurrentInboundConnectionsPerIp
      maxConcurrentLookupRequests tlsEnabledWithBroker httpReverseProxyConfigs httpOutputBufferSize
      httpInputMaxReplayBufferSize httpProxyTimeout httpNumThreads proxyAdditionalServletDirectory
      proxyAdditionalServlets proxyExtensionsDirectory proxyExtensions useSeparateThreadPoolForProxyExtensions
      tlsEnabledInProxy httpProxyIdleTimeout serviceUrl serviceUrlTls brokerServiceUrl brokerServiceUrlTls
      webServiceUrl proxyServiceUrl proxyProtocol customCommandFactoriesDirectory customCommandFactories
      """
    ),
    (
      "This setting applies to SASL, Athenz, a client, a proxy, or an authentication option that Meridian does not have.",
      """
      saslJaasClientAllowedIds saslJaasServerSectionName saslJaasServerRoleTokenSignerSecretPath kinitCommand
      inflightSaslContextExpiryMs maxInflightSaslContext bookkeeperClientAuthenticationParametersName
      bookkeeperClientAuthenticationParameters allowAclChangesOnNonExistentTopics forwardAuthorizationCredentials
      athenzDomainNames authPlugin authParams tokenPublicAlg openIDCacheSize
      """
    ),
    (
      "Certificates are PEM files and are reloaded when they change.",
      """
      webServiceTlsProvider tlsEnabled tlsCertRefreshCheckDurationSec
      tlsHostnameVerificationEnabled sslFactoryPluginParams bookkeeperTLSProviderFactoryClass
      bookkeeperTlsCertFilesRefreshDurationSeconds tlsKeyStorePassword tlsTrustStorePassword brokerClientSslProvider
      brokerClientTlsTrustStoreType brokerClientTlsTrustStorePassword
      brokerClientTlsKeyStoreType brokerClientTlsKeyStorePassword
      brokerClientSslFactoryPluginParams tlsEnableHostnameVerification useKeyStoreTls tlsTrustStorePath
      tlsKeyStorePath webserviceTlsProvider tlsCertFilesRefreshDurationSeconds httpServerKeyStorePath
      httpServerKeyStorePassword httpServerTrustStorePath httpServerTrustStorePassword tlsProvider
      tlsKeyStoreType tlsTrustStoreType
      """
    ),
    (
      "Delayed messages are tracked in memory.",
      """
      isDelayedDeliveryDeliverAtTimeStrict
      delayedDeliveryMinIndexCountPerBucket delayedDeliveryMaxTimeStepPerBucketSnapshotSegmentSeconds
      delayedDeliveryMaxIndexesPerBucketSnapshotSegment delayedDeliveryMaxNumBuckets
      delayedDeliveryFixedDelayDetectionLookahead
      """
    ),
    (
      "This storage or index setting has no equivalent in Meridian.",
      """
      ledgerStorageClass dbStorage_readAheadCacheBatchSize dbStorage_rocksDB_blockCacheSize
      dbStorage_rocksDB_writeBufferSizeMB dbStorage_rocksDB_sstSizeInMB dbStorage_rocksDB_blockSize
      dbStorage_rocksDB_bloomFilterBitsPerKey dbStorage_rocksDB_numLevels dbStorage_rocksDB_numFilesInLevel0
      dbStorage_rocksDB_maxSizeInLevel1MB allowMultipleDirsUnderSameDiskPartition minUsableSizeForIndexFileCreation
      allowStorageExpansion skipListArenaChunkSize skipListArenaMaxAllocSize verifyMetadataOnGC forceAllowCompaction
      sortedLedgerStorageEnabled skipListSizeLimit openFileLimit fileInfoFormatVersionToWrite
      pageSize pageLimit entryLogFilePreallocationEnabled flushEntrylogBytes readBufferSizeBytes writeBufferSizeBytes
      entryLogPerLedgerEnabled compactionRate compactionMaxOutstandingRequests compactionRateByEntries
      persistBookieStatusEnabled minUsableSizeForEntryLogCreation
      minUsableSizeForHighPriorityWrites numOfMemtableFlushThreads entrylogMapAccessExpiryTimeInSeconds
      maximumNumberOfActiveEntryLogs entryLogPerLedgerCounterLimitsMultFactor minorCompactionMaxTimeMillis
      majorCompactionMaxTimeMillis entryLocationCompactionInterval useTransactionalCompaction
      gcOverreplicatedLedgerMaxConcurrentRequests gcEntryLogMetadataCacheEnabled gcEntryLogMetadataCachePath
      useTargetEntryLogSizeForGc fileInfoCacheInitialCapacity fileInfoMaxIdleTime
      dbStorage_readAheadCacheBatchBytesSize dbStorage_rocksDB_format_version dbStorage_rocksDB_checksum_type
      dbStorage_rocksDB_logPath entryLocationRocksdbConf ledgerMetadataRocksdbConf defaultRocksdbConf
      dbStorage_directIOEntryLogger dbStorage_directIOEntryLoggerTotalWriteBufferSizeMB
      dbStorage_directIOEntryLoggerTotalReadBufferSizeMB dbStorage_directIOEntryLoggerReadBufferSizeMB
      dbStorage_directIOEntryLoggerMaxFdCacheTimeSeconds
      """
    ),
    (
      "The journal has a single format and always syncs an entry before acknowledging it.",
      """
      journalFormatVersionToWrite journalMaxBackups journalWriteBufferSizeKB
      journalRemoveFromPageCache journalAdaptiveGroupWrites numJournalCallbackThreads
      journalAlignmentSize journalBufferedEntriesThreshold journalQueueSize journalPageCacheFlushIntervalMSec
      journalChannelProvider
      """
    ),
    (
      "Metrics are always enabled and have a single format.",
      """
      bookkeeperClientExposeStatsToPrometheus bookkeeperClientLimitStatsLogging managedLedgerStatsPeriodSeconds
      managedLedgerPrometheusStatsLatencyRolloverSeconds replicationMetricsEnabled
      metricsBufferResponse
      exposeManagedLedgerMetricsInPrometheus jvmGCMetricsLoggerClassName
      exposePreciseBacklogInPrometheus metricsServletTimeoutMs exposeSubscriptionBacklogSizeInPrometheus
      statsUpdateFrequencyInSecs
      statsUpdateInitialDelayInSecs
      enableStatistics statsProviderClass sanityCheckMetricsEnabled enableTaskExecutionStats
      prometheusStatsLatencyRolloverSeconds exposeDefaultJVMMetrics codahaleStatsPrefix
      codahaleStatsOutputFrequencySeconds codahaleStatsGraphiteEndpoint codahaleStatsCSVEndpoint
      codahaleStatsSlf4jEndpoint codahaleStatsJmxEndpoint
      """
    ),
    (
      "Java plugins are not supported.",
      """
      dispatcherEntryFilterRescheduledMessageDelay
      entryFiltersDirectory allowOverrideEntryFilters brokerInterceptorsDirectory protocolHandlerDirectory
      useSeparateThreadPoolForProtocolHandlers topicsPatternRegexImplementation
      additionalServletDirectory disableBrokerInterceptors httpServerClass
      ignoreExtraServerComponentsStartupFailures
      """
    ),
    (
      "Threads, connections and memory are sized automatically.",
      """
      webServiceLogDetailedAddresses numAcceptorThreads numOrderedExecutorThreads
      numHttpServerThreads numExecutorThreadPoolSize numCacheExecutorThreadPoolSize enableBusyWait
      maxConcurrentHttpRequests httpServerThreadPoolQueueSize httpServerAcceptQueueSize
      httpServerGzipCompressionExcludedPaths pulsarChannelWriteBufferHighWaterMark
      pulsarChannelWriteBufferLowWaterMark pulsarChannelPauseReceivingCooldownMs
      pulsarChannelPauseReceivingCooldownRateLimitPermits pulsarChannelPauseReceivingCooldownRateLimitPeriodMs
      topicPublisherThrottlingTickTimeMillis brokerPublisherThrottlingTickTimeMillis
      dispatcherDispatchMessagesInSubscriptionThread maxConcurrentTopicLoadRequest
      maxConcurrentNonPersistentMessagePerConnection numWorkerThreadsForNonPersistentTopic
      topicOrderedExecutorThreadNum lazyCursorRecovery httpRequestsMaxPerSecond
      bookkeeperNumberOfChannelsPerBookie bookkeeperUseV2WireProtocol
      bookkeeperClientThrottleValue bookkeeperClientNumWorkerThreads bookkeeperClientNumIoThreads
      bookkeeperClientSeparatedIoThreadsEnabled managedLedgerCacheCopyEntries
      managedLedgerMaxReadsInFlightPermitsAcquireTimeoutMillis managedLedgerMaxReadsInFlightPermitsAcquireQueueSize
      managedLedgerCacheEvictionWatermark managedLedgerCacheEvictionFrequency managedLedgerCacheEvictionIntervalMs
      managedLedgerCursorBackloggedThreshold managedLedgerNumSchedulerThreads
      managedLedgerPersistIndividualAckAsLongArray managedLedgerUnackedRangesOpenCacheSetEnabled
      managedLedgerTraceTaskExecution managedLedgerNewEntriesCheckDelayInMillis
      managedLedgerMinimumBacklogCursorsForCaching managedLedgerMinimumBacklogEntriesForCaching
      managedLedgerMaxBacklogBetweenCursorsForCaching replicationConnectionsPerBroker replicationProducerQueueSize
      cacheEvictionByMarkDeletedPosition maxTopicListInFlightHeapMemSizeMB maxTopicListInFlightDirectMemSizeMB
      maxTopicListInFlightHeapMemSizePermitsAcquireTimeoutMillis
      maxTopicListInFlightHeapMemSizePermitsAcquireQueueSize
      maxTopicListInFlightDirectMemSizePermitsAcquireTimeoutMillis
      maxTopicListInFlightDirectMemSizePermitsAcquireQueueSize numAddWorkerThreads
      numHighPriorityWorkerThreads maxPendingAddRequestsPerThread readWorkerThreadsThrottlingEnabled
      numLongPollWorkerThreads requestTimerTickDurationMs requestTimerNumTicks useV2WireProtocol serverTcpNoDelay
      serverSockKeepalive serverTcpLinger byteBufAllocatorSizeInitial byteBufAllocatorSizeMin byteBufAllocatorSizeMax
      allocatorPoolingPolicy allocatorPoolingConcurrency allocatorOutOfMemoryPolicy allocatorLeakDetectionPolicy
      """
    ),
    (
      "Each ledger always has a checksum and a random password.",
      """
      managedLedgerPassword digestType passwd enableDigestTypeAutodetection
      """
    ),
    (
      "Topic compaction reads the log directly, with the timeouts of ledger reads.",
      """
      brokerServiceCompactionPhaseOneLoopTimeInSeconds
      """
    ),
    (
      "A bookie is identified only by its configured id and address.",
      """
      allowLoopback bookieDeathWatchInterval
      allowEphemeralPorts enableLocalTransport useShortHostName networkTopologyScriptNumberArgs
      bookieAddressResolverEnabled
      """
    ),
    (
      "This auto-recovery setting has no equivalent in Meridian.",
      """
      stickyReadSEnabled reorderReadSequenceEnabled auditorMaxNumberOfConcurrentOpenLedgerOperations
      auditorAcquireConcurrentOpenLedgerOperationsTimeOutMSec storeSystemTimeAsLedgerUnderreplicatedMarkTime
      """
    ),
    (
      "Subscription snapshots are used only with Apache Pulsar peers, and their timing and number are fixed.",
      """
      replicatedSubscriptionsSnapshotTimeoutSeconds replicatedSubscriptionsSnapshotMaxCachedPerSubscription
      """
    ),
    (
      "A migration starts immediately, and moves only namespaces that are already replicated to the target.",
      "clusterMigrationCheckDurationSeconds"
    ),
    (
      "This part of replication is not configurable.",
      "replicationPolicyCheckDurationSeconds"
    ),
    (
      "This dispatch setting has no equivalent in Meridian.",
      """
      acknowledgmentAtBatchIndexLevelEnabled subscriptionBacklogScanMaxTimeMs
      subscriptionBacklogScanMaxEntries
      subscriptionKeySharedUseClassicPersistentImplementation subscriptionSharedUseClassicPersistentImplementation
      keySharedUnblockingIntervalMs maxUnackedMessagesPerSubscriptionOnBrokerBlocked
      unblockStuckSubscriptionEnabled
      dispatchThrottlingForFilteredEntriesEnabled dispatcherMinReadBatchSize
      dispatcherReadFailureBackoffInitialTimeInMs dispatcherReadFailureBackoffMaxTimeInMs
      dispatcherReadFailureBackoffMandatoryStopTimeInMs dispatcherRetryBackoffInitialTimeInMs
      dispatcherRetryBackoffMaxTimeInMs dispatcherMaxRoundRobinBatchSize preciseDispatcherFlowControl
      """
    ),
    (
      "This setting applies to a BookKeeper service that Meridian does not provide.",
      """
      storageserver.grpc.port dlog.bkcEnsembleSize dlog.bkcWriteQuorumSize dlog.bkcAckQuorumSize
      storage.range.store.dirs storage.serve.readonly.tables storage.cluster.controller.schedule.interval.ms
      """
    ),
    (
      "This behavior is not configurable in Meridian.",
      """
      skipBrokerShutdownOnOOM topicLoadTimeoutSeconds preciseTimeBasedBacklogQuotaCheck
      brokerDeduplicationSnapshotFrequencyInSeconds
      topicFencingTimeoutSeconds
      disableHttpDebugMethods
      bookkeeperClientQuarantineRatio bookkeeperClientGetBookieInfoIntervalSeconds
      bookkeeperClientGetBookieInfoRetryIntervalSeconds bookkeeperExplicitLacIntervalInMills
      managedLedgerCursorPositionFlushSeconds
      managedLedgerCursorResetLedgerCloseTimestampMaxClockSkewMillis
      persistentUnackedRangesWithMultipleEntriesEnabled
      """
    ),
  ]
}
