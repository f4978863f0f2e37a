import Catalog
import EventLoops
import PulsarWire
import TopicLog

/// The entries that another region has not received yet.
extension Topic {
  /// The position of the `number`th entry, from 1, after the cursor of `cluster`; nil if there are fewer.
  /// Throws `subscriptionNotFound`.
  package func replicationBacklogPosition(_ number: Int, to cluster: String) async throws -> Position? {
    try await onLoop { topic in
      let name = Self.replicatorCursorName(cluster)
      guard let cursor = topic.log.cursors[name] else { throw BrokerError.subscriptionNotFound(name, topic.name) }
      guard number > 0, number <= cursor.backlogEntries else { return nil }
      var position = cursor.markDelete
      for _ in 0..<number { position = topic.log.position(after: position) }
      return position <= topic.log.lastConfirmed ? position : nil
    }
  }

  /// Skips the replication backlog before `end`, or with nil all that is stored so far. Both regions record the gap.
  package func skipReplication(before end: Position?, to cluster: String) async throws {
    let last = try await onLoop { topic -> Position? in
      guard let end, end <= topic.log.lastConfirmed else { return topic.log.lastConfirmed }
      return topic.log.position(before: end)
    }
    try await skipReplication(last == nil ? 0 : .max, through: last, to: cluster)
  }

  package var replicationBacklogLimit: ReplicationBacklogLimit? {
    sharedPolicies.value.common.replicationBacklogLimit
  }

  /// Returns when `region` has stored the entries that this region has for it now. Throws ``BrokerError``.
  package func awaitReplication(to region: String) async throws {
    let head = await perform { $0.log.lastConfirmed }
    // About four seconds in all, which is less than the sender's timeout.
    for attempt in Int64(1)...40 {
      guard let stored = await perform({ $0.subscriptionSync.markerCarrier(region)?.markerPeer.stored }) else {
        throw BrokerError(.preconditionFailed, "Topic \(name) is not replicated to \(region)")
      }
      if stored >= head { return }
      try await pause(for: TimeAmount.milliseconds(5 * attempt))
    }
    throw BrokerError.notReady("Topic \(name) has a replication backlog for \(region)")
  }
}
