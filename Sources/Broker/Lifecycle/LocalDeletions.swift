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
