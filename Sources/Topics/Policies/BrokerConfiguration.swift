import Subscriptions
import Access
import Catalog
import Compaction
import Ledgers
import Transport

/// What a broker needs to know about itself and its limits. Names in parentheses are Pulsar's for the same setting.
public struct BrokerConfiguration: Sendable {
  /// The region this broker serves (`clusterName`).
  public var clusterName: String
  /// Whether this broker is a witness: it votes in automatic failovers, and has no bookies, namespaces or clients.
  package var isWitness: Bool = false
  /// Whether no other broker uses this broker's bookies.
  package var hasOwnBookies: Bool = false
  /// Which life of the region this is: a region rebuilt from nothing under the same name has another one.
  public var incarnation: UInt64 = 1
  /// Lower ledgers are from before this broker's start, which may have been from a copy of the disks. After each of them,
  /// another region may have entries that this one has lost.
  package var startLedger: Int64 = 0
  /// The address to listen on (`bindAddress`).
  public var bindAddress: String = "127.0.0.1"
  /// The port for plain connections, 0 for any free one, nil for none (`brokerServicePort`).
  public var brokerServicePort: Int? = 6650
  /// The port for TLS connections, 0 for any free one, nil for none (`brokerServicePortTls`).
  public var brokerServicePortTLS: Int?
  /// Certificates for the TLS port; required when there is one.
  public var tls: TLSConfiguration?
  /// Whether a Pulsar cluster's replicator has to come over TLS with a verified certificate that names its cluster
  /// (`replicationRequiresClientCertificate`). Without that, whoever reaches a port may publish in another region's name.
  /// A stream of a Meridian region always has to.
  public var replicationRequiresClientCertificate: Bool = true
  /// The host name that clients are told to connect to (`advertisedAddress`).
  public var advertisedAddress: String = "127.0.0.1"
  /// Where other regions send the clients of this one (`publicServiceUrls`); nil: the address in its cluster record.
  package var publicAddress: BrokerAddress?
  /// Addresses for clients in different networks.
  package var advertisedListeners: [ListenerAddress] = []
  /// The one for the region's own processes; empty: the first.
  package var internalListenerName = ""
  /// More ports. Whoever comes in by one is told the addresses of its listener.
  package var bindAddresses: [ListenerAddress] = []
  /// Where the admin API of this broker is, told to clients that look topics up over HTTP. Set before or after start.
  public var webServiceURL: String = ""
  /// The same over TLS; empty for none.
  public var webServiceURLTLS: String = ""

  /// What holds where no policy is set.
  public var defaults = PolicyDefaults()
  /// The offload settings that apply where no policy overrides them.
  package var offload: OffloadFields = OffloadFields()
  /// Decides what each client may do.
  package var doorkeeper = Doorkeeper()

