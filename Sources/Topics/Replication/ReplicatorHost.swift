import Compaction
import Bytes
import Catalog
import EventLoops
import Synchronization
import TopicLog

/// The replicators of one topic, from the making of their cursors to their end. Confined to the topic's loop; `async` members hop there.
final class ReplicatorHost: @unchecked Sendable {
  private struct Slot {
    /// Nil while its cursor is being opened.
    var replicator: (any TopicReplicator)?
    /// Set once it is being stopped.
    var end: EventLoopPromise<Void>?
  }

  /// Without one nothing is replicated.
  var factory: (any TopicReplicatorFactory)?
  /// See ``Topic/relay``.
  private(set) var relay: (any TopicRelay)?
  @Rare private(set) var refillOrder: RefillOrder?
  private var slots: [String: Slot] = [:] {
    didSet { all = slots.values.compactMap(\.replicator) }
  }
  /// Where replicators begin whose cursors could not be made yet.
  private var starts: [String: InitialPosition] = [:]
  /// Every replicator that was started and has not ended. Read with every append.
  private(set) var all: [any TopicReplicator] = []

  private let vouchValue: Atomic<UInt32> = Atomic(1)

  /// See ``Topic/vouch``. Thread-safe.
  var vouch: Vouch {
    get { Vouch(rawValue: vouchValue.load(ordering: .acquiring)) }
    set { vouchValue.store(newValue.rawValue, ordering: .releasing) }
  }

  /// The regions that have a replicator, or are getting one.
  var clusters: Set<String> { Set(slots.keys) }
  /// Those that are not being stopped, by region.
  var running: [String: any TopicReplicator] { slots.compactMapValues { $0.end == nil ? $0.replicator : nil } }

  /// Starts those that the topic's plan names and that do not run. Returns the last failure.
  func startMissing(of topic: Topic) async -> BrokerError? {
    let missing = await topic.perform { [self] in
      factory == nil ? [] : $0.policies.plan.remoteClusters.subtracting(clusters).sorted()
    }
    var failure: BrokerError?
    for cluster in missing {
      do {
        try await start(cluster, of: topic)
      } catch {
        topic.logger.error(
          "failed to open replication cursor", metadata: ["cluster": cluster, "reason": "\(error)"])
        await topic.perform { _ in self.stopped(cluster) }
        failure = .notReady(
          "Failed to create the cursor that replicates \(topic.name) to \(cluster): \(error)")
      }
    }
    return failure
  }

  private func start(_ cluster: String, of topic: Topic) async throws {
    guard case (let reserved, var properties)? = await topic.perform({ self.reserve(cluster, of: $0) }) else { return }
    let initial: InitialPosition = try await Self.applyStartTime(to: reserved, cluster, of: topic)
    LateStart(initial)?.write(into: &properties)
    if let history = properties[.historyLedger, .historyEntry], case .at(let first) = initial {
      // The region never vouches for what the cursor leaves out.
      properties[.historyLedger, .historyEntry] = max(
        history, Position(ledgerID: first.ledgerID, entryID: first.entryID - 1))
    }
    let cursor = try await topic.log.openCursorBeforeEntries(
      Topic.replicatorCursorName(cluster), initial: initial, properties: properties)
    if properties[.sentViewLedger] != nil { try await topic.log.saveViewTransfer() }
    await topic.perform { [self] topic in
      starts[cluster] = nil
      guard let slot = slots[cluster], slot.end == nil, let factory, topic.state != .closed else {
        return stopped(cluster)
      }
      let replicator = factory.makeReplicator(topic: topic, remoteCluster: cluster, cursor: cursor)
      slots[cluster]?.replicator = replicator
      replicator.start()
    }
  }

  /// Moves a new cursor back from the end of the log to the start time, if the policies have one.
  private static func applyStartTime(to reserved: InitialPosition, _ cluster: String, of topic: Topic) async throws
    -> InitialPosition
  {
    guard case .at(let end) = reserved else { return reserved }
    let timeMs: Int64? = await topic.perform {
      $0.log.cursors[Topic.replicatorCursorName(cluster)] == nil
        ? $0.policies.common.replicationStartPoint.timeMs : nil
    }
    guard let timeMs else { return reserved }
    guard let last = try await topic.lastPosition(beforeStartTime: timeMs) else { return .earliest }
    return .at(min(end, await topic.perform { $0.log.position(after: last) }))
  }

  /// Takes the region's slot, and says how a new cursor begins; nil if there is nothing to start.
  private func reserve(_ cluster: String, of topic: Topic) -> (InitialPosition, [String: Int64])? {
    guard topic.state != .closed, slots[cluster] == nil, let factory else { return nil }
    slots[cluster] = Slot()
    let log = topic.log
    let wanted: InitialPosition =
      topic.policies.common.replicationStartPoint == .earliest
      ? .earliest : .at(log.position(after: log.lastConfirmed))
    // Decided once: a later attempt must not miss what was published meanwhile.
    let initial = starts[cluster] ?? wanted
    starts[cluster] = initial
    // A cluster that is named again may have been sent what is there.
    var properties: [String: Int64] = log.firstPosition == nil ? factory.cursorProperties : [:]
    if case .earliest = initial, topic.history.viewThrough != nil, topic.localCounters.messages > 0 {
      properties[.sentViewLedger, .sentViewEntry] = .earliest
    }
    properties[.historyLedger, .historyEntry] = topic.transactionHistoryEnd
    return (initial, properties)
  }

