import Catalog
import Topics

/// Publishes messages that do not arrive on a client connection. Thread-safe.
package final class PublishService: Sendable {
  private let context: BrokerContext
  private let limits: BrokerLimits
  private let sessions: ClientSessions
  private let resolver: PolicyResolver
  private let peers: PeerClient
  private let topics: TopicProvider
  private let router: ClientRouter

  init(
    context: BrokerContext, limits: BrokerLimits, sessions: ClientSessions, resolver: PolicyResolver, peers: PeerClient,
    topics: TopicProvider, router: ClientRouter
  ) {
    (self.context, self.limits) = (context, limits)
    (self.sessions, self.resolver) = (sessions, resolver)
    (self.peers, self.topics, self.router) = (peers, topics, router)
  }

  /// Publishes to a topic of this broker, even if the broker's publish limits are exhausted.
  func publish(_ batch: PublishBatch, on topic: LoadedTopic) async throws -> PublishBatch.Receipt {
    try await BatchPublisher(batch, to: topic, context: context, resolver: resolver, limits: limits, sessions: sessions)
      .publish()
  }

  /// Publishes to a topic or one partition, whichever broker owns it.
  package func publish(_ batch: PublishBatch, to name: TopicName) async throws -> PublishBatch.Receipt {
    guard !batch.messages.isEmpty else { throw BrokerError(.badRequest, "The request has no messages") }
    try await router.admit(.producer, to: name.namespace)
    if let receipt: PublishBatch.Receipt = try await peers.askOwner(of: name, .publish(batch: batch)) { return receipt }
    // There is no connection to pause.
    guard !limits.publishBuffer.isFull, limits.publishLimit?.wait ?? .zero == .zero else {
      throw BrokerError(.tooManyRequests, "The broker's publish rate or publish buffer is exhausted: try again later")
    }
    return try await publish(batch, on: topics.sessionTopic(name, createIfMissing: true))
  }
}