  /// The largest message, metadata and payload, in bytes (`maxMessageSize`).
  public var maxMessageSize: Int = 5 * 1024 * 1024
  /// Publishes of one connection that may be in flight before its socket is no longer read
  /// (`maxPendingPublishRequestsPerConnection`). Ten times Pulsar's default: the producers of a client share a connection
  /// and may each have 1,000 messages under way, and on a slow disk throughput is what is in flight over a sync's time;
  /// memory is bounded by the limits in bytes.
  public var maxPendingPublishRequestsPerConnection: Int = 10_000
  /// The same in bytes.
  public var maxPendingPublishBytesPerConnection: Int = 64 * 1024 * 1024
  /// Receipts that a topic holds for its replication quorum before it closes and refuses producers.
  public var maxHeldReceiptsPerTopic: Int = 100_000
  /// Bytes of publishes of all connections that may be in flight before those that publish are no longer read, 0 for no
  /// limit (`maxMessagePublishBufferSizeInMB`). Half as much again may wait in the topics' publish queues.
  public var maxMessagePublishBufferSize: Int = 256 * 1024 * 1024
  /// Bytes of entries that were read for consumers and have not reached their sockets (`managedLedgerMaxReadsInFlightSizeInMB`).
  public var maxReadsInFlightSize: Int = 512 << 20
  /// Requests of one connection other than publishes that may be worked on before its socket is no longer read.
  public var maxPendingRequestsPerConnection: Int = 1000
  /// Connections that the broker takes, 0 for no limit (`brokerMaxConnections`).
  public var brokerMaxConnections: Int = 0
  /// Connections that it takes of one machine, 0 for no limit (`brokerMaxConnectionsPerIp`).
  public var brokerMaxConnectionsPerIp: Int = 0
  /// Those of one role.
  public var brokerMaxConnectionsPerRole = 0
  /// Those that have had a producer or a consumer in one tenant.
  public var brokerMaxConnectionsPerTenant = 0
  /// Producers on one connection, 0 for no limit.
  public var maxProducersPerConnection = 100_000
  /// Consumers on one connection, 0 for no limit.
  public var maxConsumersPerConnection = 100_000
  /// Bytes of a consumer's properties; 0 for only the general limit on properties.
  package var maxConsumerMetadataSize: Int = 0
  /// Whether Key_Shared subscriptions are allowed, whatever the policies say.
  package var subscriptionKeySharedEnable: Bool = true
  /// Whether subscriptions can be replicated, whatever their flags and the policies say.
  package var enableReplicatedSubscriptions: Bool = true
  /// Bundles of a new namespace whose creator specifies no number.
  package var defaultNumberOfNamespaceBundles: Int = PolicyStore.defaultNumberOfNamespaceBundles
  /// Topic list watchers on one connection, 0 for no limit.
  public var maxTopicListWatchersPerConnection: Int = 100
  /// Different patterns that the broker's topic list watchers follow, 0 for no limit.
  public var maxWatchedTopicPatterns: Int = 1000
  /// Other regions cannot add topics to a namespace beyond this many; 0 for no limit.
  public var replicationMaxTopicsPerNamespace: Int = 1_000_000
  /// Whether the broker filters topic lists and serves topic list watchers.
  public var enableBrokerSideSubscriptionPatternEvaluation: Bool = true
  /// The bytes of the longest pattern that the broker evaluates.
  public var subscriptionPatternMaxLength: Int = 256
  /// Whether consumers can get the index and the broker timestamp of each entry.
  public var exposingBrokerEntryMetadataToClientEnabled: Bool = true
  /// Limits before CONNECT.
  public var arrivals = ArrivalLimits()
  /// What an application's entry may ask of its consumers.
  package var entryLimits = EntryLimits()
  /// Lookups, partition counts and topic lists that the broker works on at once; more are refused, 0 for no limit
  /// (`maxConcurrentLookupRequest`).
  public var maxConcurrentLookupRequest: Int = 50_000
  /// Whether a connection that does not take what it is sent is no longer read, so that its requests cannot pile up
  /// answers (`pulsarChannelPauseReceivingRequestsIfUnwritable`).
  public var pulsarChannelPauseReceivingRequestsIfUnwritable: Bool = true
  /// Messages a second that clients may publish to the whole broker, 0 for no limit
  /// (`brokerPublisherThrottlingMaxMessageRate`).
  public var brokerPublisherThrottlingMaxMessageRate: Int = 0
  /// The same in bytes (`brokerPublisherThrottlingMaxByteRate`).
  public var brokerPublisherThrottlingMaxByteRate: Int64 = 0
  /// Topic compaction.
  package var compaction: CompactionConfiguration = CompactionConfiguration()
  /// Limits of subscriptions that no policy sets.
  public var subscriptions = SubscriptionConfiguration()
  /// How often an idle connection is pinged (`keepAliveIntervalSeconds`); one that is silent for two of them is closed.
  public var keepAliveInterval: Duration = .seconds(30)

