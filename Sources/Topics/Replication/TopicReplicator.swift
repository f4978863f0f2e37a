import Statistics
import Catalog
import EventLoops
import TopicLog

/// Makes the replicators that topics host; set on the broker before it starts.
public protocol TopicReplicatorFactory: AnyObject, Sendable {
  /// Properties of a replicator's new cursor, if the topic has no entry that an earlier replicator may have sent.
  var cursorProperties: [String: Int64] { get }
  /// A replicator of `topic` towards `remoteCluster`, reading behind `cursor`. Called on the topic's loop; the topic
  /// starts it next.
  func makeReplicator(topic: Topic, remoteCluster: String, cursor: TopicCursor) -> any TopicReplicator
  /// What sends messages of `topic`, which stores none, to `remoteCluster`; nil: nobody does. Called on `eventLoop`, where it
  /// lives.
  func makeForwarder(
    topic: TopicName, schemas: @escaping SchemaLookup, on eventLoop: any EventLoop, remoteCluster: String
  ) -> (any MessageForwarder)?
  /// So many stored topics that are replicated are not loaded at the moment: their backlog is not known.
  func topicsLoading(_ count: Int)

  /// These topics are closed and will not be loaded here again: another broker answers for their backlog.
  func topicsLeft(where hasLeft: (TopicName) -> Bool)
}

extension TopicReplicatorFactory {
  /// A factory may need none.
  public var cursorProperties: [String: Int64] { [:] }
  /// A factory may leave it at that.
  public func topicsLoading(_ count: Int) {}

  /// A factory may remember nothing of closed topics.
  public func topicsLeft(where hasLeft: (TopicName) -> Bool) {}
  /// A factory may serve topics that store messages only.
  public func makeForwarder(
    topic: TopicName, schemas: @escaping SchemaLookup, on eventLoop: any EventLoop, remoteCluster: String
  ) -> (any MessageForwarder)? { nil }
}

/// One topic partition's sender towards one remote region. Lives on the topic's loop; every call is made there.
///
/// The topic decides that a replicator exists, the replicator how it works. A replicator reads the topic's log behind
/// its own cursor, which nobody else moves, and never stores anything.
public protocol TopicReplicator: AnyObject {
  /// Begins to connect and to send.
  func start()
  /// Nobody has used the topic for long: if the region has everything, it is left alone until ``wake()``.
  func rest()
  /// The topic has clients, or new entries.
  func wake()
  /// Whether it rests, and would hear from the region if that used the topic.
  var isResting: Bool { get }
  /// The topic is about to be unloaded: rests if that makes it ``isSettled``.
  func settle()
  /// The region may delete its copy as inactive, so a missing copy is not a gap. The caller flushes the cursor.
  func allowDeletion()
  /// Whether the region has everything, and nothing needs the replicator until the topic is used again.
  var isSettled: Bool { get }
  /// Ends it for good. Calls `completion` on the loop when nothing is in flight any more; the cursor stays.
  func stop(completion: @escaping () -> Void)
  /// The log has new entries.
  func entriesAppended()
  /// Policies of the topic changed; see ``Topic/policies``.
  func policyChanged()
  /// Passes over the next `count` entries that the region is owed, and puts that on record there and here. `promise` gets
  /// how many there were, when that is durable. Entries after `last` are never skipped.
  func skip(_ count: Int, through last: Position?, promise: EventLoopPromise<Int>)
  /// How far the region has got; nil if that is not known.
  var progress: ReplicatorProgress? { get }
  /// What the admin API reports.
  func stats() -> ReplicatorStats
}

extension TopicReplicator {
  /// A replicator that reports no progress never counts towards a replication quorum.
  public var progress: ReplicatorProgress? { nil }

  /// A replicator may be one that skips nothing.
  public func skip(_ count: Int, through last: Position?, promise: EventLoopPromise<Int>) {
    promise.fail(BrokerError(.unsupported, "This replicator does not support skipping messages"))
  }
}

extension TopicReplicator {
  /// A replicator may be one that never rests: its topic stays.
  public func rest() {}
  /// Does nothing.
  public func wake() {}
  /// Does nothing.
  public func settle() {}
  /// Does nothing.
  public func allowDeletion() {}
  /// Always false, so the topic stays loaded.
  public var isSettled: Bool { false }
  /// Always false.
  public var isResting: Bool { false }
}
