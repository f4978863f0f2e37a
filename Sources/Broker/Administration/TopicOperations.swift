import Catalog
import EventLoops
import Statistics
import TopicLog

/// Admin calls that unload, terminate, trim, compact or offload topics. Thread-safe.
public final class TopicOperations: Sendable {
  private let directory: TopicDirectory
  private let resolver: PolicyResolver
  private let peers: PeerClient
  private let catalog: TopicCatalog
  private let indexer: IdleIndexer
  private let topics: TopicProvider

  init(
    directory: TopicDirectory, resolver: PolicyResolver, peers: PeerClient, catalog: TopicCatalog, indexer: IdleIndexer,
    topics: TopicProvider
  ) {
    (self.directory, self.resolver, self.peers) = (directory, resolver, peers)
    (self.catalog, self.indexer, self.topics) = (catalog, indexer, topics)
  }

  /// Closes a topic, which is loaded again when it is asked for. Nothing happens to one that is not loaded.
  public func unloadTopic(_ name: TopicName) async throws {
    if try await peers.passOn(.unload, for: name) { return }
    if let whole = try await resolver.partitionedMetadata(of: name) {
      for index in 0..<whole.partitions {
        await directory.remove(name.partition(index)) { await self.indexer.close($0) }
      }
      return
    }
    guard try await catalog.exists(name) else { throw BrokerError.topicNotFound(name) }
    await directory.remove(name) { await self.indexer.close($0) }
  }

  /// Closes every topic of a namespace; each is loaded again when it is asked for.
  public func unloadNamespace(_ namespace: NamespaceName) async {
    await withTaskGroup(of: Void.self) { group in
      for topic in directory.all(in: namespace) {
        group.addTask { await self.directory.remove(topic.name) { await self.indexer.close($0) } }
      }
    }
  }

  /// Ends a topic for good. Returns its last position.
  public func terminateTopic(_ name: TopicName) async throws -> Position {
    if try await resolver.partitionedMetadata(of: name) != nil {
      throw BrokerError(.notAllowed, "A partitioned topic must be terminated one partition at a time")
    }
    if let last: Position = try await peers.askOwner(of: name, .terminate) { return last }
    return try await topics.existingTopic(name).terminate()
  }

  /// Deletes acknowledged data now that retention gives up.
  public func trimTopic(_ name: TopicName) async throws {
    if try await peers.passOn(.trim, for: name) { return }
    try await topics.existingTopic(name).maintenance.trim()
  }

  /// Deletes the closed ledgers that hold only acknowledged data, whatever the retention is.
  public func truncateTopic(_ name: TopicName) async throws {
    do {
      if try await peers.passOn(.truncate, for: name) { return }
    } catch let error as BrokerError where error.isUnknownOrder {
      // An owner of an earlier release truncates by trimming, which spares what retention keeps.
      if try await peers.passOn(.trim, for: name) { return }
    }
    try await topics.existingTopic(name).maintenance.truncate()
  }

  /// Has the backlogs of all loaded topics compared with their quotas now, not when it would be their turn.
  public func checkBacklogQuotas() {
    for case .persistent(let topic) in directory.all {
      topic.eventLoop.execute {
        topic.maintenance.makeDue(.backlogAge)
        topic.backlog.checkQuotas(nowMs: WallClock.nowMs())
      }
    }
  }

  /// Starts compacting a topic or one partition. Throws `conflict` while an earlier request is in progress.
  public func compactTopic(_ name: TopicName) async throws {
    if try await peers.passOn(.compact, for: name) { return }
    try await topics.existingTopic(name).compactor.compact()
  }

  /// The state of the last compaction of a topic or one partition.
  public func compactionStatus(of name: TopicName) async throws -> CompactionStatus {
    if let status: CompactionStatus = try await peers.askOwner(of: name, .compactionStatus) { return status }
    return try await topics.existingTopic(name).compactor.status()
  }

  /// Starts to offload the closed ledgers that end before `position`.
  package func startOffload(of name: TopicName, before position: Position) async throws {
    try await topics.existingTopic(name).onLoop { topic in
      guard topic.log.offloadStatus != .running else {
        throw BrokerError(.conflict, "Offload of \(name) is already in progress")
      }
      _ = try topic.log.startOffload(before: position)
    }
  }

  /// The state of the latest offload, and the first position that has no copy in tiered storage.
  package func offloadProgress(of name: TopicName) async throws -> (status: OffloadStatus, firstUnoffloaded: Position) {
    try await topics.existingTopic(name).onLoop { topic in
      let kept: TopicLogStats.Ledger? = topic.log.internalStats.ledgers.first { !$0.isOffloaded }
      let first: Position? = kept.map { Position(ledgerID: $0.ledgerID, entryID: 0) }
      return (topic.log.offloadStatus, first ?? topic.log.position(after: topic.log.lastConfirmed))
    }
  }
}
