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
  /// For each destination, how many of those copies lack acknowledgements that wait in parked topics.
  package var staleCopies: [String: Int] = [:]
  /// The states of the namespace's replication quorum, each with the number of its topics.
  package var quorums: [(state: ReplicationQuorumStats, topics: Int)] = []

  package init() {}
}

/// Describes this broker's topics for the lag and health reports of a mesh, without loading any. Thread-safe.
package final class BrokerInventory: Sendable {
  private let context: BrokerContext
  private let directory: TopicDirectory
  private let idleTopics: IdleTopics

  init(context: BrokerContext, directory: TopicDirectory, idleTopics: IdleTopics) {
    (self.context, self.directory, self.idleTopics) = (context, directory, idleTopics)
  }

  /// The persistent topics that are loaded, with their inventories. Each event loop is visited once.
  package func loadedInventory() async -> [(topic: Topic, inventory: TopicInventory)] {
    let topics = directory.all.compactMap { loaded -> Topic? in
      if case .persistent(let topic) = loaded { topic } else { nil }
    }
    var all: [(topic: Topic, inventory: TopicInventory)] = []
    for group in Dictionary(grouping: topics, by: { $0.eventLoop.id }).values {
      all += await group[0].eventLoop.perform { group.map { (topic: $0, inventory: $0.inventory) } }
    }
    return all
  }

  /// Unloaded topics that wait to be loaded, because a region may lack some of their messages.
  package func unsettledTopics(to remote: String?, limit: Int, in isWanted: (NamespaceName) -> Bool) -> [TopicName] {
    var names: [TopicName] = []
    for namespace in idleTopics.listings.keys.filter(isWanted).sorted() where names.count < limit {
      names +=
        idleTopics.names(in: namespace, limit: limit - names.count) { profile in
          profile.job == .replicate && profile.hasUnknownLag
            && remote.flatMap { profile.destinations?.contains($0) } != false
        }.names
    }
    return names
  }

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
    let known = (context.ownership?.holdings ?? [:]).filter { name, holding in
      listings[name]?.holding?.lastGain == holding.lastGain
        && profiles[name]?.contains(where: \.profile.hasUnknownLag) != true
    }
    return (value, known.mapValues(\.ranges))
  }

  package func idleInventory() -> [NamespaceName: IdleInventory] {
    idleTopics.profiles.filter { !$0.value.isEmpty }.reduce(into: [:]) { all, namespace in
      let quorum: ReplicationQuorum? = context.policies.cachedPolicies(for: namespace.key)?.replicationQuorum
      all[namespace.key] = namespace.value.reduce(into: IdleInventory()) { sum, part in
        let (profile, topics) = part
        sum.topics += topics
        if let quorum { sum.quorums.append((profile.state(of: quorum), topics)) }
        if !profile.keepsMessages { sum.unkept += topics }
        for region in Set(profile.replicas.keys).union(profile.parked.keys) where profile.subscriptions > 0 {
          if profile.parked[region]?.owesReports == true {
            sum.staleCopies[region, default: 0] += profile.replicatedSubscriptions * topics
          }
          sum.subscriptions[region, default: (0, 0)].copied += profile.replicatedSubscriptions * topics
          sum.subscriptions[region, default: (0, 0)].uncopied +=
            (profile.subscriptions - profile.replicatedSubscriptions) * topics
        }
      }
    }
  }

  /// For each unloaded topic that has any, the regions with a replication cursor that no policy lists.
  package var idleUnservedCursors: [TopicName: [String]] { idleTopics.unservedCursors }

  package var idleInboundGaps: [InboundGaps] { idleTopics.inboundGaps }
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
