import Broker
import Catalog
import MeshHealth
import Statistics
import Topics

extension TopicSurvey.Result {
  /// Adds what a failover depends on: the copies of subscriptions, and the replication quorums.
  mutating func addSafeguards(of topics: [TopicInventory], idle: [NamespaceName: IdleInventory] = [:]) {
    var groups: [NamespaceName: [String: SubscriptionLag]] = [:]
    var held: [NamespaceQuorum] = []
    for topic in topics where !topic.copies.isEmpty || !topic.uncopied.isEmpty || topic.quorum != nil {
      let (name, namespace) = (topic.name.description, topic.name.namespace)
      func empty(_ region: String) -> SubscriptionLag { SubscriptionLag(namespace: namespace.description, to: region) }
      for copy in topic.copies {
        groups[namespace, default: [:]][copy.region, default: empty(copy.region)].add(copy, of: name)
      }
      for (region, count) in topic.uncopied {
        groups[namespace, default: [:]][region, default: empty(region)].unreplicated += count
      }
      if let quorum = topic.quorum { held.append(NamespaceQuorum(quorum, of: name, in: namespace.description)) }
    }
    for (namespace, sum) in idle {
      held += sum.quorums.map {
        NamespaceQuorum($0.state, of: "unloaded topics", in: namespace.description, topics: $0.topics)
      }
      for (region, counts) in sum.subscriptions {
        let empty: SubscriptionLag = SubscriptionLag(namespace: namespace.description, to: region)
        groups[namespace, default: [:]][region, default: empty].add(
          copies: counts.copied, unknown: sum.staleCopies[region] ?? 0, unreplicated: counts.uncopied)
      }
    }
    subscriptions = SubscriptionLag.uniting(groups.values.flatMap(\.values))
    quorums = NamespaceQuorum.uniting(held)
  }
}

extension [TopicSurvey.Result] {
  func clients(of namespace: String) -> ClientCount { compactMap { $0.clients?[namespace] }.reduce(.zero, +) }
}

extension RegionStatus {
  /// Sums the subscriptions and quorums of the region's brokers.
  mutating func addSafeguards(of surveys: [TopicSurvey.Result]) {
    let parts = surveys.compactMap(\.subscriptions)
    subscriptions = parts.count == surveys.count ? SubscriptionLag.uniting(Array(parts.joined())) : nil
    let all = NamespaceQuorum.uniting(surveys.flatMap { $0.quorums ?? [] })
    quorums = all.isEmpty ? nil : all
  }
}
