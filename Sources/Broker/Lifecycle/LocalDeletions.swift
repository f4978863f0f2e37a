import Catalog
import EventLoops
import Failover
import MetadataStore
import PulsarWire
import Statistics
import TopicLog

/// Remembers the topics that were deleted only in the active region, so that health reports the messages which it now lacks.
/// No replicator would notice: messages never return to their origin by themselves. Thread-safe.
package final class LocalDeletions: Sendable {
  private struct Record: Codable {
    let topic: TopicName
    let gap: ReplicationGap
  }

  static let root: String = "/local-deletions/"
  /// The names of the topics that any region of a series has deleted, while others may still have them.
  static let seriesRoot: String = "/series-deletions/"

  private let context: BrokerContext
  private let turns: TurnReceiver
  private let open: NIOLockedValueBox<[Record]> = NIOLockedValueBox([])

  init(context: BrokerContext, turns: TurnReceiver) { (self.context, self.turns) = (context, turns) }

  /// Only the region's leader has any.
  package var gaps: [InboundGaps] {
    open.withLockedValue { $0 }.map { InboundGaps($0.gap, of: $0.topic, from: context.policies.localCluster) }
  }

  /// Call it before an operator's deletion.
  func record(_ names: [TopicName]) async throws {
    let local: String = context.policies.localCluster
    let served: [TopicName] = names.filter {
      $0.isPersistent && context.policies.cachedPolicies(for: $0.namespace)?.home?.region == local
    }
    for case (let name, let last?) in zip(
      served, await served.concurrentMap(atOnce: 64) { await self.lastHeld(of: $0) })
    {
      let gap: ReplicationGap = ReplicationGap(
        from: .earliest, through: last, recordedAtMs: WallClock.nowMs(), reason: .deleted)
      try await context.metadata.put(
        Self.key(name), PolicyJSON.encode(Record(topic: name, gap: gap)), expected: .any, lease: nil)
    }
  }

  /// Call it before an operator's deletion. No message ID is at risk until the topic is created again.
  func noteInSeries(_ names: [TopicName]) async throws {
    let shared: [TopicName] = names.filter {
      $0.isPersistent && context.policies.unmarkedSeries(of: $0.namespace) != nil
    }
    _ = try await shared.concurrentMap(atOnce: 64) { [context] name in
      let gap = ReplicationGap(from: .earliest, through: .earliest, recordedAtMs: WallClock.nowMs(), reason: .deleted)
      _ = try await context.metadata.put(
        Self.seriesRoot + name.storagePath, PolicyJSON.encode(Record(topic: name, gap: gap)), expected: .any, lease: nil
      )
    }
  }

  /// Marks the region if it is about to begin a second history of the topic.
  func willCreate(_ name: TopicName) async throws {
    guard context.policies.unmarkedSeries(of: name.namespace) != nil,
      let stored = try await context.metadata.get(Self.seriesRoot + name.storagePath),
      try await StoredLog.read(name: name.storagePath, metadata: context.metadata) == nil
    else { return }
    if try await isRetainedElsewhere(PolicyJSON.decode(Record.self, from: stored.value, what: "deleted topic")) {
      try await context.policies.markSeries(.deletion, by: name)
    } else {
      try await Self.forget(name, in: context.metadata)
    }
    do { try await context.metadata.delete(Self.seriesRoot + name.storagePath, expected: .any) } catch MetadataError
      .notFound
    {}
  }

  /// Whether a copy from before the deletion has messages. Also true if a region does not answer.
  private func isRetainedElsewhere(_ record: Record) async -> Bool {
    let (name, deletedAtMs): (TopicName, Int64) = (record.topic, record.gap.recordedAtMs)
    return await context.policies.replicationPlan(of: name)?.remoteClusters.sorted().concurrentMap { [turns] region in
      guard let answer = try? await turns.entries(of: name, in: region, for: .init(region: region, incarnation: 0))
      else { return true }
      guard answer.ageMs ?? .max >= WallClock.nowMs() - deletedAtMs else { return false }
      return answer.retainsFor.map { !$0.isEmpty } ?? answer.holdings.contains { $0.last > .earliest }
    }.contains(true) == true
  }

  /// A refill restores the topic, or no other region has it any longer.
  static func forget(_ name: TopicName, in metadata: any MetadataStore) async throws {
    do { try await metadata.delete(key(name), expected: .any) } catch MetadataError.notFound {}
  }

  func run() async {
    for round in 0... {
      guard !Task.isCancelled else { return }
      await pauseUnlessCancelled(for: .seconds(10))
      await context.logger.attempt("review deleted topics", level: .debug) { try await review(all: round % 60 == 0) }
    }
  }

  /// A question loads the topic in the other regions, so old records are rarely reviewed.
  private func review(all: Bool) async throws {
    guard context.ownership?.isLeader != false, !Task.isCancelled else { return open.withLockedValue { $0 = [] } }
    let records: [Record] = try await context.metadata.list(prefix: Self.root).map {
      try PolicyJSON.decode(Record.self, from: $0.value, what: "deleted topic")
    }
    let cutoffMs: Int64 = all ? .min : WallClock.nowMs() - 600_000
    var kept: [Record] = records.filter { $0.gap.recordedAtMs < cutoffMs }
    let due: [Record] = records.filter { $0.gap.recordedAtMs >= cutoffMs }
    for (record, last) in zip(due, await due.concurrentMap(atOnce: 16) { await self.lastHeld(of: $0.topic) }) {
      if last == nil { try await Self.forget(record.topic, in: context.metadata) } else { kept.append(record) }
    }
    open.withLockedValue { $0 = kept }
    _ = try await context.metadata.list(prefix: Self.seriesRoot).concurrentMap(atOnce: 16) { [self] stored in
      let record: Record = try PolicyJSON.decode(Record.self, from: stored.value, what: "deleted topic")
      guard record.gap.recordedAtMs >= cutoffMs else { return }
      // A topic that is still there a minute later was not deleted after all.
      if try await StoredLog.read(name: record.topic.storagePath, metadata: context.metadata) != nil {
        guard WallClock.nowMs() - record.gap.recordedAtMs > 60_000, !context.policies.isBeingDeleted(record.topic)
        else { return }
      } else if await isRetainedElsewhere(record) {
        return
      }
      try await context.metadata.delete(stored.key, expected: .exactly(stored.version))
    }
  }

  /// The last entry of this region that another one has stored. Nil if all have answered that they have none.
  private func lastHeld(of name: TopicName) async -> Position? {
    let local: OwedEntries.Origin = .init(
      region: context.policies.localCluster, incarnation: context.configuration.incarnation)
    let regions: [String] =
      context.policies.replicationPlan(of: name).map { $0.remoteClusters.subtracting($0.indirectClusters).sorted() }
      ?? []
    return await regions.concurrentMap { [turns] region -> Position? in
      guard let answer = try? await turns.entries(of: name, in: region, for: local) else { return .earliest }
      return answer.holdings.filter { $0.origin == local }.map(\.last).max()
    }.compactMap { $0 }.max()
  }

  static func key(_ name: TopicName) -> String { root + name.storagePath }
}
