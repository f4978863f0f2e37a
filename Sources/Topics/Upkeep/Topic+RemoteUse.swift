import Catalog
import EventLoops
import MetadataStore
import TopicLog

/// The answer to another region that wants to delete its copy of a topic as inactive.
package struct TopicUse: Codable, Hashable, Sendable {
  /// Why this region needs the topic; nil if it does not.
  package var need: String?
  /// Whether this region keeps its copy until the other one releases it, because it has no replicator to ask with.
  package var wantsRelease: Bool

  package init(need: String? = nil, wantsRelease: Bool = false) {
    (self.need, self.wantsRelease) = (need, wantsRelease)
  }
}

/// What other regions ask about a topic before they delete it.
///
/// An answer depends only on this region's clients, subscriptions and data, never on another region's answer, and being asked
/// is not a use. Regions therefore cannot keep each other's unused copies alive.
extension Topic {
  /// The regions that must agree before the topic is deleted as inactive.
  package var regionsToAsk: [String] { policies.plan.remoteClusters.union(replicators.clusters).sorted() }

  /// The regions that have sent entries, or have a stream open.
  package var sendingRegions: [String] {
    let streaming = producers.values.compactMap(\.spec.sendingRegion)
    return Set(progress.judge.origins.persisted.keys.map(\.region)).union(streaming).subtracting([localCluster])
      .sorted()
  }

  /// When the topic was created in this region; nil if it does not exist. The topic need not be loaded.
  package static func creationTime(of name: TopicName, in metadata: any MetadataStore) async throws -> Int64? {
    try await StoredLog.creationTime(ofCursor: progressCursorName, name: name.storagePath, metadata: metadata)
  }

  /// Answers a region. With `isRelease`, records durably that the region has deleted its copy, unless this one is needed.
  package func use(askedBy region: String, isRelease: Bool) async throws -> TopicUse {
    let use = try await onLoop { topic in
      // A closed topic has dropped its subscriptions from memory.
      try topic.requireOpen()
      let isRelaying: Bool =
        topic.policies.plan.relay != nil
        && topic.log.cursors[Self.replicatorCursorName(region)]?.backlogEntries ?? 0 > 0
      let use = TopicUse(
        need: isRelaying ? "the topic has a replication backlog" : topic.need(nowMs: WallClock.nowMs()),
        wantsRelease: !topic.regionsToAsk.contains(region) && topic.sendingRegions.contains(region))
      if isRelease, use.need == nil, use.wantsRelease {
        topic.progressCursor.properties[.released, for: region] = 1
      }
      return use
    }
    if isRelease { try await progressCursor.flush() }
    if use.need == nil { try await allowDeletion(in: region) }
    return use
  }

  /// Whether this region would refuse to let another one delete its copy. On the topic's loop.
  package var needsCopies: Bool { need(nowMs: WallClock.nowMs()) != nil }

  /// Records durably that a region may delete its copy as inactive.
  package func allowDeletion(in region: String) async throws {
    let cursor: TopicCursor? = try await onLoop { topic in
      try topic.requireOpen()
      topic.replicators.running[region]?.allowDeletion()
      return topic.log.cursors[Self.replicatorCursorName(region)]
    }
    try await cursor?.flush()
  }

  /// Whether a region that only sends to this one has deleted its copy, and has opened no stream since.
  func isReleased(by region: String) -> Bool {
    progressCursor.properties[.released, for: region] != nil && !regionsToAsk.contains(region)
  }

  /// A region opens a stream, so it has the topic again. Durable before the stream's first entry.
  func revokeRelease(by region: String) async throws {
    let wasReleased = try await onLoop { topic in
      guard topic.progressCursor.properties[.released, for: region] != nil else { return false }
      topic.progressCursor.properties[.released, for: region] = nil
      return true
    }
    if wasReleased { try await progressCursor.flush() }
  }

  private func need(nowMs: Int64) -> String? {
    if hasProducers { return "the topic has producers" }
    if !isLeftBySubscriptions(nowMs: nowMs) { return "the topic has subscriptions" }
    // Caught-up subscriptions count until this region would delete them itself.
    if !subscriptions.isEmpty,
      !policies.givesUp(idleSinceMs: lastUseMs, nowMs: nowMs) || lifecycle.isTerminated || mayMissMessages
    {
      return "the topic has subscriptions"
    }
    if keepsCompactedMessages { return "the topic has compacted messages" }
    // An empty partition stays with the other partitions of its topic.
    if policies.retentionTimeMinutes != 0, log.firstPosition != nil || name.partition != nil {
      return "the topic has retained messages"
    }
    return nil
  }
}
