import Bytes
import Catalog
import Subscriptions
import TopicLog
import Topics

/// Admin calls on a subscription of one topic or partition.
extension Broker {
  /// Replaces all properties of a subscription.
  package func setProperties(_ properties: NameMap<String>, of subscription: String, on name: TopicName) async throws {
    try TextLimits.check(properties, "subscription properties")
    if try await passOn(.setProperties(name: subscription, properties: properties), for: name) { return }
    switch try await topic(name, createIfMissing: false) {
    case .nonPersistent(let topic): try await topic.setProperties(properties, of: subscription)
    case .persistent(let topic):
      try await withSubscription(subscription, topic) { try await $0.setProperties(properties) }
    }
  }

  /// Counts the messages of a backlog, from `start` on. This broker must own the topic.
  package func analyzeBacklog(of subscription: String, on name: TopicName, from start: Position) async throws
    -> BacklogAnalysis
  {
    let topic: Topic = try await existingTopic(name)
    let start: Position = try await requireResolved(start, in: topic).position
    return try await withSubscription(subscription, topic) { try await BacklogAnalysis(of: $0, from: start) }
  }

  /// Resets a subscription to the batch at `position`, without its first `skipped` messages. This broker must own the topic.
  package func resetCursor(_ subscription: String, on name: TopicName, to position: Position, skipping skipped: Int)
    async throws
  {
    guard !Topic.isReplicatorCursor(subscription) else { throw BrokerError.replicatorCursor(subscription) }
    let topic: Topic = try await existingTopic(name)
    let found: ResolvedID = try await requireResolved(position, in: topic)
    guard found.isExact, let entry = try await topic.read(from: found.position, maxEntries: 1).first,
      entry.position == found.position
    else { return try await resetCursor(subscription, on: name, to: position) }
    let count: Int = EntryFacts(entry.payload, needsKey: false).messages
    guard (0..<count).contains(skipped) else {
      return try await resetCursor(subscription, on: name, to: position, isExcluded: skipped > 0)
    }
    var remaining: [Int64] = Array(repeating: 0, count: (count + 63) / 64)
    for index in skipped..<count { remaining[index / 64] |= 1 << Int64(index % 64) }
    try await withSubscription(subscription, topic) { try await $0.seek(to: found.position, ackSet: remaining) }
  }

  private func withSubscription<Value>(_ name: String, _ topic: Topic, _ body: (Subscription) async throws -> Value)
    async throws -> Value
  {
    do {
      return try await body(topic.existingSubscription(name))
    } catch let error as SubscriptionError {
      throw BrokerError(error)
    }
  }
}
