import Subscriptions
import Catalog
import Bytes
import Inputs
import Ledgers
import TopicLog

/// What holds for one topic: the broker's configuration, overridden by the namespace, overridden by the topic.
///
/// Most policies are read from `applied`. The others here are needed for every message or every second, or come from several settings.
public struct EffectivePolicies: Hashable, Sendable {
  /// Each policy of the table.
  public let applied: AppliedPolicies
  /// Behind a reference, so that a copy of these policies does not grow with it.
  private let boxedCommon: Boxed<CommonPolicies>
  /// The values of `applied` that every topic reads.
  var common: CommonPolicies { boxedCommon.value }
  /// Which regions.
  public var plan: ReplicationPlan
  /// How many regions must store a message before its receipt; nil for asynchronous replication.
  public var replicationQuorum: ReplicationQuorum?
  /// The namespace's share of a busy link relative to other namespaces, from 1 to 100.
  package let replicationWeight: Int
  /// What the plan was limited by.
  let limits: RegionLimits
  /// Whether client producers are deduplicated. Replicated entries always are.
  public var isDeduplicationEnabled = false
  /// Milliseconds between two snapshots of what deduplication knows.
  public var deduplicationSnapshotMs: Int64 = 120_000
  /// Whether messages with a delivery time are held back until then.
  public var isDeliveryDelayed = true
  /// The longest time that a message may be held back, in milliseconds; 0 for no limit.
  public var maxDeliveryDelayMs: Int64 = 0
  /// Age after which unacknowledged messages are dropped from subscriptions; 0 for never.
  public var messageTTLSeconds = 0
  /// Minutes to keep acknowledged messages; -1 for ever.
  public var retentionTimeMinutes = 0
  /// Mebibytes of acknowledged messages to keep; -1 for no limit.
  public var retentionSizeMB: Int64 = 0
  /// How long data stays after it became trimmable; nil unless the namespace is protected.
  package let protectionMs: Int64?
  /// The largest message in bytes.
  public var maxMessageSize = 5 * 1024 * 1024
  /// What the topic itself allows of a message with its metadata; nil: no less than the broker.
  public var ownMessageSize: Int?
  /// Whether unencrypted messages are refused.
  public var isEncryptionRequired = false
  /// What an application's entry may ask of its consumers.
  var entryLimits: EntryLimits
  /// Whether a consumer creates the subscription it asks for.
  public var allowsAutoSubscriptionCreation = true
  /// How a new schema must relate to earlier ones.
  public var schemaCompatibility: SchemaCompatibilityStrategy = .full
  /// Whether a policy or setting asks for that strategy.
  let isSchemaCompatibilityChosen: Bool
  /// Whether producers without a schema are refused on topics that have one.
  public var isSchemaValidationEnforced = false
  /// Subscription types allowed; empty for all.
  public var subscriptionTypes: Set<String> = []
  /// Limits of the backlog by `destination_storage` and `message_age`.
  public var backlogQuotas: [String: BacklogQuota] = [:]
  /// Copies of each entry, and how often cursors are saved.
  public var persistence: PersistencePolicies
  /// Groups of bookies that hold the topic's ledgers; nil: any bookie.
  public var bookieAffinity: BookieAffinity?
  /// When ledgers move to tiered storage.
  package let offload: OffloadRules
  /// The uncompacted bytes that start topic compaction; 0 for never.
  let compactionThreshold: Int64
  /// What goes to each other region; nil for no limit.
  public var replicatorDispatchRate: DispatchRate?
  /// Whether a topic without clients and backlog is deleted, and after how many seconds.
  public var deletesInactive = true
  /// Seconds without use after which that happens.
  public var inactiveSeconds = 60
  /// Whether subscriptions without consumers and backlog go with it; otherwise any subscription keeps the topic.
  public var deletesCaughtUp = false
  /// Minutes without consumers after which a subscription is deleted; 0 for never.
  public var subscriptionExpirationMinutes = 0
  /// The broker's `enableReplicatedSubscriptions`.
  package let allowsReplicatedSubscriptions: Bool
  /// Whether `applied` has a refill order. Every producer asks, and a lookup there is slow.
  let hasRefill: Bool

