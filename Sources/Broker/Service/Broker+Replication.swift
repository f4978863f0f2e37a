import Access
import Ownership
import Catalog
import EventLoops
import LinkWire
import PulsarWire
import Telemetry
import TopicLog
import Topics

/// What replication needs of a broker besides topics that are in use.
extension Broker {
  /// Prepares for the link messages about topics. Deletions must be known before the first stream is accepted.
  func prepareReplication() async throws {
    try await loader.deletions.load()
    canaryTopics.start(self)
    (replicatorFactory as? any CanarySource)?.sendCanaries(from: canaryTopics)
    linkInbox.register(LinkStreamBarrier.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkRouted.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkRelay.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkGaps.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkTopicUse.self) { try await self.receive($0, from: $1) }
    linkInbox.register(LinkTopicDeletion.self) { try await self.receive($0, from: $1) }
  }

  /// Throws unless the policies of a topic let another region's messages in.
  func requireAccepted(_ region: String, of name: TopicName, broughtBy principal: Principal) async throws {
    let plan = try await effectivePolicies(name, namespacePolicies(name.namespace)).plan
    do { try plan.requireAccepted(region, name) } catch {
      configuration.doorkeeper.audit?.record(principal, "\(Permission(.replicate, name))", .refused, "\(error)")
      throw error
    }
  }

  /// Gives a partition that another region sends the partitioned topic around it, with at least as many partitions as
  /// there: clients here would not find its messages otherwise. A Pulsar cluster does not say how many: there the topic grows
  /// with the partitions that come.
  func preparePartitions(of name: TopicName, atLeast text: String?, mayCreate: Bool = true) async throws {
    guard let partition = name.partition else { return }
    let partitions = max(text.flatMap { Int($0) } ?? 0, partition + 1)
    let whole = name.partitionedTopic
    if let present = try await partitionedMetadata(of: whole) {
      if present.partitions < partitions {
        try await updatePartitions(whole, to: partitions, isLocalOnly: present.remotePartitionLimit != nil)
      }
      return
    }
    guard mayCreate else { return }
    do {
      try await createPartitionedTopic(whole, partitions: partitions)
    } catch let error as BrokerError where error.kind == .conflict {
      // Another partition's stream was faster.
      guard try await partitionedMetadata(of: whole) != nil else { throw error }
    }
  }
}
