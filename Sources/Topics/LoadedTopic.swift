import Catalog
import EventLoops
import PulsarWire
import Statistics
import Subscriptions
import Telemetry
import TopicLog

/// A topic that this broker serves, of either domain.
package enum LoadedTopic: Sendable {
  case persistent(Topic)
  case nonPersistent(NonPersistentTopic)

  package var name: TopicName {
    switch self {
    case .persistent(let topic): topic.name
    case .nonPersistent(let topic): topic.name
    }
  }

  package var eventLoop: any EventLoop {
    switch self {
    case .persistent(let topic): topic.eventLoop
    case .nonPersistent(let topic): topic.eventLoop
    }
  }

  package var lease: NamespaceLease {
    switch self {
    case .persistent(let topic): topic.lease
    case .nonPersistent(let topic): topic.lease
    }
  }

  /// Reports a violated invariant, and fences the topic if it has a log. From any thread.
  package func fence(violating invariant: Invariant, _ detail: String) {
    switch self {
    case .persistent(let topic): topic.eventLoop.execute { topic.log.fence(violating: invariant, detail) }
    case .nonPersistent(let topic):
      invariant.countViolation()
      topic.logger.error(
        "invariant violated; this is a bug, please report it",
        metadata: ["invariant": invariant.rawValue, "detail": detail])
    }
  }

  private var publishThrottle: PublishThrottle? {
    switch self {
    case .persistent(let topic): topic.producers.throttle
    case .nonPersistent(let topic): topic.publishThrottle
    }
  }

  /// On the topic's loop.
  package func publish(_ producer: TopicProducer, _ run: PublishRun, nowMs: Int64) {
    guard publishThrottle?.admit(run, from: producer, to: self) != false else { return }
    guard case .persistent(let topic) = self, let storage = topic.log.storage, !producer.isClosed else {
      return store(run, from: producer, nowMs: nowMs, ticket: nil)
    }
    guard let ticket = storage.enter(producer.work, bytes: run.byteCount) else {
      return topic.producers.makeThrottle().awaitStorage(for: run, from: producer, to: self)
    }
    topic.writer.publish(producer, run, nowMs: nowMs, ticket: ticket)
  }

  /// Tells the producer's client to reconnect. On the topic's loop.
  func disconnect(_ producer: TopicProducer) {
    switch self {
    case .persistent(let topic): topic.producers.disconnect(producer)
    case .nonPersistent(let topic): topic.disconnect(producer)
    }
  }

  /// Publishes entries whose turn it is. On the topic's loop.
  func store(_ run: PublishRun, from producer: TopicProducer, nowMs: Int64, ticket: StorageQueue.Ticket?) {
    switch self {
    case .persistent(let topic): topic.writer.publish(producer, run, nowMs: nowMs, ticket: ticket)
    case .nonPersistent(let topic): topic.publish(producer, run, nowMs: nowMs)
    }
  }

  /// On the topic's loop.
  package func close(_ producer: TopicProducer, requestID: UInt64?) {
    if let requestID, publishThrottle?.deferClose(of: producer, requestID: requestID) == true { return }
    switch self {
    case .persistent(let topic): topic.producers.close(producer, requestID: requestID)
    case .nonPersistent(let topic): topic.close(producer, requestID: requestID)
    }
  }

  package func addProducer(_ spec: ProducerSpec, port: SessionPort) async throws -> ProducerGrant {
    switch self {
    case .persistent(let topic): try await topic.producers.add(spec, port: port)
    case .nonPersistent(let topic): try await topic.addProducer(spec, port: port)
    }
  }

  package func subscribe(_ spec: SubscribeSpec, sink: any ConsumerSink & Sendable) async throws -> SubscriptionConsumer
  {
    switch self {
    case .persistent(let topic): try await topic.subscriptions.subscribe(spec, sink: sink)
    case .nonPersistent(let topic): try await topic.subscribe(spec, sink: sink)
    }
  }

  package func unsubscribe(_ consumer: SubscriptionConsumer, from subscription: String, force: Bool) async throws {
    switch self {
    case .persistent(let topic): try await topic.subscriptions.unsubscribe(consumer, from: subscription, force: force)
    case .nonPersistent(let topic): try await topic.unsubscribe(consumer, from: subscription, force: force)
    }
  }

  package func stats(_ options: StatsOptions) async throws -> TopicStats {
    switch self {
    case .persistent(let topic): try await topic.stats(options)
    case .nonPersistent(let topic): try await topic.stats(options)
    }
  }

  package func close() async {
    switch self {
    case .persistent(let topic): await topic.close()
    case .nonPersistent(let topic): await topic.close()
    }
  }

  package func apply(_ policies: EffectivePolicies) async {
    switch self {
    case .persistent(let topic): await topic.apply(policies)
    case .nonPersistent(let topic): await topic.apply(policies)
    }
  }
}
