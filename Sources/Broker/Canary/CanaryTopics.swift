import Catalog
import EventLoops
import Schemas
import Telemetry
import Topics

/// The topics of the canaries that this broker sends or receives: at most one per link. Thread-safe.
///
/// They are in no bundle and not in the topic directory, so statistics and surveys do not see them. If two brokers open the
/// same topic, the later one fences the earlier one.
///
/// Their namespace has no record, so listings and mesh operations do not see it.
final class CanaryTopics: CanaryHost {
  /// A received topic is deleted after two checks without a stream. Its sender has abandoned it by then.
  private static let idleCheck: TimeAmount = .seconds(30)
  /// Far more than one generation needs. No grant or quota limits what another region writes to a received topic.
  private static let maximumBytes: Int64 = 2 << 20

  private struct State {
    /// Nil while the broker is not running.
    weak var broker: Broker?
    var topics: [String: Topic] = [:]
    var opening: Set<String> = []
  }

  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  func start(_ broker: Broker) { state.withLockedValue { $0.broker = broker } }

  func close() async {
    let topics: [String: Topic] = state.withLockedValue { state in
      state.broker = nil
      return exchange(&state.topics, with: [:])
    }
    for topic in topics.values { await topic.close() }
  }

  func open(_ name: CanaryName) async throws -> Topic {
    let broker: Broker = try runningBroker()
    // Refused rather than queued, so that requests do not pile up while storage hangs.
    guard state.withLockedValue({ $0.opening.insert(name.link).inserted }) else {
      throw BrokerError.notReady("The previous canary is still waiting for the bookies or the metadata store")
    }
    defer { state.withLockedValue { _ = $0.opening.remove(name.link) } }
    if let present = state.withLockedValue({ $0.topics[name.link] }) {
      if present.name == name.topic { return present }
      await discard(present)
    }
    let loop: any EventLoop = broker.context.group.next()
    for stored in try await broker.catalog.storedTopics(in: CanaryName.namespace)
    where stored != name.topic && CanaryName(stored)?.link == name.link {
      try await broker.context.loader.remove(stored, on: loop)
    }
    let topic: Topic = try await broker.context.loader.load(
      name.topic, record: nil, policies: Self.policies(of: name, broker.configuration), on: loop, confirmRight: {})
    state.withLockedValue { $0.topics[name.link] = topic }
    do {
      try await start(topic, in: runningBroker())
    } catch {
      await discard(topic)
      throw error
    }
    if name.destination == broker.policies.localCluster {
      discardWhenIdle(topic, wasIdle: false)
      await topic.eventLoop.perform { self.discardWhenOversized(topic) }
    }
    return topic
  }

  func publish(to topic: Topic) async throws {
    var batch: PublishBatch = PublishBatch(
      producerName: "canary", address: "", schema: SchemaDefinition(type: .none, data: []))
    batch.messages = [PublishBatch.Message(payload: Array("canary".utf8))]
    for outcome in try await runningBroker().publisher.publish(batch, on: .persistent(topic)).outcomes {
      switch outcome {
      case .stored: break
      case .rejected(let reason), .unconfirmed(let reason):
        let cause: String? = await topic.eventLoop.perform { topic.log.ledgerFailure }
        throw BrokerError(.persistence, cause ?? reason)
      }
    }
  }

  func discard(_ topic: Topic) async {
    guard forget(topic) else { return }
    do { try await topic.delete() } catch {
      // The next generation removes the stored data, whether or not the log can be closed.
      try? await topic.log.close()
    }
  }

  private func start(_ topic: Topic, in broker: Broker) async throws {
    try await topic.onLoop { [self] topic in
      topic.onUnusable = { [self] topic, _ in
        if forget(topic) { Task(on: topic.eventLoop) { await topic.close() } }
      }
      topic.start(replicatorFactory: broker.replication.replicatorFactory)
    }
    try await topic.startReplicators()
  }

  /// Returns false if the topic was already closed or deleted.
  private func forget(_ topic: Topic) -> Bool {
    state.withLockedValue { state in
      guard let index = state.topics.firstIndex(where: { $0.value === topic }) else { return false }
      state.topics.remove(at: index)
      return true
    }
  }

  private func discardWhenIdle(_ topic: Topic, wasIdle: Bool) {
    _ = topic.eventLoop.scheduleTask(in: Self.idleCheck) { [self, weak topic] in
      guard let topic else { return }
      guard wasIdle, !topic.isInUse else { return discardWhenIdle(topic, wasIdle: !topic.isInUse) }
      Task(on: topic.eventLoop) { await self.discard(topic) }
    }
  }

  /// Call it on the topic's loop.
  private func discardWhenOversized(_ topic: Topic) {
    _ = topic.log.addAppendListener { [self, weak topic] in
      guard let topic, topic.log.totalSize > Self.maximumBytes else { return }
      Task(on: topic.eventLoop) { await self.discard(topic) }
    }
  }

  private func runningBroker() throws -> Broker {
    guard let broker = state.withLockedValue({ $0.broker }) else {
      throw BrokerError.notReady("The broker is not running")
    }
    return broker
  }

  /// Of the broker's defaults, only the ledger settings apply. Retention, quotas and offloading are meant for users' topics.
  private static func policies(of name: CanaryName, _ broker: BrokerConfiguration) -> EffectivePolicies {
    var configuration: BrokerConfiguration = broker
    (configuration.defaults, configuration.offload) = (PolicyDefaults(), OffloadFields())
    configuration.defaults.persistence = broker.defaults.persistence
    var namespace: NamespacePolicies = NamespacePolicies()
    namespace.replicationClusters = Set([broker.clusterName, name.destination]).sorted()
    var policies: EffectivePolicies = EffectivePolicies(
      configuration: configuration, namespace: namespace, topic: TopicPolicies())
    policies.deletesInactive = false
    return policies
  }
}