  /// Whether producers, consumers and lookups create topics that do not exist (`allowAutoTopicCreation`).
  public var allowAutoTopicCreation: Bool = true
  /// Partitions of an auto-created topic; 0 creates it unpartitioned (`allowAutoTopicCreationType`,
  /// `defaultNumPartitions`).
  public var defaultNumPartitions: Int = 0
  /// The most partitions a topic may have (`maxNumPartitionsPerPartitionedTopic`).
  public var maxNumPartitionsPerPartitionedTopic: Int = 4096
  /// Bytes of a backlog beyond which its quota holds unless a policy sets one; 0 for none (`backlogQuotaDefaultLimitBytes`).
  public var backlogQuotaDefaultLimitBytes: Int64 = 0 { didSet { settleQuotas() } }
  /// The same by age (`backlogQuotaDefaultLimitSecond`).
  public var backlogQuotaDefaultLimitSecond: Int = 0 { didSet { settleQuotas() } }
  /// What happens beyond both (`backlogQuotaDefaultRetentionPolicy`).
  public var backlogQuotaDefaultRetentionPolicy: BacklogQuota.Policy = .producerRequestHold {
    didSet { settleQuotas() }
  }
  /// Whether a namespace can be deleted with all that is in it (`forceDeleteNamespaceAllowed`).
  public var forceDeleteNamespaceAllowed: Bool = true
  /// The same of a tenant (`forceDeleteTenantAllowed`).
  public var forceDeleteTenantAllowed: Bool = true
  /// Entries after which the deduplication state is saved (`brokerDeduplicationEntriesInterval`).
  public var brokerDeduplicationEntriesInterval: Int = 1000
  /// Producers whose last sequence id one topic remembers (`brokerDeduplicationMaxNumberOfProducers`).
  public var brokerDeduplicationMaxNumberOfProducers: Int = 10_000
  /// How long a topic must be unused to be deleted, and how often that is looked at (`brokerDeleteInactiveTopicsFrequencySeconds`).
  public var brokerDeleteInactiveTopicsFrequency: Duration = .seconds(60) { didSet { settleInactivity() } }
  /// How long it must have been so, if that is another time (`brokerDeleteInactiveTopicsMaxInactiveDurationSeconds`).
  public var brokerDeleteInactiveTopicsMaxInactiveDuration: Duration? { didSet { settleInactivity() } }
  /// How long a topic without clients stays loaded (`topicIdleUnloadSeconds`); zero for no limit.
  public var topicIdleUnloadTime: Duration = .seconds(300)
  /// The number of loaded topics above which idle ones are unloaded early (`maxLoadedTopics`); 0 for no limit.
  public var maxLoadedTopics: Int = 5000
  /// The topics in a page of the stored index of unloaded topics. A page is split at twice as many.
  package var idlePageSize: Int = 512
  /// How often pages of that index are brought up to date.
  package var idlePageInterval: Duration = .seconds(5)
  /// How often acknowledged data is trimmed (`retentionCheckIntervalInSeconds`).
  public var retentionCheckInterval: Duration = .seconds(120)
  /// How often expired messages are dropped from subscriptions (`messageExpiryCheckIntervalInMinutes`).
  public var messageExpiryCheckInterval: Duration = .seconds(300)
  /// Memory for the tails of all topics' logs, in bytes (`managedLedgerCacheSizeMB`).
  public var managedLedgerCacheSize: Int = 256 * 1024 * 1024
  /// Groups of bookies that hold the ledgers of topics whose namespace names none (`bookkeeperClientIsolationGroups`).
  public var bookieAffinity: BookieAffinity?
  /// Messages after which a topic's ledger is followed by another one (`managedLedgerMaxEntriesPerLedger`).
  public var managedLedgerMaxEntriesPerLedger: Int = 50_000
  /// The same in bytes (`managedLedgerMaxSizePerLedgerMbytes`).
  public var managedLedgerMaxSizePerLedger: Int = 2048 * 1024 * 1024
  /// A younger ledger is not followed by another one for its size (`managedLedgerMinLedgerRolloverTimeMinutes`).
  public var managedLedgerMinLedgerRolloverTime: Duration = .seconds(600)
  /// An older one is, if it has messages (`managedLedgerMaxLedgerRolloverTimeMinutes`).
  public var managedLedgerMaxLedgerRolloverTime: Duration = .seconds(240 * 60)
  /// Records after which a subscription's ledger is followed by another one (`managedLedgerCursorMaxEntriesPerLedger`).
  public var managedLedgerCursorMaxEntriesPerLedger: Int = 50_000
  /// Its age after which that happens (`managedLedgerCursorRolloverTimeInSeconds`).
  public var managedLedgerCursorRolloverTime: Duration = .seconds(14_400)
  /// Age at which a message leaves the memory for the latest ones (`managedLedgerCacheEvictionTimeThresholdMillis`).
  public var managedLedgerCacheEvictionTimeThreshold: Duration = .seconds(1)
  /// Ranges of individually acknowledged messages that are saved of a subscription
  /// (`managedLedgerMaxUnackedRangesToPersist`); what is acknowledged beyond them is delivered again after a restart.
  public var managedLedgerMaxUnackedRangesToPersist: Int = 10_000_000
  /// How often the age of a backlog is compared with its quota (`backlogQuotaCheckIntervalInSeconds`).
  public var backlogQuotaCheckInterval: Duration = .seconds(60)
  /// How long a client that has what another one wants for itself may take to show that it lives
  /// (`connectionLivenessCheckTimeoutMillis`).
  public var connectionLivenessCheckTimeout: Duration = .seconds(5)
  /// How long after its start a broker of an active region waits to hear whether another region has taken over
  /// (`failoverPeerWaitSeconds`).
  public var failoverPeerWait: Duration = .seconds(10)
  /// Whether a region's last broker hands its namespaces over before it stops (`failoverOnShutdown`).
  public var failoverOnShutdown: Bool = true
  /// How long the messages of a later epoch wait for the earlier ones of a region that does not answer
  /// (`failoverOrderWaitSeconds`).
  public var failoverOrderWait: Duration = .seconds(30)
  /// Whether clients may use transactions (`transactionCoordinatorEnabled`).
  public var transactionCoordinatorEnabled: Bool = false
  /// Unfinished transactions of one coordinator, 0 for no limit (`maxActiveTransactionsPerCoordinator`).
  public var maxActiveTransactionsPerCoordinator: Int = 10_000
  /// Those of one authenticated role at one coordinator, 0 for no limit.
  public var maxActiveTransactionsPerRole: Int = 5000
  /// The longest timeout that a client may give a transaction (`maxTransactionTimeoutSeconds`).
  public var maxTransactionTimeout: Duration = .seconds(86_400)
  /// How long a graceful stop waits for topics to close.
  public var shutdownTimeout: Duration = .seconds(5)

  private mutating func settleQuotas() {
    var quotas: [String: BacklogQuota] = [:]
    if backlogQuotaDefaultLimitBytes > 0 {
      quotas[BacklogQuota.destinationStorage] = BacklogQuota(
        limitSize: backlogQuotaDefaultLimitBytes, policy: backlogQuotaDefaultRetentionPolicy)
    }
    if backlogQuotaDefaultLimitSecond > 0 {
      quotas[BacklogQuota.messageAge] = BacklogQuota(
        limitTime: backlogQuotaDefaultLimitSecond, policy: backlogQuotaDefaultRetentionPolicy)
    }
    defaults.backlogQuotaMap = quotas
  }

  private mutating func settleInactivity() {
    let time = brokerDeleteInactiveTopicsMaxInactiveDuration ?? brokerDeleteInactiveTopicsFrequency
    defaults.inactiveTopicPolicies.maxInactiveDurationSeconds = Int(time.components.seconds)
  }

  /// A broker of region `clusterName` with the defaults.
  public init(clusterName: String) {
    self.clusterName = clusterName
  }
}
