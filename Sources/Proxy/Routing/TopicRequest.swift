import Catalog
import PulsarWire

/// A client's request for the owner of a topic.
struct TopicRequest: Sendable {
  let id: UInt64
  /// Nil for an invalid name, which any broker refuses.
  let topic: TopicName?
  /// What it opens.
  let handle: FrameHead.Handle?

  init(_ command: ProtoBaseCommand) {
    let name: String
    switch command.type {
    case .producer:
      (id, name, handle) = (command.producer.requestID, command.producer.topic, .producer(command.producer.producerID))
    case .subscribe:
      (id, name) = (command.subscribe.requestID, command.subscribe.topic)
      handle = .consumer(command.subscribe.consumerID)
    default: (id, name, handle) = (command.getOrCreateSchema.requestID, command.getOrCreateSchema.topic, nil)
    }
    topic = try? TopicName(name)
  }
}
