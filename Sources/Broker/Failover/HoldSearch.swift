import Bytes
import Catalog
import EventLoops
import Failover
import TopicLog
import Topics

/// Finds the backlogs that keep producers out of one broker's topics of a namespace, without loading a topic.
struct HoldSearch {
  /// The index shows which unloaded topics can be over a quota. So many of those are read, to name the subscriptions.
  private static let mostReads: Int = 50

  let namespace: NamespaceName
  let broker: Broker

  func add(to facts: inout FailoverFacts) async {
    var topics: [Topic] = []
    for case .persistent(let topic) in broker.directory.all(in: namespace) where !topic.name.isSystemTopic {
      topics.append(topic)
    }
    var holds: [ProducerHolds.Hold] = await topics.flatMap(on: \.eventLoop) { $0.producerHolds }
    let found: (own: [TopicName], shared: [TopicName]) = await suspects()
    if found.own.count > Self.mostReads {
      facts.problems.append("\(found.own.count - Self.mostReads) more unloaded topics may exceed a backlog quota")
    }
    for name in (found.own + found.shared).prefix(Self.mostReads) {
      do {
        guard let policies = broker.resolver.cachedEffectivePolicies(of: name),
          let log = try await StoredLog.read(name: name.storagePath, metadata: broker.context.metadata)
        else { continue }
        holds += IdleTopic(log, idleSinceMs: 0).producerHolds(of: name, policies, nowMs: WallClock.nowMs())
      } catch { facts.problems.append("\(name): \(error)") }
    }
    for index in holds.indices {
      guard let type = holds[index].sharedQuota, let name = try? TopicName(holds[index].topic) else { continue }
      if regionalQuotas(of: name).contains(type) { holds[index].sharedQuota = nil }
    }
    facts.admission?.add(holds)
  }

  /// The unloaded topics that can be over a quota. `own` have a subscription or a quota that other regions lack.
  private func suspects() async -> (own: [TopicName], shared: [TopicName]) {
    guard hasHoldingQuotas else { return ([], []) }
    var (own, shared): ([TopicName], [TopicName]) = ([], [])
    let nowMs: Int64 = WallClock.nowMs()
    for shard in 0..<IdleNamespace.shardCount {
      var backlogged: [Name] = []
      broker.idleTopics.scan(namespace, shard: shard) { name, times in
        if let times, times.backlogSinceMs != 0 { backlogged.append(name) }
      }
      for local in backlogged {
        guard let name = IdleTopics.topic(local, in: namespace), !name.isSystemTopic,
          let known = broker.idleTopics[name], let summary = known.summary,
          let policies = broker.resolver.cachedEffectivePolicies(of: name)
        else { continue }
        let bytes: Int64 = summary.subscriptions.map(\.backlogSize).max() ?? 0
        guard policies.holdingQuota(bytes: bytes, seconds: (nowMs - summary.backlogSinceMs) / 1000) != nil else {
          continue
        }
        if known.profile.replicatedSubscriptions < known.profile.subscriptions || !regionalQuotas(of: name).isEmpty {
          own.append(name)
        } else {
          shared.append(name)
        }
      }
      if !backlogged.isEmpty { await Task.yield() }
    }
    return (own.sorted(), shared.sorted())
  }

  /// Spares the other namespaces the scan.
  private var hasHoldingQuotas: Bool {
    let quotas: [String: BacklogQuota] = ProducerHolds(of: namespace, in: broker).quotas
    if quotas.contains(where: { $0.value.holdingLimit(as: $0.key) != nil }) { return true }
    return broker.policies.allTopicPolicies().contains {
      $0.key.namespace == namespace && ($0.value.local.backlogQuotaMap != nil || $0.value.global.backlogQuotaMap != nil)
    }
  }

  /// The types of the quotas that are set on the topic in this region only.
  private func regionalQuotas(of name: TopicName) -> [String] {
    guard let record = broker.policies.cachedTopicPolicyRecord(for: name.partitionedTopic) else { return [] }
    let isSynced: Bool = broker.policies.cachedPolicies(for: namespace)?.isSynced == true
    return [BacklogQuota.destinationStorage, BacklogQuota.messageAge].filter { (type: String) -> Bool in
      let key: String = PolicySyncKey.backlogQuota(type: type).description
      return record.local.backlogQuotaMap?[type] != nil && (!isSynced || record.sync?.overrides[key] != nil)
    }
  }
}

extension ProducerHolds {
  /// Without holds.
  init(of namespace: NamespaceName, in broker: Broker) {
    let policies: EffectivePolicies? = broker.policies.cachedPolicies(for: namespace).map {
      broker.context.loader.policies(
        namespace: $0, topic: TopicPolicies(), limits: broker.policies.cachedLimits(for: namespace))
    }
    self.init(quotas: policies?.backlogQuotas ?? [:])
  }
}
