/// An unfinished restore from a backup. Its topics stay closed for as long as their namespace has it.
package struct RestoreOrder: Codable, Hashable, Sendable {
  package enum Stage: String, Codable, Sendable {
    /// Nobody can create the topics, but one may have been created a moment ago. Such a topic is left alone.
    case reserving
    case importing
    case abandoning
  }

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

  package init(id: String, source: String, atMs: Int64, topics: [TopicName]?) {
    (self.id, self.source, self.atMs, self.topics) = (id, source, atMs, topics)
  }

  package func covers(_ topic: TopicName) -> Bool {
    topic.isPersistent && !topic.isSystemTopic && topics?.contains(topic.partitionedTopic) != false
  }

  /// Whether everything that is stored under the name was written by this restore.
  package func holds(_ topic: TopicName) -> Bool { stage != .reserving && covers(topic) }

  package static func advice(in namespace: NamespaceName) -> String {
    "repeat its command to finish it, or run `meridian backup abandon-restore \(namespace)`"
  }

  /// Clients retry after this error.
  package static func refusal(of topic: TopicName) -> BrokerError {
    .notReady("Topic \(topic) is closed until its restore from a backup has finished")
  }
}
