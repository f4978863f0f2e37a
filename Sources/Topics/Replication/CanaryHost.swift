import Catalog

/// Keeps the internal topics of link canaries.
package protocol CanaryHost: Sendable {
  /// Creates or loads the topic, after deleting the other generations of its link.
  func open(_ name: CanaryName) async throws -> Topic
  /// Publishes one message, and returns when it is durable in this region.
  func publish(to topic: Topic) async throws
  /// Deletes the topic. If that fails, the next generation deletes it.
  func discard(_ topic: Topic) async
}

/// A replicator factory that sends canaries.
package protocol CanarySource {
  func sendCanaries(from host: any CanaryHost)
}
