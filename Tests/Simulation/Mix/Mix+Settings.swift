import Broker
import Catalog
import Topics

/// The topics, settings and policies that the features stand for.
extension Mix {
  static let namespace: NamespaceName = Witness.topic.namespace
  /// Only the first has schemas, and only the second can be partitioned. The third is created at its first use.
  static let topics: [TopicName] = ["", "-1", "-2"].map { try! TopicName("\(Witness.topic)\($0)") }
  /// In a second namespace, where all regions are active.
  static let foreignTopic: TopicName = MeshShape.Kind.plain.name
  /// More than the 200 partitions that survivors compare.
  static let fillers: [TopicName] = (0..<205).map { try! TopicName("\(Witness.topic)-filler-\($0)") }
  static let sharedAddress: SharedAddress = try! SharedAddress("shop.sim.test:6651")
  static let subscription: String = "work"
  static let retentionMinutes: Int = 1

  var namespaces: [NamespaceName] { [Self.namespace] + (has(.secondNamespace) ? [Self.foreignTopic.namespace] : []) }

  func partitions(of topic: TopicName) -> [TopicName] {
    topic == Self.topics[1] && has(.partitions) ? [topic.partition(0), topic.partition(1)] : [topic]
  }

  /// The features that the hosts also provide for stories.
  var settings: Story {
    var election = ElectionPlot([])
    election.hasWitness = !has(.thirdRegion)
    election.durability = has(.continueAlone) ? .continuingAlone : has(.quorum) ? .synchronous : .asynchronous
    let shared: [Story.Feature] = features.compactMap { Story.Feature(rawValue: $0.rawValue) }
    return Story(Set(shared + [.namespaceSubscriptions]), has(.elections) ? election : nil)
  }

  var retention: RetentionPolicies {
    has(.noRetention)
      ? .init(retentionTimeInMinutes: 0, retentionSizeInMB: 0)
      : .init(retentionTimeInMinutes: has(.finiteRetention) ? Self.retentionMinutes : -1, retentionSizeInMB: -1)
  }

  func policies(for regions: [String]) -> NamespacePolicies {
    var policies: NamespacePolicies = settings.policies(for: regions)
    policies.retentionPolicies = retention
    guard has(.backlogQuota) else { return policies }
    policies.backlogQuotaMap = [BacklogQuota.destinationStorage: .init(limitSize: 4096, policy: .producerRequestHold)]
    return policies
  }

  func configure(_ broker: inout BrokerConfiguration) {
    broker.transactionCoordinatorEnabled = has(.transactions) && !broker.isWitness
    // Every topic unloads before the end.
    broker.topicIdleUnloadTime = .seconds(has(.idleUnloading) ? 1 : 20)
    (broker.backlogQuotaCheckInterval, broker.maxHeldReceiptsPerTopic) = (.seconds(2), 1000)
  }
}
