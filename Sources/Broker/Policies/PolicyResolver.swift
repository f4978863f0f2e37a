import Catalog
import PulsarWire
import Telemetry
import Topics
import Transactions

/// Answers what the policies say about a namespace or a topic. It changes nothing. Thread-safe.
package final class PolicyResolver: Sendable {
  private let context: BrokerContext

  init(context: BrokerContext) {
    self.context = context
  }

  /// Changes whenever a policy or a default changes.
  var policyRevision: UInt64 { context.policies.revision + context.loader.liveConfiguration.revision }

  func namespacePolicies(_ namespace: NamespaceName) async throws -> NamespacePolicies {
    if let cached = context.policies.cachedPolicies(for: namespace) { return cached }
    do {
      return try await context.policies.policies(for: namespace)
    } catch let error as PolicyError where error.kind == .notFound {
      throw context.configuration.isWitness ? BrokerError(error) : BrokerError.namespaceNotFound(namespace)
    }
  }

  /// Nil if the topic is not partitioned.
  package func partitionedMetadata(of topic: TopicName) async throws -> PartitionedTopicMetadata? {
    if let cached = context.policies.cachedPartitions(of: topic) { return cached }
    return try await context.policies.partitions(of: topic)
  }

  /// What a partition belongs to. The store is asked if it seems to be one too many: another broker may just have added it.
  func partitionedMetadata(around name: TopicName) async throws -> PartitionedTopicMetadata? {
    guard let index = name.partition else { return nil }
    if let cached = context.policies.cachedPartitions(of: name.partitionedTopic), index < cached.partitions {
      return cached
    }
    return try await context.policies.partitions(of: name.partitionedTopic)
  }

  func effectivePolicies(_ topic: TopicName, _ namespace: NamespacePolicies) async throws -> EffectivePolicies {
    context.loader.policies(
      namespace: namespace, topic: context.policies.cachedTopicPolicies(for: topic) ?? TopicPolicies(),
      limits: context.policies.cachedLimits(for: topic.namespace))
  }

  func cachedEffectivePolicies(of name: TopicName) -> EffectivePolicies? {
    context.policies.cachedPolicies(for: name.namespace).map {
      context.loader.policies(
        namespace: $0, topic: context.policies.cachedTopicPolicies(for: name) ?? TopicPolicies(),
        limits: context.policies.cachedLimits(for: name.namespace))
    }
  }

  /// Throws while a topic, or what it is a part of, is being deleted: nobody may bring it back meanwhile.
  func requireNotBeingDeleted(_ name: TopicName) throws(BrokerError) {
    if context.policies.isBeingDeleted(name) { throw .notReady("Topic \(name) is being deleted: try again") }
  }

  package func allowsAutoCreation(in namespace: NamespaceName) -> Bool {
    context.policies.cachedPolicies(for: namespace).map { autoCreation($0).isAllowed } ?? false
  }

  func autoCreation(_ namespace: NamespacePolicies) -> (isAllowed: Bool, partitions: Int) {
    guard let own = namespace.autoTopicCreationOverride else {
      return (context.configuration.allowAutoTopicCreation, context.configuration.defaultNumPartitions)
    }
    return (own.allowAutoTopicCreation, own.topicType == "partitioned" ? own.defaultNumPartitions ?? 1 : 0)
  }

  /// Whether the namespace, or else the broker's default, retains acknowledged messages.
  package func hasRetention(_ namespace: NamespaceName) -> Bool {
    let own = context.policies.cachedPolicies(for: namespace)?.retentionPolicies
    return (own ?? context.configuration.defaults.retentionPolicies).retentionTimeInMinutes != 0
  }

  package func home(of namespace: NamespaceName) -> NamespaceHome {
    context.policies.cachedPolicies(for: namespace)?.home ?? NamespaceHome()
  }

  package func homeEpoch(of namespace: NamespaceName) -> Int { home(of: namespace).epoch }

  /// What a transaction coordinator must know about the namespace's failovers.
  package func transactionStanding(of namespace: NamespaceName) -> NamespaceStanding {
    // The vote first: a finished takeover must not be paired with the record from before it.
    let vote: NamespaceVote? = context.votes.vote(of: namespace)
    var standing: NamespaceStanding = NamespaceStanding(
      context.policies.cachedPolicies(for: namespace), vote: vote, in: context.policies.localCluster)
    if vote?.mandate.needsLease == true {
      let lease: NamespaceLease = context.loader.leases.lease(of: namespace)
      standing.holdsLease = lease.terms.needsLease && lease.isHeld
    }
    return standing
  }

  package func destinations(of namespace: NamespaceName) -> Set<String> {
    context.policies.replicationPlan(in: namespace)?.remoteClusters ?? []
  }

  func messageIDs(in namespace: NamespaceName) -> ClientMessageIDs {
    ClientMessageIDs(epoch: Int64(home(of: namespace).idEpoch))
  }

  /// Whether a low sequence ID from this producer means that the message is a duplicate.
  ///
  /// An effectively-once function names its producer after the input topic, and derives sequence IDs from the low bits of the
  /// input's message IDs. Those can fall at a failover, and deduplication would then silently drop all further output.
  func canDeduplicate(_ producer: ProducerSpec) -> Bool {
    guard producer.metadata["application"] == "pulsar-function", producer.name.hasPrefix("persistent://"),
      let input = try? TopicName(producer.name), homeEpoch(of: input.namespace) > 0
    else { return true }
    context.logger.warning(
      "not deduplicating the output of an effectively-once function, because its input namespace has failed over",
      metadata: ["function": producer.metadata["id"] ?? "", "namespace": input.namespace.description])
    return false
  }

  /// The epoch that a new consumer's messages carry; nil if they carry none. A client raises its epoch when it asks for
  /// redelivery, and discards messages with a lower one.
  ///
  /// Java's multi-topic consumer starts a topic that it discovers later at epoch 0, but compares that topic's messages with its own
  /// epoch. After one redelivery it would discard them all. So there is no epoch for a consumer that may have been added later:
  /// that of a pattern subscription, which never creates topics, and that of a partition that was added to its topic.
  func initialEpoch(for command: ProtoCommandSubscribe, on topic: TopicName) async throws -> UInt64? {
    guard command.hasConsumerEpoch, Int64(bitPattern: command.consumerEpoch) >= 0, topic.isPersistent,
      command.subType == .exclusive || command.subType == .failover, command.forceTopicCreation
    else { return nil }
    if let index: Int = topic.partition,
      let initial: Int = try await partitionedMetadata(around: topic)?.initialPartitions,
      index >= initial
    {
      return nil
    }
    return command.consumerEpoch
  }
}