  /// What holds for a topic of `namespace` with the topic's own policies, in the region of `configuration`.
  public init(
    configuration: BrokerConfiguration, namespace: NamespacePolicies, topic: TopicPolicies,
    limits: RegionLimits = .unlimited
  ) {
    let local = configuration.clusterName
    applied = AppliedPolicies(topic: topic, namespace: namespace, defaults: configuration.defaults, cluster: local)
    boxedCommon = Boxed(CommonPolicies(applied))
    plan = ReplicationPlan(namespace: namespace, topic: topic, limits: limits, local: local)
    self.limits = limits
    offload = OffloadRules(OffloadPolicy(topic: topic, namespace: namespace, broker: configuration.offload))
    replicationWeight = applied.replicationWeight
    hasRefill = applied[PolicyTable.shared.refill] != nil
    allowsReplicatedSubscriptions = configuration.enableReplicatedSubscriptions
    compactionThreshold = applied.compactionThreshold
    protectionMs = namespace.protection?.keepMs
    replicationQuorum = namespace.replicationQuorum
    isDeduplicationEnabled = applied.deduplicationEnabled
    let (defaults, delay) = (configuration.defaults, applied.delayedDeliveryPolicies)
    let snapshot = applied.deduplicationSnapshotIntervalSeconds
    deduplicationSnapshotMs =
      Int64(Int32(clamping: snapshot > 0 ? snapshot : defaults.deduplicationSnapshotIntervalSeconds)) * 1000
    isDeliveryDelayed = delay.active
    maxDeliveryDelayMs = delay.active ? delay.maxDeliveryDelayInMillis : 0
    messageTTLSeconds = applied.messageTTLInSeconds
    retentionTimeMinutes = applied.retentionPolicies.retentionTimeInMinutes
    retentionSizeMB = applied.retentionPolicies.retentionSizeInMB
    maxMessageSize = configuration.maxMessageSize
    ownMessageSize = topic.maxMessageSize.flatMap { $0 > 0 ? $0 : nil }
    entryLimits = configuration.entryLimits
    isEncryptionRequired = applied.encryptionRequired
    allowsAutoSubscriptionCreation = applied.autoSubscriptionCreationOverride.allowAutoSubscriptionCreation
    schemaCompatibility = applied.schemaCompatibilityStrategy
    let chosen: [SchemaCompatibilityStrategy?] = [
      topic.schemaCompatibilityStrategy, namespace.schemaCompatibilityStrategy,
    ]
    isSchemaCompatibilityChosen = applied.schemaCompatibilityStrategy != .full || chosen.contains(.full)
    isSchemaValidationEnforced = applied.schemaValidationEnforced
    subscriptionTypes = Set(applied.subscriptionTypesEnabled)
    backlogQuotas = applied.backlogQuotaMap
    persistence = applied.persistence
    if persistence.managedLedgerMaxMarkDeleteRate <= 0 {
      persistence.managedLedgerMaxMarkDeleteRate = defaults.persistence.managedLedgerMaxMarkDeleteRate
    }
    bookieAffinity = namespace.bookieAffinityGroup?.affinity ?? configuration.bookieAffinity
    replicatorDispatchRate = applied.replicatorDispatchRate
    let inactive = applied.inactiveTopicPolicies
    (deletesInactive, inactiveSeconds) = (inactive.deleteWhileInactive, inactive.maxInactiveDurationSeconds)
    // A topic that waits for its refill has no clients, but is not abandoned.
    if namespace.refill != nil { deletesInactive = false }
    deletesCaughtUp = inactive.inactiveTopicDeleteMode == InactiveTopicPolicies.whenCaughtUp
    // Earlier versions stored any number.
    subscriptionExpirationMinutes = min(
      applied.subscriptionExpirationTimeMinutes, Int(Int32.max))
  }

}

extension EffectivePolicies {
  /// Throws ``BrokerError`` unless subscriptions of `topic` may be of this type.
  func requireType(_ type: SubscriptionType, of topic: TopicName) throws(BrokerError) {
    guard subscriptionTypes.isEmpty || subscriptionTypes.contains(type.rawValue) else {
      throw BrokerError(.notAllowed, "Topic[\(topic)] doesn't support \(type.rawValue) sub type!")
    }
  }

}
