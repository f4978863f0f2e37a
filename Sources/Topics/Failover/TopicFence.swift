import Access
import Catalog
import EventLoops
import PulsarWire
import Subscriptions
import Telemetry
import TopicLog

/// Enforces a namespace's failover record in one topic. Confined to the topic's loop.
final class TopicFence: @unchecked Sendable {
  private(set) var home: NamespaceHome = NamespaceHome()
  /// From the same policies as ``home``.
  private var trail: EpochTrail?
  /// Whether the ``EpochEntry`` of the current epoch is durable.
  private(set) var hasEntered: Bool = false
  /// The last collection that has brought messages out of order.
  private var lateCollection: Int64?
  var isSavingWithdrawal: Bool = false
  /// Whether the winner of that epoch was restored since; nil while it is being asked.
  var winnerCheck: (epoch: Int, wasRestored: Bool?)?
  private var entering: Task<Void, any Error>?
  /// The regions whose entries are rejected: while they are held, and until their cut is durable.
  private var rejected: [String] = []

  func apply(_ next: NamespaceHome, to topic: Topic) {
    // Two changes of policies can overtake each other, and the older one must not lift the fence.
    guard next >= home else { return }
    if (next.epoch, next.sinceMs) != (home.epoch, home.sinceMs) {
      hasEntered = EpochEntry.isSaved(for: next, in: topic.progressCursor.properties)
      if topic.lifecycle.pendingAppends == 0, topic.log.lastConfirmed == .earliest {
        topic.progressCursor.properties[.emptyEpoch] = Int64(next.epoch)
      }
      // No ledger of the active region then spans two epochs.
      if next.region == topic.localCluster { topic.log.endLedger() }
      NumberingKeeper.follow(next, in: topic)
      // A reader that returns after a failback must start at the ID that it brings, not at its last seek here.
      for left in Array(topic.subscriptions.values)
      where !left.isDurable && left.consumers.isEmpty && next.region != home.region
        && !home.isActive(topic.localCluster)
      {
        left.onLastConsumerLeft?(left)
      }
      // Late messages that are still in the network would arrive before their origin can withdraw them.
      if let lost = next.previous, next.isLosslessElection(from: lost) { topic.inbound.closeStreams(from: lost) }
    }
    let isNew = next != home
    home = next
    trail = topic.sharedPolicies.value.common.epochTrail
    let local = topic.localCluster
    topic.writer.mirrorSequenceIDs(of: home.region == local ? nil : home.region)
    updateRejected(local)
    topic.quorum?.homeChanged()
    topic.inbound.vouch(Vouch(by: local, under: home))
    if home.access(for: .producer, in: local) != .serve {
      topic.producers.disconnectClients(reason: "The namespace is failing over")
    }
    if isNew { for case let replicator as any DrainableReplicator in topic.replicators.all { replicator.retryNow() } }
    _ = entry(of: topic)
  }

  private func updateRejected(_ local: String) {
    rejected = !hasEntered && home.region == local ? home.takeover?.regions ?? [] : home.heldRegions
  }

  // MARK: Admission

  /// Throws unless this region accepts the messages of clients.
  func requireActive(_ topic: Topic) throws(BrokerError) {
    switch home.access(for: .producer, in: topic.localCluster) {
    case .serve: return
    case .wait(let reason): throw .notReady("Namespace \(topic.name.namespace) is not available: \(reason)")
    case .redirect(let region, _): throw .notReady("Namespace \(topic.name.namespace) is active in region \(region)")
    }
  }

  /// Rejects entries and not their stream, because the origin needs a stream to discard them.
  func refusal(ofReplicated send: PublishRun.Send, in run: PublishRun) -> BrokerError? {
    guard !rejected.isEmpty, let origin = run.metadata(of: send).replicatedFrom, rejected.contains(origin) else {
      return nil
    }
    guard home.heldRegions.contains(origin) else { return .notReady("The topic is recording a forced failover") }
    return .notReady(
      "Messages from region \(origin) are held after a forced failover: see `meridian failover divergence`")
  }

  /// The survivor that a failover collects such a message from has stored it earlier, so the two copies differ (R16).
  func noteOvertaken(from origin: String, in topic: Topic) {
    guard let order = topic.refillOrder, order.purpose == .failover, order.region == topic.localCluster,
      order.lostRegions.contains(origin),
      let source = order.sources.first, exchange(&lateCollection, with: order.id) != order.id
    else { return }
    let warning = Shortfall(
      .order, in: topic.name, last: .init(ledgerID: -1, entryID: -1, storedAtMs: WallClock.nowMs()))
    Task(on: topic.eventLoop) {
      await topic.logger.attempt("record that collected messages are out of order") {
        try await topic.services.policies.updateCopy(of: topic.name.namespace) { $0.add(warning, heldBy: source) }
      }
    }
  }

  // MARK: Entering an epoch

  /// Starts to save the ``EpochEntry`` unless that is in progress; nil if there is nothing to save.
  func entry(of topic: Topic) -> Task<Void, any Error>? {
    guard !hasEntered, home.epoch > 0,
      home.takeover != nil || sharesIDs(topic) || topic.sharedPolicies.value.isDeduplicationEnabled
    else { return nil }
    if let entering { return entering }
    entering = Task(on: topic.eventLoop) { [self] in
      defer { entering = nil }
      do {
        while !hasEntered { try await enter(topic) }
      } catch {
        throw BrokerError.notReady("Topic \(topic.name) could not record the failover: \(error)")
      }
    }
    return entering
  }

  private func sharesIDs(_ topic: Topic) -> Bool { home.series != nil && home.region == topic.localCluster }

  private func enter(_ topic: Topic) async throws {
    topic.eventLoop.assertInEventLoop()
    let (entered, pushed, local) = (home, topic.writer.pushedCounters.nextIndex, topic.localCluster)
    // The entries in flight belong to the epoch before.
    while topic.snapshots.isSaving
      || topic.lifecycle.pendingAppends > 0 && topic.writer.counters.nextIndex < pushed
    {
      try topic.requireOpen()
      try await pause(for: .milliseconds(5))
    }
    try topic.requireOpen()
    guard entered == home else { return }
    let lost = home.takeover?.regions ?? []
    topic.writer.forgetEarlierMirrors()
    if EpochEntry.forgetsProducers(
      entering: home, trail, local: local, topic.progressCursor.properties,
      isSnapshotComplete: topic.snapshots.unsavedEntries == 0)
    {
      // Its producers went on in the active region from lower sequence IDs, and would lose messages after a failback.
      topic.writer.forgetSequenceIDs()
    }
    // Shared message IDs also depend on what the survivors had not sent.
    let cutsAll: Bool = home.series != nil && home.takeover != nil
    let cuts = home.region == local ? topic.watermarks.filter { cutsAll || lost.contains($0.key.region) } : [:]
    EpochEntry.write(home, cuts: cuts, into: &topic.progressCursor.properties)
    // In the same turn as the cuts: exactly the messages that they leave out get new IDs.
    topic.progressCursor.properties[.inheritedLedger, .inheritedEntry] = sharesIDs(topic) ? topic.writer.position : nil
    let snapshot: [UInt8] = topic.snapshots.begin()
    defer { topic.snapshots.end() }
    if topic.writer.position > .earliest {
      try await topic.progressCursor.setMarkDelete(topic.writer.position, attachment: snapshot)
    } else {
      try await topic.progressCursor.flush()
    }
    hasEntered = (entered.epoch, entered.sinceMs) == (home.epoch, home.sinceMs)
    updateRejected(local)
  }
}
