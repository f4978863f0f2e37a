import Catalog
import EventLoops
import Failover
import Ownership
import Statistics
import Topics

/// Something in a settled topic that a plan lists by name, because it would not continue in the target.
private enum Flaw {
  /// The index can describe it.
  case evident
  /// Only the loaded topic can.
  case hidden

  init?(of profile: IdleProfile, to target: String) {
    let isReplicated: Bool = profile.replicas[target] != nil
    guard !isReplicated || profile.replicatedSubscriptions < profile.subscriptions else { return nil }
    let isUniform: Bool = [0, profile.subscriptions].contains(profile.replicatedSubscriptions)
    self = isUniform && profile.destinations?.contains(target) == isReplicated ? .evident : .hidden
  }
}

/// Decides which topics an order must load.
///
/// A settled topic has no clients, and its destinations have saved all its messages and acknowledgements. If it is loaded later,
/// it is fenced and saves its cuts before it accepts anything. The index of unloaded topics therefore answers for it.
extension FailoverOrder {
  /// The most unloaded topics that one request examines, and the most of each kind that it describes.
  private static let topicLimit: Int = 1000
  /// The most of those that it loads. The others stay pending.
  private static let loadLimit: Int = 250

  /// Returns the topics to load, and the result for all others. The broker's policies must already include `home`.
  func select(in namespace: NamespaceName, _ home: NamespaceHome, by broker: Broker) async throws
    -> (names: Set<TopicName>, rest: FailoverPart)
  {
    func present() -> Set<TopicName> { Set(broker.directory.present(in: namespace)) }
    var (names, rest): (Set<TopicName>, FailoverPart) = (present(), FailoverPart())
    let listing: IdleTopics.Listing? = broker.indexer.currentListing(of: namespace)
    let ranges: [HashRange] = broker.ownership.map { $0.holdings[namespace]?.ranges ?? [] } ?? [.whole]
    let incarnations: [String: UInt64] =
      (broker.replication.replicatorFactory as? any UnloadedReplicaAccount)?.remoteIncarnations ?? [:]
    let local: String = broker.policies.localCluster
    let isUnaffected: Bool = needsNoUnloadedTopic(home, local: local)
    func isUnsettled(_ profile: IdleProfile) -> Bool {
      guard !isUnaffected else { return false }
      let known: [String: UInt64] = profile.replicas.merging(profile.parked.compactMapValues(\.incarnation)) { $1 }
      return !isReady(profile, home, local: local) || known.contains { incarnations[$0.key] ?? $0.value != $0.value }
    }
    func flaw(_ profile: IdleProfile) -> Flaw? {
      guard case .facts(let target) = self, !isUnaffected, home.isActive(local) else { return nil }
      return Flaw(of: profile, to: target)
    }
    func isNeeded(_ profile: IdleProfile) -> Bool { isUnsettled(profile) || flaw(profile) == .hidden }
    func find(_ isWanted: (IdleProfile) -> Bool) -> (names: [TopicName], total: Int) {
      broker.idleTopics.names(in: namespace, limit: Self.topicLimit, where: isWanted)
    }
    let before: Int = find(isUnsettled).total
    // Reading the metadata costs a fraction of a load, and shows that most topics are settled.
    func isUnread(_ profile: IdleProfile) -> Bool { isUnsettled(profile) && profile.job == .examine }
    let unread: [TopicName] = find(isUnread).names
    // Twice, because a read that starts in the background discards the result of this one.
    for _ in 0..<2 {
      let open: [TopicName] = unread.filter { broker.idleTopics[$0].map { isUnread($0.profile) } == true }
      _ = await open.concurrentMap(atOnce: 64) { name in
        if !broker.directory.isPresent(name) { await broker.indexer.examine(name) }
      }
    }
    names.formUnion(present())
    let unsettled: (names: [TopicName], total: Int) = find(isUnsettled)
    // While reading settles topics, the next request does more by reading than this one would by loading.
    let isReading: Bool = unsettled.total > Self.loadLimit && unsettled.total < before
    let loads: [TopicName] = isReading ? [] : Array(unsettled.names.prefix(Self.loadLimit))
    let hidden: (names: [TopicName], total: Int) = find { !isUnsettled($0) && flaw($0) == .hidden }
    let evident: (names: [TopicName], total: Int) = find { !isUnsettled($0) && flaw($0) == .evident }
    // Again, because a topic leaves the index when it is loaded.
    names.formUnion(present())

    guard listing != nil, listing == broker.indexer.currentListing(of: namespace) else {
      let stored: [TopicName] = try await broker.catalog.storedTopics(
        in: namespace, after: nil, limit: Self.topicLimit + 1)
      if stored.count <= Self.topicLimit { return (names.union(stored), rest) }
      rest.ranges = ranges
      if case .settle = self, isUnaffected { return (names, rest) }
      (rest.pending, rest.isListing) = (["a broker is still listing the namespace's topics"], true)
      return (names, rest)
    }
    names.formUnion(loads)
    rest.ranges = ranges
    if unsettled.total > loads.count {
      rest.unchecked = unsettled.total - loads.count
      rest.pending = ["\(unsettled.total - loads.count) unloaded topics have not been checked"]
    } else {
      names.formUnion(hidden.names.prefix(Self.loadLimit))
      let unlisted: Int = max(0, hidden.total - Self.loadLimit) + evident.total - evident.names.count
      if unlisted > 0 { rest.pending = ["\(unlisted) more unloaded topics \(WireText.unreplicatedTopics.rawValue)"] }
    }
    rest.covered = (evident.names + find { !isNeeded($0) && flaw($0) == nil }.names)
      .filter { !names.contains($0) && broker.context.owns($0) }
    if case .facts(let target) = self {
      rest.topics = rest.covered.map { settledFacts(of: $0, to: target, by: broker) }
    }
    return (names, rest)
  }

