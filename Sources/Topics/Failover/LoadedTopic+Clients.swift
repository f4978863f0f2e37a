import Catalog
import Subscriptions

extension LoadedTopic {
  /// Without replicators. On the topic's loop.
  package func clientCount(connectedByMs limit: Int64) -> ClientCount {
    func counts(_ producer: TopicProducer) -> Bool { producer.kind == .client && producer.connectedSinceMs <= limit }
    func count(_ consumers: [SubscriptionConsumer]) -> Int { consumers.count { $0.connectedSinceMs <= limit } }
    return switch self {
    case .persistent(let topic):
      ClientCount(
        producers: topic.producers.values.count(where: counts),
        consumers: topic.subscriptions.values.reduce(0) { $0 + count($1.consumers) })
    case .nonPersistent(let topic):
      ClientCount(
        producers: topic.producers.values.count(where: counts),
        consumers: topic.subscriptions.values.reduce(0) { $0 + count($1.consumers) })
    }
  }
}
