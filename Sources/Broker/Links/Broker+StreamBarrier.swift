import Catalog
import LinkWire
import Topics

extension Broker {
  /// Replies when the sender has stored the entries that the topic has for it now.
  func receive(_ message: LinkStreamBarrier, from sender: LinkSender) async throws -> LinkDone {
    let name = try await admittedTopic(message.topic, from: sender)
    guard let topic = loadedTopic(name) else {
      throw BrokerError.notReady("Topic \(name) is not loaded on this broker: reopen the replication stream")
    }
    try await topic.awaitReplication(to: sender.region)
    return LinkDone()
  }
}
