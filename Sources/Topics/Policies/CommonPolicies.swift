import Bytes
import Catalog

/// The policies that every topic reads between its load and its close. A lookup in the policy table is slow, and most topics
/// share their ``EffectivePolicies``, so these are looked up once.
struct CommonPolicies: Hashable, Sendable {
  let refill: RefillOrder?
  let restore: RestoreOrder?
  let home: NamespaceHome?
  let epochTrail: EpochTrail?
  let isEnrolledInSeries: Bool
  let replicationBacklogLimit: ReplicationBacklogLimit?
  let replicationStartPoint: ReplicationStartPoint
  let replicateSubscriptions: Bool
  let isBackedUp: Bool
  let publishRate: PublishRate
  let subscribeRate: SubscribeRate
  let dispatchRate: DispatchRate
  let subscriptionDispatchRate: DispatchRate
  let dispatchRateBySubscription: NameMap<DispatchRate>
  let maxProducersPerTopic: Int
  let maxConsumersPerTopic: Int
  let maxSubscriptionsPerTopic: Int
  let maxConsumersPerSubscription: Int
  let maxUnackedMessagesPerConsumer: Int
  let maxUnackedMessagesPerSubscription: Int

  init(_ applied: AppliedPolicies) {
    refill = applied[PolicyTable.shared.refill]
    restore = applied[PolicyTable.shared.restore]
    home = applied[PolicyTable.shared.home]
    epochTrail = applied[PolicyTable.shared.epochTrail]
    isEnrolledInSeries = applied[PolicyTable.shared.seriesEnrolment] != nil
    replicationBacklogLimit = applied[PolicyTable.shared.replicationBacklogLimit]
    replicationStartPoint = applied.replicationStartPoint
    replicateSubscriptions = applied.replicateSubscriptions
    isBackedUp = applied[PolicyTable.shared.backup] != nil
    publishRate = applied.publishRate
    subscribeRate = applied.subscribeRate
    dispatchRate = applied.dispatchRate
    subscriptionDispatchRate = applied.subscriptionDispatchRate
    dispatchRateBySubscription = applied.dispatchRateBySubscription
    maxProducersPerTopic = applied.maxProducersPerTopic
    maxConsumersPerTopic = applied.maxConsumersPerTopic
    maxSubscriptionsPerTopic = applied.maxSubscriptionsPerTopic
    maxConsumersPerSubscription = applied.maxConsumersPerSubscription
    maxUnackedMessagesPerConsumer = applied.maxUnackedMessagesPerConsumer
    maxUnackedMessagesPerSubscription = applied.maxUnackedMessagesPerSubscription
  }
}
