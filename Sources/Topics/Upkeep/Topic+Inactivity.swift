import Catalog
import EventLoops
import TopicLog

/// Inactive topics. A region whose copy has no clients closes its streams once the other regions have every entry. When no stream
/// leads to it either, the broker asks the other regions whether they need the topic, and deletes its copy if none does.
extension Topic {
  func checkInactivity(nowMs: Int64) {
    let isUsed = hasProducers || !isLeftBySubscriptions(nowMs: nowMs)
    if hasClients { dormancy = Dormancy() }
    for replicator in replicators.all {
      if isUsed, dormancy.sinceMs == nil { replicator.wake() }
      if !isUsed, isQuiet(nowMs: nowMs) { replicator.rest() }
    }
    if !isUsed, isQuiet(nowMs: nowMs) { relay?.rest() }
    // An attempt must not count as a use: two regions that ask each other would never both be inactive.
    guard !isUsed, let onInactive, isForsaken(nowMs: nowMs),
      maintenance.isDue(.inactiveDeletion, everyMs: policies.inactiveMs, nowMs: nowMs)
    else { return }
    maintenance.begin(.inactiveDeletion)
    onInactive(self)
  }

  /// The broker has tried to delete the topic as inactive. If it is still there, the next attempt follows after a pause.
  package func inactiveDeletionEnded() {
    maintenance.end(.inactiveDeletion)
    maintenance.ran(.inactiveDeletion, atMs: WallClock.nowMs())
  }

  /// Whether the topic is to be deleted, as nobody has used it for long and nothing keeps it.
  package func isForsaken(nowMs: Int64) -> Bool {
    !hasProducers && isLeftBySubscriptions(nowMs: nowMs) && !lifecycle.isTerminated
      && policies.givesUp(idleSinceMs: lastUseMs, nowMs: nowMs) && useElsewhere == nil
      && !mayMissMessages && !keepsCompactedMessages
  }

  /// Throws if the topic has producers or subscriptions in this region.
  package func requireNoClients() throws(BrokerError) {
    guard !hasProducers, subscriptions.isEmpty, openingSubscriptions.isEmpty else {
      throw BrokerError.inUse("Topic has active producers/subscriptions")
    }
  }

  /// Throws if somebody uses the topic, or another region needs it.
  package func requireUnused() throws(BrokerError) {
    try requireNoClients()
    try requireUnusedElsewhere()
  }

  /// Throws unless an operator may delete the topic without `force`. Subscriptions that have consumed everything are deleted with it.
  package func requireDeletable() throws(BrokerError) {
    // A reader's subscription has no consumer only while the reader reconnects after a seek.
    let consumers: Int = subscriptions.values.reduce(0) { $0 + max($1.consumers.count, $1.isDurable ? 0 : 1) }
    let clients: Int = producers.values.count { !$0.kind.isReplicator } + consumers + openingSubscriptions.count
    guard clients == 0 else { throw .hasClients(clients) }
    let waiting: [String] = durableSubscriptions.filter { !$0.isCaughtUp || lifecycle.pendingAppends > 0 }.map(\.name)
    if let example = waiting.min() {
      throw .inUse("Topic has active subscriptions with a backlog, such as \(example)")
    }
    try requireUnusedElsewhere()
    if mayMissMessages { throw replicated("another region may still have messages for the topic's subscriptions") }
  }

  private func requireUnusedElsewhere() throws(BrokerError) {
    for replicator in replicators.all { replicator.rest() }
    relay?.rest()
    if let reason = useElsewhere { throw replicated(reason) }
  }

  private func replicated(_ reason: String) -> BrokerError {
    BrokerError(
      .replicated,
      "Delete forbidden topic is replicated on clusters \(policies.plan.remoteClusters.sorted()): \(reason)")
  }

  /// Whether there are producers of clients.
  var hasProducers: Bool { producers.values.contains { !$0.kind.isReplicator } }

  /// Whether nothing has happened for as long as a topic may be without clients.
  private func isQuiet(nowMs: Int64) -> Bool {
    nowMs - max(lastUseMs, traffic.lastPublishMs) >= policies.inactiveMs
  }

  /// Why another region needs the topic, or may; nil if none does.
  var useElsewhere: String? {
    if let row = relayStats.first(where: { $0.state != .caughtUp }) {
      return "\(row.to) has not received all of the messages that this region relays from \(row.origin)"
    }
    for (name, cursor) in log.cursors where cursor.backlogEntries > 0 {
      if let region = Self.cluster(ofCursor: name) { return "\(region) has not received all of the topic's messages" }
    }
    if let producer = producers.values.first(where: { $0.kind.isReplicator }) {
      return "the topic was recently in use in \(producer.spec.sendingRegion ?? "another region")"
    }
    // Without a topic there is no watermark: only a region that rests does not miss it.
    for region in otherRegions where replicators.running[region]?.isResting != true && !isReleased(by: region) {
      return "the topic may still be in use in \(region)"
    }
    return nil
  }

  private var otherRegions: [String] {
    let regions = policies.plan.remoteClusters.union(replicators.clusters).union(
      progress.judge.origins.persisted.keys.map(\.region))
    return regions.subtracting([localCluster]).sorted()
  }

  /// Whether another region may have messages for the topic's subscriptions. Only one that said that it has none, and could
  /// tell of new ones since, has none: the link from there may be down while the one to there stands.
  var mayMissMessages: Bool {
    !durableSubscriptions.isEmpty
      && otherRegions.contains { region in
        policies.plan.acceptedClusters?.contains(region) != false && !inbound.isComplete(region)
          // Such a region has no stream to report on. It reports its backlog when it is asked, before the deletion.
          && !policies.plan.indirectClusters.contains(region)
      }
  }

  /// The region of this stream has nothing more for the topic.
  package func noteComplete(_ producer: TopicProducer) {
    guard producers[producer.id] === producer, let region = producer.spec.sendingRegion else { return }
    inbound.markComplete(region, over: producer.port)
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
