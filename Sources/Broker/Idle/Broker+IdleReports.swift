import Catalog
import EventLoops
import Ownership
import Statistics
import Topics

/// The sums over the unloaded topics of one namespace that the health report of a mesh needs.
package struct IdleInventory: Sendable {
  package var topics: Int = 0
  /// Topics in which neither retention nor a subscription keeps messages.
  package var unkept: Int = 0
  /// For each destination, the number of durable subscriptions with a copy there, and without one.
  package var subscriptions: [String: (copied: Int, uncopied: Int)] = [:]
  /// The states of the namespace's replication quorum, each with the number of its topics.
  package var quorums: [(state: ReplicationQuorumStats, topics: Int)] = []
}

/// Reports on unloaded topics, without loading them.
extension Broker {
  /// The most unloaded topics that have statistics of their own.
  private static let detailedIdleTopics: Int = 10_000

  /// The statistics of the stored topics that are not loaded. A topic that was not closed is absent until it is recovered.
  ///
  /// Above 10,000 topics, the largest namespaces have one element each, named `__unloaded__`, with the sums of their topics.
  public func idleTopicStats() async -> [TopicName: TopicStats] {
    let (detailed, summed) = idleSummaries()
    var all: [TopicName: TopicStats] = [:]
    for (name, summary) in detailed {
      var stats: TopicStats = summary.stats
      let quotas: [String: BacklogQuota] = AppliedPolicies(
        topic: policies.cachedTopicPolicies(for: name) ?? TopicPolicies(),
        namespace: policies.cachedPolicies(for: name.namespace) ?? NamespacePolicies(),
        defaults: configuration.defaults, cluster: configuration.clusterName
      ).backlogQuotaMap
      if let quota = quotas[BacklogQuota.destinationStorage] { stats.backlogQuotaLimitSize = quota.limitSize }
      if let quota = quotas[BacklogQuota.messageAge] { stats.backlogQuotaLimitTime = Int64(quota.limitTime) }
      if summary.oldestMs != 0 {
        stats.oldestBacklogMessageAgeSeconds = max(0, WallClock.nowMs() - summary.oldestMs) / 1000
      }
      all[name] = stats
      if all.count % 500 == 0 { await Task.yield() }
    }
    for (namespace, totals) in summed {
      // The name is valid.
      guard let name = try? TopicName(domain: .persistent, namespace: namespace, localName: "__unloaded__") else {
        continue
      }
      var summary: IdleSummary = IdleSummary(
        storageSize: totals.storageSize, offloadedSize: totals.offloadedSize, backlogSize: totals.backlogSize)
      summary.subscriptions = [
        .init(name: name.localName, backlogEntries: totals.backlogEntries, backlogSize: 0, acknowledgedRanges: 0)
      ]
      all[name] = summary.stats
      all[name]?.summedTopics = totals.topics
      all[name]?.summedSubscriptions = totals.subscriptions
      if totals.backlogEntries > 0, let sinceMs = await backlogSinceMs(in: namespace) {
        all[name]?.oldestBacklogMessageAgeSeconds = max(0, WallClock.nowMs() - sinceMs) / 1000
      }
    }
    return all
  }

  /// No unacknowledged entry of a namespace's unloaded topics is older than this.
  private func backlogSinceMs(in namespace: NamespaceName) async -> Int64? {
    var oldestMs: Int64?
    for shard in 0..<IdleNamespace.shardCount {
      idleTopics.scan(namespace, shard: shard) { _, times in
        if let sinceMs = times?.backlogSinceMs, sinceMs != 0 { oldestMs = min(oldestMs ?? .max, sinceMs) }
      }
      await Task.yield()
    }
    return oldestMs
  }

  /// The topics of the smallest namespaces, and the sums of the others.
  func idleSummaries() -> (detailed: [(TopicName, IdleSummary)], summed: [NamespaceName: IdleNamespace.Totals]) {
    var (detailed, summed): ([(TopicName, IdleSummary)], [NamespaceName: IdleNamespace.Totals]) = ([], [:])
    for (namespace, totals) in idleTopics.totals.sorted(by: {
      ($0.value.topics, $0.key.description) < ($1.value.topics, $1.key.description)
    }) {
      guard detailed.count + totals.topics <= Self.detailedIdleTopics else {
        summed[namespace] = totals
        continue
      }
      for name in idleTopics.names(in: namespace) where !directory.isLoaded(name) {
        if let summary = idleTopics[name]?.summary { detailed.append((name, summary)) }
      }
    }
    return (detailed, summed)
  }

  // MARK: Lag

  static func replicas(in index: IdleTopics) -> UnloadedReplicas {
    var replicas: UnloadedReplicas = UnloadedReplicas(unknown: index.hasSearched ? 0 : nil)
    for (namespace, profiles) in index.profiles {
      for (profile, topics) in profiles {
        if profile.hasUnknownLag {
          replicas.unknown? += topics
          replicas.unknownNamespaces.insert(namespace)
        }
        replicas.settled += profile.replicas.map {
          UnloadedReplicas.Group(namespace: namespace, region: $0.key, incarnation: $0.value, topics: topics)
        }
      }
    }
    return replicas
  }

  /// Runs `measure`, and says for which hashes this broker knew the lag of every topic all the while.
  package func vouching<Value>(for measure: () async -> Value) async -> (Value, [NamespaceName: [HashRange]]) {
    let (listings, profiles) = (idleTopics.listings, idleTopics.profiles)
    let value: Value = await measure()
    let known = (ownership?.holdings ?? [:]).filter { name, holding in
      listings[name]?.holding?.lastGain == holding.lastGain
        && profiles[name]?.contains(where: \.profile.hasUnknownLag) != true
    }
    return (value, known.mapValues(\.ranges))
  }

  // MARK: Health

  package func idleInventory() -> [NamespaceName: IdleInventory] {
    idleTopics.profiles.filter { !$0.value.isEmpty }.reduce(into: [:]) { all, namespace in
      let quorum: ReplicationQuorum? = policies.cachedPolicies(for: namespace.key)?.replicationQuorum
      all[namespace.key] = namespace.value.reduce(into: IdleInventory()) { sum, part in
        let (profile, topics) = part
        sum.topics += topics
        if let quorum { sum.quorums.append((profile.state(of: quorum), topics)) }
        if !profile.keepsMessages { sum.unkept += topics }
        for region in profile.replicas.keys where profile.subscriptions > 0 {
          sum.subscriptions[region, default: (0, 0)].copied += profile.replicatedSubscriptions * topics
          sum.subscriptions[region, default: (0, 0)].uncopied +=
            (profile.subscriptions - profile.replicatedSubscriptions) * topics
        }
      }
    }
  }

  /// For each unloaded topic that has any, the regions with a replication cursor that no policy lists.
  package var idleUnservedCursors: [TopicName: [String]] { idleTopics.unservedCursors }
}

extension IdleProfile {
  fileprivate func state(of wanted: ReplicationQuorum) -> ReplicationQuorumStats {
    var state: ReplicationQuorumStats = ReplicationQuorumStats(regions: wanted.regions, maxLagMs: wanted.maxLagMs)
    let refusal: String? = destinations.flatMap { wanted.refusal(destinations: $0.count) }
    (state.isInForce, state.refusesProducers) = (quorum?.weakened(to: wanted) == wanted, refusal != nil)
    state.reason = refusal ?? (state.isInForce ? nil : "the broker has not checked them yet")
    return state
  }
}
