/// An unfinished restore from a backup. Its topics stay closed for as long as their namespace has it.
package struct RestoreOrder: Codable, Hashable, Sendable {
  package enum Stage: String, Codable, Sendable {
    /// Nobody can create the topics, but one may have been created a moment ago. Such a topic is left alone.
    case reserving
    case importing
    case abandoning
  }

  /// An order is part of the namespace's record, and is searched for each of its topics.
  package static let maximumListedTopics: Int = 1000

  /// Equal for two commands exactly if they restore the same entries.
  package var id: String
  /// The backup's URL.
  package var source: String
  /// The time that is restored.
  package var atMs: Int64
  /// Topics and partitioned topics; nil if the restore has created the namespace.
  package var topics: [TopicName]?
  package var stage: Stage = .reserving
  /// Set by the region. It distinguishes this restore from an abandoned one with the same ID.
  package var startedAtMs: Int64 = 0
  /// The region that writes the topics, if the others keep them closed too.
  package var importer: String?
  /// True once that region has written them, and always in the others.
  package var isReplicating: Bool?

  package init(id: String, source: String, atMs: Int64, topics: [TopicName]?) {
    (self.id, self.source, self.atMs, self.topics) = (id, source, atMs, topics)
  }

  package func covers(_ topic: TopicName) -> Bool {
    topic.isPersistent && !topic.isSystemTopic && topics?.contains(topic.partitionedTopic) != false
  }

  /// Whether everything that is stored under the name was written by this restore.
  package func holds(_ topic: TopicName) -> Bool { stage != .reserving && covers(topic) }

  /// Identifies the order in all regions.
  package var tag: String { "\(startedAtMs)" }
  package var admitsReplication: Bool { isReplicating == true && stage == .importing }

  /// Whether only the restore may change the topic.
  package func imports(_ topic: TopicName) -> Bool { holds(topic) && !admitsReplication }

  package static func advice(in namespace: NamespaceName) -> String {
    "repeat its command to finish it, or run `meridian backup abandon-restore \(namespace)`"
  }

  /// Clients retry after this error.
  package static func refusal(of topic: TopicName) -> BrokerError {
    .notReady("Topic \(topic) is closed until its restore from a backup has finished")
  }
}