  /// A parked topic that the order would not change counts as ready. Loading it would not settle it, so with more of them
  /// than a broker keeps loaded, the order would never end.
  private func isReady(_ profile: IdleProfile, _ home: NamespaceHome, local: String) -> Bool {
    guard !profile.isReadyForFailover else { return true }
    guard profile.isReadyExceptParked else { return false }
    func isDone(with target: String) -> Bool {
      guard let wait: IdleParking.Wait = profile.parked[target] else { return true }
      // Only a loaded topic can vouch for the target's copies of an active region's subscriptions.
      return !home.isActive(local) && !wait.hasMessages && !wait.owesReports
    }
    return switch self {
    case .settle: home.transition.map { isDone(with: $0.to) } ?? false
    case .facts(let target): isDone(with: target)
    case .discard: !profile.parked.values.contains(where: \.hasMessages)
    // A topic with an undecided transaction is never parked.
    case .transactions: true
    case .cuts, .divergence, .series: false
    }
  }

  private func needsNoUnloadedTopic(_ home: NamespaceHome, local: String) -> Bool {
    switch self {
    case .settle: home.transition == nil
    case .facts(let target): target == local
    case .discard, .cuts, .divergence, .series, .transactions: false
    }
  }

  /// Lists the subscriptions only if the target has a copy of each, or of none.
  private func settledFacts(of name: TopicName, to target: String, by broker: Broker) -> FailoverFacts.Topic {
    var facts: FailoverFacts.Topic = FailoverFacts.Topic(name: name.description)
    guard let effective = broker.resolver.cachedEffectivePolicies(of: name) else { return facts }
    facts.hasRetention = effective.retentionTimeMinutes != 0
    facts.keys = broker.idleTopics[name]?.profile.keys
    facts.isReplicated = effective.plan.remoteClusters.contains(target)
    if facts.isReplicated { facts.backlog = FailoverFacts.Backlog(messages: 0, bytes: 0, seconds: 0) }
    guard let (profile, summary) = broker.idleTopics[name],
      [0, profile.subscriptions].contains(profile.replicatedSubscriptions)
    else { return facts }
    facts.subscriptions = (summary?.subscriptions ?? []).map(\.name).sorted().map { subscription in
      guard facts.isReplicated, profile.replicatedSubscriptions > 0 else {
        return FailoverFacts.Subscription(
          name: subscription, isReplicated: profile.replicatedSubscriptions > 0, copy: nil)
      }
      var stats: SubscriptionCopyStats = SubscriptionCopyStats(subscription: subscription, region: target)
      stats.staleSeconds = 0
      return FailoverFacts.Subscription(name: subscription, isReplicated: true, copy: stats)
    }
    return facts
  }
}
