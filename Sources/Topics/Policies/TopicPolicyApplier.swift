import Catalog
import EventLoops

/// Puts changed policies into force in one topic, one change after the other: a replicator that is taken away and named again must
/// have ended before the next one begins.
final class TopicPolicyApplier: @unchecked Sendable {
  /// The last change that is being carried out. Confined to the topic's loop.
  private var turn: Task<BrokerError?, Never>?

  func apply(_ new: EffectivePolicies, to topic: Topic) async {
    let failure = await inTurn(topic) {
      for cluster in await topic.perform({ $0.change(to: new) }) {
        await topic.replicators.remove(cluster, of: topic)
      }
      return await Self.startMissing(of: topic)
    }
    if failure != nil { startLater(topic) }
  }

  /// Returns why a replicator could not be started.
  func startReplicators(of topic: Topic) async -> BrokerError? {
    await inTurn(topic) { await Self.startMissing(of: topic) }
  }

  /// Must run in a task on the topic's loop.
  private static func startMissing(of topic: Topic) async -> BrokerError? {
    let failure: BrokerError? = await topic.replicators.startMissing(of: topic)
    return topic.backup.isConcerned ? await topic.backup.followPolicy() ?? failure : failure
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
}
