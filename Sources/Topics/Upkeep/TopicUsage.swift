import Catalog
import EventLoops
import Subscriptions
import Telemetry
import TopicLog

/// The part of a topic that knows when it was last used, and decides whether it may be unloaded or deleted.
/// Synchronous members are used on the topic's loop.
package struct TopicUsage: Sendable {
  /// The outcome of ``prepareUnloading(nowMs:)``.
  package enum Readiness: Hashable, Sendable {
    case ready
    /// Another region still has a stream open.
    case waiting(sinceMs: Int64)
    case busy
  }

  struct State {
    fileprivate var lastUseMs: Int64
    fileprivate var dormancy: Dormancy = Dormancy()

    init(loadedAtMs: Int64) { lastUseMs = loadedAtMs }
  }

  private let topic: Topic
  private var state: State {
    get { topic.usageState }
    @inline(__always) nonmutating _modify { yield &topic.usageState }
  }

  init(_ topic: Topic) { self.topic = topic }

  var lastUseMs: Int64 { state.lastUseMs }
  package var dormancy: Dormancy { state.dormancy }

  func start() {
    // Subscriptions alone must not wake the replicators: each region would load the topic again in the other.
    if !topic.subscriptions.isEmpty { state.dormancy.sinceMs = lastUseMs }
  }

  func noteUse() { state.lastUseMs = WallClock.nowMs() }

  /// The topic was loaded for maintenance, which is not a use.
  func noteVisit(idleSinceMs: Int64, nowMs: Int64) {
    if state.lastUseMs <= topic.createdAtMs { state.lastUseMs = min(state.lastUseMs, idleSinceMs) }
    state.dormancy.visitedMs = nowMs
    state.dormancy.isKept = topic.policies.givesUp(idleSinceMs: state.lastUseMs, nowMs: nowMs)
  }

  // MARK: Unloading

  // A replicated topic is unloaded in two steps. It first becomes dormant, and closes its own streams. It is ready once the
  // other regions have closed theirs, because a stream that the receiver closes is reopened at once.

  /// When the topic was last used; nil while it has clients. On the topic's loop.
  package var idleSinceMs: Int64? {
    guard topic.state == .open, !hasClients else { return nil }
    // The clock may have been set back.
    let (nowMs, publishMs): (Int64, Int64) = (WallClock.nowMs(), topic.writer.lastPublishMs)
    state.lastUseMs = min(state.lastUseMs, nowMs)
    // The closing of another region's stream must not restart the wait.
    return max(min(state.lastUseMs, state.dormancy.sinceMs ?? .max), publishMs > nowMs ? 0 : publishMs)
  }

  var hasClients: Bool {
    topic.producers.hasClients || topic.subscriptions.openingCount > 0
      || topic.subscriptions.values.contains { !$0.consumers.isEmpty }
  }

  /// Closes the streams to the regions that have every entry, and says whether the topic can be closed. On the topic's loop.
  package func prepareUnloading(nowMs: Int64) -> Readiness {
    guard topic.state == .open, !hasClients, !isWorking else { return .busy }
    // Unloading would forget these acknowledgements.
    guard topic.subscriptions.durable.allSatisfy({ $0.cursor.unsavedEntries == 0 }) else { return .busy }
    // An unloaded topic would not repeat the acknowledgements that another region loses in a crash.
    topic.subscriptionSync.requestFinalSaves()
    guard !mustStayLoaded else { return .busy }
    let sinceMs: Int64 = state.dormancy.sinceMs ?? nowMs
    state.dormancy.sinceMs = sinceMs
    for replicator in topic.replicators.all { replicator.settle() }
    topic.relay?.rest()
    guard let backlogs: [String: ParkedBacklog] = parkedBacklogs else { return .busy }
    guard !topic.producers.isEmpty else { return .ready }
    TopicParking(topic).closeStreams(to: backlogs.keys)
    return .waiting(sinceMs: sinceMs)
  }

  /// The backlogs with which the topic can stay unloaded: none if it is settled. Nil if it would withhold something that
  /// another region could receive.
  var parkedBacklogs: [String: ParkedBacklog]? {
    mustStayLoaded || topic.lifecycle.pendingAppends > 0 ? nil : TopicParking(topic).backlogs
  }

  private var isWorking: Bool {
    topic.lifecycle.isReserved || topic.maintenance.schedule.hasRunningJob || topic.log.offloadStatus == .running
      || topic.compactor.current?.isRunning == true
  }

  /// Whether replication or a transaction depends on state that only the loaded topic has.
  private var mustStayLoaded: Bool {
    if topic.relay?.isQuiet == false || topic.transactions.hasWork { return true }
    let policies: EffectivePolicies = topic.sharedPolicies.value
    guard !policies.plan.remoteClusters.isEmpty || !sendingRegions.isEmpty else { return false }
    return !topic.subscriptionSync.isQuiet(except: TopicParking(topic).unreachableRegions)
      || topic.quorumStats?.isInForce == false
      || policies.needsLoadedReplica(isCaughtUp: topic.subscriptions.durable.allSatisfy { $0.backlogEntries == 0 })
  }

  // MARK: Inactivity

  // A region whose copy has no clients closes its streams once the other regions have every entry. When no stream
  // leads to it either, the broker asks the other regions whether they need the topic, and deletes its copy if none does.

  func checkInactivity(nowMs: Int64) {
    let isUsed = topic.producers.hasClients || !isLeftBySubscriptions(nowMs: nowMs)
    if hasClients { state.dormancy = Dormancy() }
    for replicator in topic.replicators.all {
      if isUsed, state.dormancy.sinceMs == nil { replicator.wake() }
      if !isUsed, isQuiet(nowMs: nowMs) { replicator.rest() }
    }
    if !isUsed, isQuiet(nowMs: nowMs) { topic.relay?.rest() }
    // An attempt must not count as a use: two regions that ask each other would never both be inactive.
    guard !isUsed, let onInactive = topic.onInactive, isForsaken(nowMs: nowMs),
      topic.maintenance.schedule.isDue(.inactiveDeletion, everyMs: topic.policies.inactiveMs, nowMs: nowMs)
    else { return }
    topic.maintenance.begin(.inactiveDeletion)
    onInactive(topic)
  }

  /// The broker has tried to delete the topic as inactive. If it is still there, the next attempt follows after a pause.
  package func inactiveDeletionEnded() {
    topic.maintenance.end(.inactiveDeletion)
    topic.maintenance.ran(.inactiveDeletion, atMs: WallClock.nowMs())
  }

  /// Whether the topic is to be deleted, as nobody has used it for long and nothing keeps it.
  package func isForsaken(nowMs: Int64) -> Bool {
    !topic.producers.hasClients && isLeftBySubscriptions(nowMs: nowMs) && !topic.lifecycle.isTerminated
      && topic.policies.givesUp(idleSinceMs: state.lastUseMs, nowMs: nowMs) && useElsewhere == nil
      && !mayMissMessages && !topic.compactor.keepsMessages && !topic.transactions.hasUndecided
      && !topic.backup.hasUnsaved
  }

  /// Throws if the topic has producers or subscriptions in this region.
  package func requireNoClients() throws(BrokerError) {
    guard !topic.producers.hasClients, topic.subscriptions.isEmpty, topic.subscriptions.openingCount == 0 else {
      throw BrokerError.inUse("Topic has active producers/subscriptions")
    }
  }

  /// Throws if somebody uses the topic, or another region needs it.
  private func requireUnused() throws(BrokerError) {
    try requireNoClients()
    try requireUnusedElsewhere()
  }

  /// Throws unless an operator may delete the topic without `force`. Subscriptions that have consumed everything are deleted with it.
  package func requireDeletable() throws(BrokerError) {
    // A reader's subscription has no consumer only while the reader reconnects after a seek.
    let consumers: Int = topic.subscriptions.values.reduce(0) { $0 + max($1.consumers.count, $1.isDurable ? 0 : 1) }
    let clients: Int =
      topic.producers.values.count { !$0.kind.isReplicator } + consumers + topic.subscriptions.openingCount
    guard clients == 0 else { throw .hasClients(clients) }
    try requireNoTransactions()
    let waiting: [String] = topic.subscriptions.durable.filter { !$0.isCaughtUp || topic.lifecycle.pendingAppends > 0 }
      .map(\.name)
    if let example = waiting.min() {
      throw .inUse("Topic has active subscriptions with a backlog, such as \(example)")
    }
    try requireUnusedElsewhere()
    if mayMissMessages { throw replicated("another region may still have messages for the topic's subscriptions") }
  }

  private func requireNoTransactions() throws(BrokerError) {
    if topic.transactions.hasUndecided { throw .inUse("Topic has open transactions") }
  }

  private func requireUnusedElsewhere() throws(BrokerError) {
    for replicator in topic.replicators.all { replicator.rest() }
    topic.relay?.rest()
    if let reason = useElsewhere { throw replicated(reason) }
  }

  private func replicated(_ reason: String) -> BrokerError {
    BrokerError(
      .replicated,
      "Delete forbidden topic is replicated on clusters \(topic.policies.plan.remoteClusters.sorted()): \(reason)")
  }

  /// Whether nothing has happened for as long as a topic may be without clients.
  private func isQuiet(nowMs: Int64) -> Bool {
    nowMs - max(state.lastUseMs, topic.writer.lastPublishMs) >= topic.policies.inactiveMs
  }

  /// Why another region needs the topic, or may; nil if none does.
  var useElsewhere: String? {
    if let row = topic.relayStats.first(where: { $0.state != .caughtUp }) {
      return "\(row.to) has not received all of the messages that this region relays from \(row.origin)"
    }
    for (name, cursor) in topic.log.cursors where cursor.backlogEntries > 0 {
      if let region = Topic.cluster(ofCursor: name) { return "\(region) has not received all of the topic's messages" }
    }
    if let producer = topic.producers.values.first(where: { $0.kind.isReplicator }) {
      return "the topic was recently in use in \(producer.spec.sendingRegion ?? "another region")"
    }
    // Without a topic there is no watermark: only a region that rests does not miss it.
    for region in otherRegions where topic.replicators.running[region]?.isResting != true && !isReleased(by: region) {
      return "the topic may still be in use in \(region)"
    }
    return nil
  }

  private var otherRegions: [String] {
    let regions = topic.policies.plan.remoteClusters.union(topic.replicators.clusters).union(
      topic.writer.origins.persisted.keys.map(\.region))
    return regions.subtracting([topic.localCluster]).sorted()
  }

  /// Whether another region may have messages for the topic's subscriptions. Only one that said that it has none, and could
  /// tell of new ones since, has none: the link from there may be down while the one to there stands.
  private var mayMissMessages: Bool {
    !topic.subscriptions.durable.isEmpty
      && otherRegions.contains { region in
        topic.policies.plan.acceptedClusters?.contains(region) != false && !topic.inbound.isComplete(region)
          // Such a region has no stream to report on. It reports its backlog when it is asked, before the deletion.
          && !topic.policies.plan.indirectClusters.contains(region)
      }
  }

  /// Whether no subscription keeps the topic from being deleted for want of use.
  func isLeftBySubscriptions(nowMs: Int64) -> Bool {
    guard topic.policies.deletesCaughtUp else {
      return topic.subscriptions.isEmpty && topic.subscriptions.openingCount == 0
    }
    guard topic.subscriptions.openingCount == 0, topic.subscriptions.values.allSatisfy(\.consumers.isEmpty) else {
      state.lastUseMs = nowMs
      return false
    }
    return topic.subscriptions.durable.allSatisfy { $0.backlogEntries == 0 }
  }

  /// Throws if somebody has come back to a topic that is to be deleted for want of use, or another region needs it.
  package func requireForsaken() throws(BrokerError) {
    try requireNoTransactions()
    if topic.compactor.keepsMessages {
      throw BrokerError(.preconditionFailed, "Topic \(topic.name) has compacted messages")
    }
    guard topic.policies.deletesCaughtUp, !topic.subscriptions.isEmpty else { return try requireUnused() }
    guard !topic.producers.hasClients, isLeftBySubscriptions(nowMs: WallClock.nowMs()), useElsewhere == nil,
      !mayMissMessages
    else {
      throw BrokerError(.preconditionFailed, "Topic \(topic.name) is in use again")
    }
  }

  // MARK: Questions of other regions

  // An answer depends only on this region's clients, subscriptions and data, never on another region's answer, and being asked
  // is not a use. Regions therefore cannot keep each other's unused copies alive.

  /// The regions that must agree before the topic is deleted as inactive.
  package var regionsToAsk: [String] { topic.policies.plan.remoteClusters.union(topic.replicators.clusters).sorted() }

  /// The regions that have sent entries, or have a stream open.
  package var sendingRegions: [String] {
    let streaming = topic.producers.values.compactMap(\.spec.sendingRegion)
    return Set(topic.writer.origins.persisted.keys.map(\.region)).union(streaming).subtracting([topic.localCluster])
      .sorted()
  }

  /// Answers a region. With `isRelease`, records durably that the region has deleted its copy, unless this one is needed.
  package func use(askedBy region: String, isRelease: Bool) async throws -> TopicUse {
    let use = try await topic.onLoop { topic in
      // A closed topic has dropped its subscriptions from memory.
      try topic.requireOpen()
      let isRelaying: Bool =
        topic.policies.plan.relay != nil
        && topic.log.cursors[Topic.replicatorCursorName(region)]?.backlogEntries ?? 0 > 0
      let use = TopicUse(
        need: isRelaying ? "the topic has a replication backlog" : need(nowMs: WallClock.nowMs()),
        wantsRelease: !regionsToAsk.contains(region) && sendingRegions.contains(region))
      if isRelease, use.need == nil, use.wantsRelease {
        topic.progressCursor.properties[.released, for: region] = 1
      }
      return use
    }
    if isRelease { try await topic.progressCursor.flush() }
    if use.need == nil { try await allowDeletion(in: region) }
    return use
  }

  /// Whether this region would refuse to let another one delete its copy. On the topic's loop.
  package var needsCopies: Bool { need(nowMs: WallClock.nowMs()) != nil }

  /// Records durably that a region may delete its copy as inactive.
  package func allowDeletion(in region: String) async throws {
    let cursor: TopicCursor? = try await topic.onLoop { topic in
      try topic.requireOpen()
      topic.replicators.running[region]?.allowDeletion()
      return topic.log.cursors[Topic.replicatorCursorName(region)]
    }
    try await cursor?.flush()
  }

  /// Whether a region that only sends to this one has deleted its copy, and has opened no stream since.
  private func isReleased(by region: String) -> Bool {
    topic.progressCursor.properties[.released, for: region] != nil && !regionsToAsk.contains(region)
  }

  /// A region opens a stream, so it has the topic again. Durable before the stream's first entry.
  func revokeRelease(by region: String) async throws {
    let wasReleased = try await topic.onLoop { topic in
      guard topic.progressCursor.properties[.released, for: region] != nil else { return false }
      topic.progressCursor.properties[.released, for: region] = nil
      return true
    }
    if wasReleased { try await topic.progressCursor.flush() }
  }

  private func need(nowMs: Int64) -> String? {
    if topic.producers.hasClients { return "the topic has producers" }
    if topic.transactions.hasUndecided { return "the topic has open transactions" }
    if !isLeftBySubscriptions(nowMs: nowMs) { return "the topic has subscriptions" }
    // Caught-up subscriptions count until this region would delete them itself.
    if !topic.subscriptions.isEmpty,
      !topic.policies.givesUp(idleSinceMs: state.lastUseMs, nowMs: nowMs) || topic.lifecycle.isTerminated
        || mayMissMessages
    {
      return "the topic has subscriptions"
    }
    if topic.compactor.keepsMessages { return "the topic has compacted messages" }
    // An empty partition stays with the other partitions of its topic.
    if topic.policies.retentionTimeMinutes != 0, topic.log.firstPosition != nil || topic.name.partition != nil {
      return "the topic has retained messages"
    }
    return nil
  }
}

/// How far a topic is on its way to being unloaded.
package struct Dormancy: Sendable {
  /// Since when the topic lets its replicators rest although it may have subscriptions; nil while it is in use.
  fileprivate var sinceMs: Int64?
  /// When the broker loaded the topic for maintenance; nil if it was loaded for another reason.
  package fileprivate(set) var visitedMs: Int64?
  /// Whether that maintenance found the topic inactive.
  package fileprivate(set) var isKept: Bool = false
}
