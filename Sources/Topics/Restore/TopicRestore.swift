import Bytes
import Catalog
import Compaction
import EventLoops
import Failover
import PulsarWire
import TopicLog

/// The part of a topic that a restore from a backup writes through. Synchronous members are used on the topic's loop.
package struct TopicRestore: Sendable {
  package struct Entry: Sendable {
    /// Where the producer's bytes are in the run's buffer.
    package let body: Range<Int>
    package let storedAtMs: Int64
    package let messages: Int
    /// The CRC32C of the body, if it is known.
    package var checksum: UInt32?
    package var mayBeCompacted: Bool = false

    package init(body: Range<Int>, storedAtMs: Int64, messages: Int) {
      (self.body, self.storedAtMs, self.messages) = (body, storedAtMs, messages)
    }
  }

  private let topic: Topic

  package init(_ topic: Topic) { self.topic = topic }

  private var order: RestoreOrder? {
    topic.sharedPolicies.value.common.restore.flatMap { $0.holds(topic.name) ? $0 : nil }
  }

  /// Nil unless the topic is closed to clients. Failovers and quorums then leave it out.
  package var tag: String? { order?.tag }

  /// The last entry that came from a backup, and when.
  package var imported: (through: Position, atMs: Int64)? {
    let saved: [String: Int64] = topic.progressCursor.properties
    return saved[.importedLedger, .importedEntry].map { ($0, saved[.importedAtMs] ?? 0) }
  }

  func requireFinished(forReplication: Bool = false) throws(BrokerError) {
    if let order, !(forReplication && order.admitsReplication) { throw RestoreOrder.refusal(of: topic.name) }
  }

  /// Throws unless the topic is closed for this restore. A delayed request must not change a topic that has opened.
  package func requireClosed(for expected: RestoreOrder) throws(BrokerError) {
    try topic.requireOpen()
    guard order == expected, !expected.admitsReplication else {
      throw .notReady("Topic \(topic.name) is not closed for this restore: try again")
    }
    topic.usage.noteUse()
  }

  /// Appends local entries, if exactly `count` are stored or in flight. The result is whether all were stored.
  package func append(_ entries: ArraySlice<Entry>, in bytes: ByteBuffer, after count: Int64) throws(BrokerError)
    -> EventLoopFuture<Bool>
  {
    try topic.requireOpen()
    guard topic.log.totalEntries + Int64(topic.lifecycle.pendingAppends) == count else {
      throw .notReady("Another write to topic \(topic.name) is in flight or has failed: try again")
    }
    var run: EntryRun = EntryRun(bodies: bytes, entries: entries.count, headBytes: entries.count * 36)
    var header: BrokerEntryMetadataView = BrokerEntryMetadataView()
    header.isRestored = true
    let counters: [TopicCounters] = entries.map { entry in
      header.brokerTimestampMs = entry.storedAtMs
      let after: TopicCounters = topic.writer.stamp(recordOf: entry.body.count, messages: entry.messages, &header)
      run.append(body: entry.body, checksum: entry.checksum) { header.encode(into: &$0) }
      return after
    }
    let promise: EventLoopPromise<Bool> = topic.eventLoop.makePromise()
    topic.log.append(run, hasCompactedBatches: entries.contains { $0.mayBeCompacted }) { indices, result in
      let messages: Int = indices.reduce(0) { $0 + entries[entries.startIndex + $1].messages }
      let first: Position? = topic.writer.finish(
        records: indices.count, messages: messages, counters[indices.upperBound - 1], result)
      if indices.upperBound == counters.count { promise.succeed(first != nil) }
    }
    return promise.futureResult
  }

  package func requireSubscriptionName(_ name: String) throws(BrokerError) {
    try topic.subscriptions.requireSubscriptionName(name)
  }

  package var compaction: TopicCompaction { topic.compactor.use() }

  /// Afterwards no load replays the restored entries, from which an earlier release would learn sequence IDs.
  package func saveProgress() async throws {
    await topic.perform { topic in
      topic.snapshots.markChanged()
      topic.progressCursor.properties[.importedLedger, .importedEntry] = topic.writer.position
      topic.progressCursor.properties[.importedAtMs] = WallClock.nowMs()
      // No producer waits for them, or would send them again if an election hid them as late.
      topic.quorum?.forgetUnsettled(through: topic.writer.position)
    }
    try await topic.snapshots.save()
    try await topic.progressCursor.flush()
  }

  /// Throws unless the region has all messages and replicated subscriptions. From any thread.
  package func requireDelivered(to region: String) async throws {
    try await topic.onLoop { topic in
      topic.usage.noteUse()
      guard let replicator = topic.runningReplicators[region], let drainable = replicator as? any DrainableReplicator
      else {
        throw BrokerError.notReady("replication to \(region) has not started")
      }
      drainable.retryNow()
      guard replicator.progress?.gaps.isEmpty != false else {
        throw BrokerError.notReady("\(region) has a replication gap; raise the backlog limit, and abandon the restore")
      }
      guard case let messages = drainable.unconfirmedBacklog?.messages, messages != 0 else { return }
      throw BrokerError.notReady(
        "\(messages.map { "\($0)" } ?? "some") messages have not reached \(region)"
          + (drainable.stallReason.map { " (\($0))" } ?? ""))
    }
    try await topic.subscriptionSync.flush(to: region)
  }
}
