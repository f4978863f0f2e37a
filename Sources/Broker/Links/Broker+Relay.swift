import Catalog
import EventLoops
import LinkWire
import Topics

extension Broker {
  /// Passes a neighbor's table and offers to the topic's relay.
  func receive(_ message: LinkRelay, from sender: LinkSender) async throws -> LinkRelayReply {
    let name: TopicName = try await admittedTopic(message.topic, from: sender)
    var reply: LinkRelayReply = LinkRelayReply()
    reply.outcome = .disabled
    guard let namespace = policies.cachedPolicies(for: name.namespace),
      namespace.relay != nil || namespace.refill?.covers(name) == true
    else { return reply }
    guard let topic = try await relayTopic(name, for: message, from: sender.region) else {
      reply.outcome = message.loads ? .absent : .notLoaded
      return reply
    }
    let answer: EventLoopFuture<[UInt8]>? = try await topic.eventLoop.submit {
      guard topic.state != .closed else { throw BrokerError.notReady("Topic \(name) is being unloaded") }
      return try topic.relay?.receive(Array(message.body), from: sender.region)
    }.get()
    if let answer {
      reply.body = .init(try await answer.get())
      reply.outcome = .answered
    }
    return reply
  }

  private func relayTopic(_ name: TopicName, for message: LinkRelay, from region: String) async throws -> Topic? {
    if let topic = loadedTopic(name) {
      if topic.awaitsDeletion(in: region) { try await requireNoPendingDeletion(of: name, in: region) }
      return topic
    }
    guard owns(name) else { throw BrokerError.notReady("Topic \(name) is not served by this broker: look it up again") }
    guard message.loads else { return nil }
    try await requireNoPendingDeletion(of: name, in: region)
    guard message.creates else { return try await storedTopic(name) }
    try await preparePartitions(of: name, atLeast: String(message.partitions))
    guard case .persistent(let topic) = try await sessionTopic(name, createIfMissing: true, isReplicator: true) else {
      return nil
    }
    return topic
  }
}
