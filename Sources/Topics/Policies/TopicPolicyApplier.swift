import Catalog
import EventLoops

/// Puts changed policies into force in one topic, one change after the other: a replicator that is taken away and named again must
/// have ended before the next one begins.
final class TopicPolicyApplier: @unchecked Sendable {
  /// The last change that is being carried out. Confined to the topic's loop.
  private var turn: Task<BrokerError?, Never>?

  func apply(_ new: EffectivePolicies, to topic: Topic) async {
    let failure = await inTurn(topic) {
      for cluster in await topic.perform({ Self.change($0, to: new) }) {
        await topic.replicators.remove(cluster, of: topic)
      }
      return await topic.replicators.startMissing(of: topic)
    }
    if failure != nil { startLater(topic) }
  }

  /// Returns why a replicator could not be started.
  func startReplicators(of topic: Topic) async -> BrokerError? {
    await inTurn(topic) { await topic.replicators.startMissing(of: topic) }
  }

  private func startLater(_ topic: Topic) {
    topic.eventLoop.scheduleTask(in: .seconds(5)) { [self, weak topic] in
      guard let topic, topic.state != .closed else { return }
      Task(on: topic.eventLoop) { if await startReplicators(of: topic) != nil { startLater(topic) } }
    }
  }

  private func inTurn(_ topic: Topic, _ body: @escaping @Sendable () async -> BrokerError?) async -> BrokerError? {
    let own = await topic.perform { [self] topic in
      let next = Task(on: topic.eventLoop) { [turn] in
        _ = await turn?.value
        return await body()
      }
      turn = next
      return next
    }
    let failure = await own.value
    // A finished task keeps its memory, and a broker has thousands of topics.
    topic.eventLoop.execute { [self] in if turn == own { turn = nil } }
    return failure
  }

  /// Returns the regions that the topic is no longer sent to.
  private static func change(_ topic: Topic, to new: EffectivePolicies) -> Set<String> {
    guard topic.state != .closed, topic.policies != new else { return [] }
    let removed = topic.policies.plan.remoteClusters.subtracting(new.plan.remoteClusters)
    topic.maintenance.hurry(from: topic.policies, to: new)
    topic.policies = new
    if !new.isDeduplicationEnabled { topic.progress.judge.origins.forgetPulsarClusters() }
    topic.admission.apply(new)
    topic.applyLimits()
    TopicFence.update(topic)
    topic.applyRefillHold()
    topic.applyRelayPolicies()
    topic.applyQuorum()
    TopicLoader.apply(new, to: &topic.log.configuration)
    topic.log.offloadSoon()
    for replicator in topic.replicators.all { replicator.policyChanged() }
    for producer in topic.producers.values {
      guard let region = producer.spec.sendingRegion else { continue }
      do {
        try new.plan.requireAccepted(region, topic.name)
      } catch {
        topic.logger.warning("closed replication stream from another region", metadata: ["reason": "\(error)"])
        topic.disconnect(producer)
      }
    }
    return removed
  }
}
