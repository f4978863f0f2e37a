import EventLoops
import TopicLog

/// On the topic's loop.
extension Topic {
  /// What the topic's replication backlogs give way to. Nil under a replication quorum, where publishes wait for them.
  package var backlogPacer: BackgroundPacer? { quorum == nil ? log.backgroundPacer : nil }

  /// The bytes of all producers and regions that were stored since the topic was loaded.
  package var storedBytes: Int64 { writer.published.bytes }
}
