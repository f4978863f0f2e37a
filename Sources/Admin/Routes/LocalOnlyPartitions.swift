import Bytes
import Catalog

extension TopicCreating {
  /// For a broker without replication, where every topic is local.
  public func createPartitionedTopic(_ name: TopicName, partitions: Int, properties: NameMap<String>, isLocalOnly: Bool)
    async throws
  {
    try await createPartitionedTopic(name, partitions: partitions, properties: properties)
  }

  /// For a broker without replication, where every change is local.
  public func updatePartitions(_ name: TopicName, to partitions: Int, isLocalOnly: Bool) async throws {
    try await updatePartitions(name, to: partitions)
  }
}

extension AdminServices {
  /// Warns that `createLocalTopicOnly` and `updateLocalTopicOnly` do not hold back Meridian regions.
  func warning(_ topic: TopicName, isLocalOnly: Bool) -> String? {
    guard isLocalOnly, policies.replicationPlan(of: topic)?.remoteClusters.isEmpty == false else { return nil }
    return "A local-only change is not sent to Pulsar clusters, but Meridian regions that replicate the topic follow it"
  }
}
