import Catalog
import PulsarWire

extension Broker {
  /// The epoch that a new consumer's messages carry; nil if they carry none. A client raises its epoch when it asks for
  /// redelivery, and discards messages with a lower one.
  ///
  /// Java's multi-topic consumer starts a topic that it discovers later at epoch 0, but compares that topic's messages with its own
  /// epoch. After one redelivery it would discard them all. So there is no epoch for a consumer that may have been added later:
  /// that of a pattern subscription, which never creates topics, and that of a partition that was added to its topic.
  func initialEpoch(for command: ProtoCommandSubscribe, on topic: TopicName) async throws -> UInt64? {
    guard command.hasConsumerEpoch, Int64(bitPattern: command.consumerEpoch) >= 0, topic.isPersistent,
      command.subType == .exclusive || command.subType == .failover, command.forceTopicCreation
    else { return nil }
    if let index: Int = topic.partition,
      let initial: Int = try await partitionedMetadata(around: topic)?.initialPartitions,
      index >= initial
    {
      return nil
    }
    return command.consumerEpoch
  }
}
