import Broker
import Bytes
import Catalog
import Statistics

/// Warnings for calls on a topic that succeed here, but that Pulsar refuses or that have no effect.
struct TopicWarnings: Sendable {
  let services: AdminServices
  let domain: TopicDomain

  static func ofProperties(_ properties: NameMap<String>) -> String? {
    guard properties["PULSAR.SHADOW_SOURCE"] != nil else { return nil }
    return "PULSAR.SHADOW_SOURCE is stored without effect: \(MissingFeature.shadowTopics.rawValue)"
  }

  func ofMissingTopic(_ request: AdminRequest) async throws -> [String] {
    let topic: TopicName = try request.topic(domain)
    do {
      _ = try await services.broker.creator.partitions(of: topic, allowAutoCreation: false)
      return []
    } catch {
      // The call itself has succeeded, so a failed check must not fail it.
      guard (error as? BrokerError)?.kind == .topicNotFound else { return [] }
      return ["Topic \(topic) not found: its policies and properties apply once it is created"]
    }
  }

  func ofPolicyCall(_ request: AdminRequest) async throws -> [String] {
    let topic: TopicName = try request.topic(domain)
    var warnings: [String] = try await ofMissingTopic(request)
    if topic.partition != nil {
      warnings.append("A partition has no policies of its own: this is the policy of \(topic.partitionedTopic)")
    }
    let path: String? = AdminRequest.Target(request.target)?.components.last(where: { !$0.isEmpty })
    if let path, (try? request.flag("isGlobal")) == true,
      PolicyTable.all.contains(where: { $0.facts.topic?.path == path && $0.facts.arrival == .never })
    {
      warnings.append("\(path) applies in this region only, even with isGlobal: set it in each region")
    }
    if path == "maxMessageSize",
      let limit = services.sources.member?.configuration.maxMessageSize,
      let size = services.policies.cachedTopicPolicyRecord(for: topic)?.effective.maxMessageSize, size > limit
    {
      warnings.append("maxMessageSize \(size) exceeds the broker's limit of \(limit) bytes, which still applies")
    }
    return warnings
  }

  /// Call it before messages are expired. Pulsar answers 409 in this case.
  /// - Parameter subscription: nil for all.
  func ofExpiry(_ subscription: String?, on part: TopicName) async throws -> String? {
    let all: NameMap<SubscriptionStats> = try await services.broker.statistics.topicStats(part, StatsOptions())
      .subscriptions
    let names: [String] = subscription.map { [$0] } ?? all.keys.sorted()
    return names.first { all[$0]?.msgBacklog == 0 }.map { "Subscription \($0) had no backlog to expire on \(part)" }
  }
}