  /// Stops all; their cursors stay.
  func stopAll(of topic: Topic) async {
    let ends = await topic.perform { [self] topic in
      relay.take()?.stop()
      return clusters.compactMap { stop($0, on: topic.eventLoop) }
    }
    for end in ends { await end.settled() }
  }

  /// Stops the replicator to a region that the plan no longer names, and deletes its cursor.
  func remove(_ cluster: String, of topic: Topic) async {
    let end = await topic.perform { [self] topic in
      starts[cluster] = nil
      return stop(cluster, on: topic.eventLoop)
    }
    await end?.settled()
    do {
      try await topic.log.deleteCursor(Topic.replicatorCursorName(cluster))
      topic.log.saveViewTransferSoon()
      topic.logger.info("replication disabled; deleted the replication cursor", metadata: ["cluster": cluster])
    } catch {
      topic.logger.error(
        "failed to delete replication cursor", metadata: ["cluster": cluster, "reason": "\(error)"])
    }
  }

  private func stop(_ cluster: String, on loop: any EventLoop) -> EventLoopFuture<Void>? {
    guard let slot = slots[cluster], slot.end == nil else { return slots[cluster]?.end?.futureResult }
    let end = loop.makePromise(of: Void.self)
    slots[cluster]?.end = end
    // One whose cursor is being opened ends when it is open.
    slot.replicator?.stop { self.stopped(cluster) }
    return end.futureResult
  }

  private func stopped(_ cluster: String) {
    let slot = slots.removeValue(forKey: cluster)
    slot?.end?.succeed()
  }

  /// Starts, updates or ends the relay as the policies say.
  func applyRelayPolicies(of topic: Topic) {
    let order: RefillOrder? = topic.sharedPolicies.value.common.refill
    // A source that began now would take the target's old copy for the refilled one.
    let isEarly: Bool = order?.isPreparing == true && order?.region != topic.localCluster
    refillOrder = order?.covers(topic.name) == true && !isEarly ? order : nil
    if topic.sharedPolicies.value.plan.relay != nil || refillOrder != nil {
      relay = relay ?? (factory as? any TopicRelayFactory)?.makeRelay(topic: topic)
      relay?.policyChanged()
    } else {
      relay.take()?.stop()
      let cursor: TopicCursor = topic.progressCursor
      if cursor.relay != nil { (cursor.relay, cursor.isActive) = (nil, false) }
    }
  }

  // MARK: Settled marks

  /// Records in the cursors of the stopped replicators whether the topic may stay unloaded.
  /// - Parameter parked: the regions that are not settled; nil if the topic must be loaded again.
  func markCursors(of topic: Topic, parked: [String: TopicParking.Mark]?) {
    let settled: Int64 = topic.sharedPolicies.value.settledMark(
      hasReplicatedSubscriptions: Self.hasReplicatedCursors(topic))
    for region in topic.sharedPolicies.value.plan.remoteClusters {
      guard let cursor = topic.log.cursors[Topic.replicatorCursorName(region)] else { continue }
      var properties: [String: Int64] = cursor.properties
      properties[.settled] = parked != nil && parked?[region] == nil && factory != nil ? settled : nil
      ParkedBacklog.remove(from: &properties)
      if let mark = parked?[region] { mark.backlog.write(into: &properties, mark: settled, digest: mark.digest) }
      if cursor.properties != properties { cursor.properties = properties }
    }
  }

  /// Durably removes the settled marks of a topic with replicated subscriptions, before it serves. After a crash, nothing else
  /// would show that a subscription has changed. Other topics need no write: a new entry or a first replicated subscription
  /// invalidates their marks.
  func clearSettledMarks(of topic: Topic) async throws {
    let cleared: [TopicCursor] = await topic.perform { topic in
      // A mark from before replication was disabled would be valid again once it is enabled.
      guard Self.hasReplicatedCursors(topic) || !topic.policies.allowsReplicatedSubscriptions else { return [] }
      let marked: [TopicCursor] = topic.sharedPolicies.value.plan.remoteClusters.sorted()
        .compactMap { topic.log.cursors[Topic.replicatorCursorName($0)] }
        .filter { $0.properties[.settled] != nil || ParkedBacklog.isPresent(in: $0.properties) }
      self.markCursors(of: topic, parked: nil)
      return marked
    }
    do {
      for cursor in cleared { try await cursor.flush() }
    } catch {
      throw BrokerError.notReady("Failed to save a replication cursor of topic \(topic.name): \(error)")
    }
  }

  private static func hasReplicatedCursors(_ topic: Topic) -> Bool {
    topic.log.cursors.contains { name, cursor in
      cursor.isDurable && IdleTopic.isSubscription(name) && topic.sharedPolicies.value.replicates(cursor.properties)
    }
  }

  /// Deletes the cursors of the regions that were removed from the policy while the topic was unloaded. They have no backlog,
  /// or one that was parked: a loaded topic would have given that up too.
  func removeSettledCursors(of topic: Topic) async {
    let removed: [String] = await topic.perform { topic in
      topic.log.cursors.compactMap { name, cursor in
        guard let region = Topic.cluster(ofCursor: name),
          cursor.properties[.settled] != nil && cursor.backlogEntries == 0
            || ParkedBacklog.isPresent(in: cursor.properties),
          !topic.sharedPolicies.value.plan.remoteClusters.contains(region)
        else { return nil }
        return region
      }
    }
    for region in removed { await remove(region, of: topic) }
  }
}
