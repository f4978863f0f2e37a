import Access
import Catalog
import LinkWire
import Topics

/// Receives the topic policies that another region has set for all regions. Thread-safe.
final class GlobalPolicyReceiver: Sendable {
  private let context: BrokerContext
  private let linkAdmission: LinkAdmission

  init(context: BrokerContext, linkAdmission: LinkAdmission) {
    (self.context, self.linkAdmission) = (context, linkAdmission)
  }

  func receive(_ message: LinkGlobalPolicies, from sender: LinkSender) async throws -> LinkDone {
    let all = try message.topics.map {
      GlobalTopicPolicies(
        topic: $0.topic,
        policies: try PolicyJSON.decode(TopicPolicies.self, from: Array($0.policies), what: "global policies"),
        stamp: PolicyStamp(timeMs: $0.stamp.timeMs, region: $0.stamp.region))
    }
    try await take(all, from: sender.region, broughtBy: sender.principal)
    return LinkDone()
  }

  /// Meridian 0.1 sends them as JSON in a property of PRODUCER.
  func takeGlobalPolicies(_ text: String, from region: String, broughtBy principal: Principal) async throws {
    do {
      let all = try PolicyJSON.decode([GlobalTopicPolicies].self, from: Array(text.utf8), what: "global policies")
      try await take(all, from: region, broughtBy: principal)
    } catch let refusal as PolicyError {
      throw BrokerError(refusal)
    }
  }

  /// A topic that is refused does not keep the others out. Throws the first refusal.
  func take(_ all: [GlobalTopicPolicies], from region: String, broughtBy principal: Principal) async throws {
    var failure: (any Error)?
    for told in all {
      do {
        let topic = try TopicName(told.topic)
        try context.configuration.doorkeeper.require(Permission(.replicate, topic), of: principal, by: context.policies)
        // Sending a topic to a further region gives that region read access.
        let present = context.policies.cachedPolicies(for: topic.namespace)?.replicationClusters ?? []
        if told.policies.replicationClusters?.allSatisfy(present.contains) == false {
          try context.configuration.doorkeeper.require(
            Permission(.administer, topic), of: principal, by: context.policies)
        }
        try await linkAdmission.requireAccepted(region, of: topic, broughtBy: principal)
        try await context.policies.take(told, on: topic)
      } catch {
        failure = failure ?? error
      }
    }
    if let failure { throw failure }
  }
}
