import Broker
import Catalog
import EventLoops
import GeoReplication
import Transport

/// The parameter `compareTopicPartitions`: refuses to start replication to a cluster that partitions a topic differently.
struct PartitionComparison: Sendable {
  private static let timeout: TimeAmount = .seconds(20)
  private static let listed: Int = 10

  let services: AdminServices
  let namespace: NamespaceName
  /// Nil for all topics of the namespace.
  var topic: TopicName?

  /// Throws if a topic differs in a cluster that is being added. Returns a warning if a cluster could not be asked.
  func run(for clusters: [String], _ request: AdminRequest) async throws -> String? {
    guard try request.flag("compareTopicPartitions") else { return nil }
    let stored: NamespacePolicies = try await services.policies.policies(for: namespace)
    let own: [String]? = topic.flatMap { services.policies.cachedTopicPolicies(for: $0)?.replicationClusters }
    // No topic name may reach a cluster that must not get the messages.
    let denied: Set<String> = services.policies.cachedLimits(for: namespace).denied.union(stored.residencyDeny)
    let added: [String] = Set(clusters).subtracting((own ?? stored.replicationClusters) + [services.localCluster])
      .subtracting(denied).filter { stored.allowedClusters.isEmpty || stored.allowedClusters.contains($0) }.sorted()
    guard !added.isEmpty else { return nil }
    try services.policies.validate(clusters: clusters, of: namespace)
    guard let broker = services.sources.member, let replication = services.sources.linkInspection?.replication else {
      return "The partitions were not compared: this region is not running the replication service"
    }
    let topics: [TopicName] = try await topics(of: broker)
    guard !topics.isEmpty else { return nil }
    let warnings: [String] = try await added.concurrentMap(atOnce: added.count) {
      try await compare(topics, with: $0, LinkProbe(to: $0, from: replication))
    }.compactMap { $0 }
    return warnings.isEmpty ? nil : warnings.joined(separator: "; ")
  }

  private func topics(of broker: Broker) async throws -> [TopicName] {
    if let topic { return try await count(of: topic) > 0 ? [topic] : broker.catalog.exists(topic) ? [topic] : [] }
    let stored: [TopicName] = try await broker.catalog.listTopics(in: namespace, mode: .persistent)
    let partitioned: [TopicName] = try await broker.catalog.listPartitionedTopics(in: namespace, domain: .persistent)
    // A topic with its own list is not affected by the namespace's.
    return (stored.filter { $0.partition == nil } + partitioned).filter {
      !$0.isSystemTopic && services.policies.cachedTopicPolicies(for: $0)?.replicationClusters == nil
    }.sorted()
  }

  private func count(of topic: TopicName) -> Int { services.policies.cachedPartitions(of: topic)?.partitions ?? 0 }

  private func compare(_ topics: [TopicName], with cluster: String, _ probe: LinkProbe) async throws -> String? {
    let remote: [Int?]
    do { remote = try await withTimeout(Self.timeout) { try await probe.partitions(of: topics) } } catch {
      return "Failed to compare the partitions with those in \(cluster): \(ErrorText.describe(error))"
    }
    let differences: [String] = zip(topics, remote).compactMap { topic, other in
      guard let other, other != count(of: topic) else { return nil }
      return "\(topic) has \(count(of: topic)) in \(services.localCluster) and \(other) in \(cluster)"
    }
    guard !differences.isEmpty else { return nil }
    let rest: String = differences.count > Self.listed ? "; and \(differences.count - Self.listed) more" : ""
    throw PolicyError(
      .conflict,
      "The numbers of partitions differ: \(differences.prefix(Self.listed).joined(separator: "; "))\(rest). "
        + "Make them equal, or omit compareTopicPartitions")
  }
}
