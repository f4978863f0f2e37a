import Catalog
import Failover
import Ownership
import Statistics
import Topics

/// Decides which topics an order must load.
///
/// A settled topic has no clients, and its destinations have saved all its messages and acknowledgements. If it is loaded later,
/// it is fenced and saves its cuts before it accepts anything. The index of unloaded topics therefore answers for it.
extension FailoverOrder {
  /// The most unloaded topics that one request loads, and the most that it describes. The others stay pending.
  private static let topicLimit: Int = 1000

  /// Returns the topics to load, and the result for all others. The broker's policies must already include `home`.
  func select(in namespace: NamespaceName, _ home: NamespaceHome, by broker: Broker) async throws
    -> (names: Set<TopicName>, rest: FailoverPart)
  {
    func present() -> Set<TopicName> { Set(broker.directory.present(in: namespace)) }
    var (names, rest): (Set<TopicName>, FailoverPart) = (present(), FailoverPart())
    switch self {
    case .cuts, .divergence:
      names.formUnion(try await broker.catalog.storedTopics(in: namespace))
      return (names, rest)
    case .settle, .discard, .facts: break
    }
    let listing: IdleTopics.Listing? = broker.indexer.currentListing(of: namespace)
    let ranges: [HashRange] = broker.ownership.map { $0.holdings[namespace]?.ranges ?? [] } ?? [.whole]
    let incarnations: [String: UInt64] =
      (broker.replication.replicatorFactory as? any UnloadedReplicaAccount)?.remoteIncarnations ?? [:]
    let local: String = broker.policies.localCluster
    func isNeeded(_ profile: IdleProfile) -> Bool { mustLoad(profile, home, local: local, incarnations) }
    let needed: (names: [TopicName], total: Int) = broker.idleTopics.names(
      in: namespace, limit: Self.topicLimit, where: isNeeded)
    // Again, because a topic leaves the index when it is loaded.
    names.formUnion(present())

    guard listing != nil, listing == broker.indexer.currentListing(of: namespace) else {
      let stored: [TopicName] = try await broker.catalog.storedTopics(
        in: namespace, after: nil, limit: Self.topicLimit + 1)
      if stored.count <= Self.topicLimit { return (names.union(stored), rest) }
      return (names, FailoverPart(ranges: ranges, pending: ["a broker is still listing the namespace's topics"]))
    }
    names.formUnion(needed.names)
    rest.ranges = ranges
    if needed.total > needed.names.count {
      rest.pending = ["\(needed.total - needed.names.count) unloaded topics have not been checked"]
    }
    rest.covered = broker.idleTopics.names(in: namespace, limit: Self.topicLimit) { !isNeeded($0) }.names
      .filter { !names.contains($0) && broker.context.owns($0) }
    if case .facts(let target) = self {
      rest.topics = rest.covered.map { settledFacts(of: $0, to: target, by: broker) }
    }
    return (names, rest)
  }

  private func mustLoad(_ profile: IdleProfile, _ home: NamespaceHome, local: String, _ incarnations: [String: UInt64])
    -> Bool
  {
    switch self {
    case .settle where home.transition == nil: return false
    case .facts(let target) where target == local: return false
    case .facts(let target)
    where home.isActive(local)
      && (profile.replicas[target] == nil || profile.replicatedSubscriptions < profile.subscriptions):
      // The plan lists these problems by name.
      return true
    default:
      return !profile.isReadyForFailover || profile.replicas.contains { incarnations[$0.key] ?? $0.value != $0.value }
    }
  }

  /// Lists the subscriptions only if the target has a copy of each.
  private func settledFacts(of name: TopicName, to target: String, by broker: Broker) -> FailoverFacts.Topic {
    var facts: FailoverFacts.Topic = FailoverFacts.Topic(name: name.description)
    guard let effective = broker.resolver.cachedEffectivePolicies(of: name) else { return facts }
    facts.hasRetention = effective.retentionTimeMinutes != 0
    facts.keys = broker.idleTopics[name]?.profile.keys
    guard effective.plan.remoteClusters.contains(target) else { return facts }
    (facts.isReplicated, facts.backlog) = (true, FailoverFacts.Backlog(messages: 0, bytes: 0, seconds: 0))
    guard let (profile, summary) = broker.idleTopics[name], profile.replicatedSubscriptions == profile.subscriptions
    else {
      return facts
    }
    facts.subscriptions = (summary?.subscriptions ?? []).map(\.name).sorted().map { subscription in
      var stats: SubscriptionCopyStats = SubscriptionCopyStats(subscription: subscription, region: target)
      stats.staleSeconds = 0
      return FailoverFacts.Subscription(name: subscription, isReplicated: true, copy: stats)
    }
    return facts
  }
}
