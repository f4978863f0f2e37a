import Access
import Catalog
import Inputs
import LinkWire
import Telemetry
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
  /// - Parameter dropped: the keys that the sender has set too, and that were refused before `all` was built.
  func take(
    _ all: [GlobalTopicPolicies], dropped: [String] = [], from region: String, broughtBy principal: Principal
  ) async throws {
    var failure: (any Error)?
    for told in all {
      do {
        let topic = try TopicName(told.topic)
        try context.configuration.doorkeeper.require(Permission(.replicate, topic), of: principal, by: context.policies)
        // Sending a topic to a further region gives that region read access.
        let stored: [String] = context.policies.cachedTopicPolicyRecord(for: topic)?.global.replicationClusters ?? []
        let present: [String] =
          stored + (context.policies.cachedPolicies(for: topic.namespace)?.replicationClusters ?? [])
        if told.policies.replicationClusters?.allSatisfy(present.contains) == false {
          try context.configuration.doorkeeper.require(
            Permission(.administer, topic), of: principal, by: context.policies)
        }
        try await linkAdmission.requireAccepted(region, of: topic, broughtBy: principal)
        try await store(told, on: topic, dropped: dropped, from: region, broughtBy: principal)
      } catch {
        failure = failure ?? error
      }
    }
    if let failure { throw failure }
  }

  /// A policy that may not arrive is no error: the sender would repeat it for ever.
  private func store(
    _ told: GlobalTopicPolicies, on topic: TopicName, dropped: [String], from region: String,
    broughtBy principal: Principal
  ) async throws {
    func audit(_ what: String, _ outcome: AuditLog.Outcome, _ result: String) {
      context.configuration.doorkeeper.audit?.record(
        principal, "set global \(what) of \(topic)", outcome,
        "origin \(told.stamp.region.shown), received from \(region): \(result)")
    }
    let changes: GlobalPolicyChanges
    do {
      changes = try await context.policies.take(told, on: topic, from: region)
    } catch let refusal as PolicyError where refusal.kind != .internalError {
      audit("policies", .refused, refusal.reason)
      throw refusal
    }
    guard changes.isNews else { return }
    for (key, value) in changes.applied { audit(key, .allowed, value.map { "set to \($0)" } ?? "removed") }
    for key in changes.protected {
      audit(key, .refused, "a region that a residency rule denies cannot change a policy that can lose messages")
      context.logger.warning(
        "ignored a global topic policy that can lose messages, because a residency rule denies its region",
        metadata: ["topic": "\(topic)", "policy": "\(key)", "region": "\(region)"])
    }
    for key in changes.refused + dropped {
      audit(key, .refused, "each region sets this policy itself")
      context.logger.warning(
        "ignored a global topic policy that each region sets itself",
        metadata: ["topic": "\(topic)", "policy": "\(key)", "region": "\(region)"])
    }
  }
}
