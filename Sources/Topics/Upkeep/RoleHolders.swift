import Subscriptions
import Bytes
import EventLoops
import PulsarWire

/// Clients that have what only one can have at a time. Whoever wants it does not wait for a connection behind which nobody
/// is: its holder is asked whether it lives, and goes if it does not answer.
enum RoleHolders {
  /// Those of `producers` whose connections are dead.
  static func dead(_ producers: [TopicProducer]) async -> [TopicProducer] {
    await withTaskGroup(of: TopicProducer?.self) { group in
      for producer in producers {
        group.addTask { await producer.port.probe() ? nil : producer }
      }
      var found: [TopicProducer] = []
      for await producer in group {
        if let producer { found.append(producer) }
      }
      return found
    }
  }

  /// A client keeps its consumer's name when it reconnects. If it has left a silent proxy, the old consumer would take its
  /// share of the messages until the keep-alive ends. Several namesakes are instances of an application. On the topic's loop.
  static func probePredecessor(of new: SubscriptionConsumer, among consumers: [SubscriptionConsumer]) {
    let namesakes: [SubscriptionConsumer] = consumers.filter { $0 !== new && $0.name.utf8.elementsEqual(new.name.utf8) }
    guard namesakes.count == 1, !new.name.isEmpty, !namesakes[0].sink.sharesConnection(with: new.sink) else { return }
    let probe: @Sendable () async -> Bool = namesakes[0].sink.probe
    Task(on: new.eventLoop) { _ = await probe() }
  }

  /// The only consumer of an exclusive subscription, which keeps another client's out.
  struct Consumer: Sendable {
    private let consumer: SubscriptionConsumer
    private let probe: @Sendable () async -> Bool

    /// On the topic's loop. Nil if there is no such one.
    init?(_ type: SubscriptionType?, _ consumers: [SubscriptionConsumer], against sink: any ConsumerSink) {
      guard type == .exclusive, let first = consumers.first, !first.sink.sharesConnection(with: sink) else {
        return nil
      }
      consumer = first
      probe = first.sink.probe
    }

    /// Removes the consumer if its connection is dead.
    /// - Returns: whether it was.
    func removeIfDead() async throws -> Bool {
      guard await !probe() else { return false }
      try await consumer.eventLoop.submit { consumer.close() }.get()
      return true
    }
  }
}

extension [ProducerAdmission.ID: TopicProducer] {
  /// Producers of other connections that keep a new one out.
  func rivals(of spec: ProducerSpec, on connection: UInt64, _ admission: ProducerAdmission) -> [TopicProducer] {
    // One that was fenced stays out, whoever lives.
    if let held = spec.topicEpoch, let current = admission.topicEpoch, TopicEpoch.isOlder(held, than: current) {
      return []
    }
    let wantsAll = spec.accessMode != .shared || admission.hasExclusive
    return values.filter {
      $0.port.connection != connection
        && (Name($0.name) == Name(spec.name) || wantsAll && $0.kind == .client && !$0.isWaiting)
    }
  }
}
