import Bytes
import Catalog
import Compaction
import PulsarWire
import Statistics
import Subscriptions
import TopicLog

/// What other modules ask of a topic's parts, where each member is documented.
extension Topic {
  // MARK: Clients

  package func disconnectHeldProducers() { producers.disconnectClients() }
  package func noteComplete(_ producer: TopicProducer) { inbound.noteComplete(producer) }
  package var durableSubscriptions: [Subscription] { subscriptions.durable }
  package func openSubscription(
    _ name: String, initial: InitialPosition, properties: NameMap<String>, isReplicated: Bool = false,
    replication: CursorReplication? = nil
  ) async throws -> Subscription {
    try await subscriptions.open(
      name, initial: initial, properties: properties, isReplicated: isReplicated, replication: replication)
  }
  package func existingSubscription(_ name: String) async throws -> Subscription {
    try await subscriptions.existing(name)
  }
  package func deleteSubscription(_ name: String, force: Bool) async throws {
    try await subscriptions.delete(name, force: force)
  }

  // MARK: Replicated subscriptions

  package func setReplicated(_ isOn: Bool, subscription name: String) async throws {
    try await subscriptionSync.setReplicated(isOn, subscription: name)
  }
  package func replicationStreamOpened(to region: String) { subscriptionSync.streamOpened(to: region) }
  package func receive(_ reports: [SubscriptionReport], from region: String) async throws -> [SubscriptionReply] {
    try await subscriptionSync.receive(reports, from: region)
  }
  package func exchange(loadID: Int64, with region: String) -> Int64 {
    subscriptionSync.exchange(loadID: loadID, with: region)
  }
  package func tickMarkers() { subscriptionSync.tickMarkers() }
  package func advanceMarkers(stored: Position, in region: String) {
    subscriptionSync.advanceMarkers(stored: stored, in: region)
  }

  // MARK: Compaction

  /// On the loop.
  package var history: TopicHistory { TopicHistory(log, compactorState.compaction) }
  /// Whether a new copy in another region must keep its log for compaction. On the loop.
  package var isCompacted: Bool { compactor.isRequiredOfCopies }
  package func compact() async throws { try await compactor.compact() }
  package func compactionStatus() async -> CompactionStatus { await compactor.status() }
  package func lastCompactedMessageID(through limit: Position? = nil) async throws -> MessageIDData {
    try await compactor.lastMessageID(through: limit)
  }
  /// The subscriptions that the admin API lists besides ``subscriptions``. On the loop.
  package var internalSubscriptionNames: [String] { compactor.hasCursor ? [CompactionCursor.name] : [] }

  // MARK: Maintenance

  package func wakeMaintenance() { maintenance.wake() }
  package func visit(idleSinceMs: Int64, including slow: Set<IdleTopic.SlowWork>) async -> Bool {
    await maintenance.visit(idleSinceMs: idleSinceMs, including: slow)
  }
  package func checkBacklogQuotas(nowMs: Int64) { backlog.checkQuotas(nowMs: nowMs) }
  package var unreadBacklogStart: (position: Position, lastReadMs: Int64)? { backlog.unreadStart }
  package func readBacklogAge(at position: Position) async throws { try await backlog.readAge(at: position) }

  // MARK: Unloading and deletion

  /// The outcome of ``prepareUnloading(nowMs:)``.
  package enum Readiness: Hashable, Sendable {
    case ready
    /// Another region still has a stream open.
    case waiting(sinceMs: Int64)
    case busy
  }

  package var dormancy: Dormancy { usage.dormancy }
  package var idleSinceMs: Int64? { usage.idleSinceMs }
  package var regionsToAsk: [String] { usage.regionsToAsk }
  package var sendingRegions: [String] { usage.sendingRegions }
  package var needsCopies: Bool { usage.needsCopies }
  package func prepareUnloading(nowMs: Int64) -> Readiness { usage.prepareUnloading(nowMs: nowMs) }
  package func isForsaken(nowMs: Int64) -> Bool { usage.isForsaken(nowMs: nowMs) }
  package func inactiveDeletionEnded() { usage.inactiveDeletionEnded() }
  package func requireForsaken() throws(BrokerError) { try usage.requireForsaken() }
  package func requireNoClients() throws(BrokerError) { try usage.requireNoClients() }
  package func requireDeletable() throws(BrokerError) { try usage.requireDeletable() }
  package func use(askedBy region: String, isRelease: Bool) async throws -> TopicUse {
    try await usage.use(askedBy: region, isRelease: isRelease)
  }
  package func allowDeletion(in region: String) async throws { try await usage.allowDeletion(in: region) }
}
