import Catalog
import EventLoops
import LinkWire
import Ownership
import Subscriptions
import Telemetry
import TopicLog
import Topics

/// Keeps the index of unloaded topics, and does for each of them what is due: expiry, retention, offload, compaction,
/// deletion and replication.
extension Broker {
  /// When a topic is tried again whose job has failed.
  private static let retryMs: Int64 = 5000

  /// Runs until it is cancelled.
  func keepIdleTopics() async {
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await self.keepListing() }
      tasks.addTask { await self.keepUnloading() }
      tasks.addTask { await self.keepDoing(.examine, width: 32) { await self.examine($0) } }
      tasks.addTask { await self.keepDoing(.replicate, width: 128) { await self.loadForReplication($0) } }
      tasks.addTask { await self.keepDoing(.visit, width: 16) { await self.visit($0, including: []) } }
      tasks.addTask {
        await self.keepDoing(.offload, width: 4) { await self.visit($0, including: [.offload, .compaction]) }
      }
      tasks.addTask { await self.keepDoing(.compact, width: 2) { await self.visit($0, including: [.compaction]) } }
    }
  }

  /// Closes a topic, and puts it in the index.
  func close(_ loaded: LoadedTopic) async {
    guard case .persistent(let topic) = loaded else { return await loaded.close() }
    let (idleSinceMs, dormancy) = await topic.eventLoop.perform { (topic.idleSinceMs, topic.dormancy) }
    await topic.close { log in
      guard let log else { return }
      var idle: IdleTopic = IdleTopic(log, idleSinceMs: idleSinceMs ?? WallClock.nowMs())
      (idle.visitedMs, idle.isKept) = (dormancy.visitedMs, dormancy.isKept)
      self.record(topic.name, idle, look: nil)
    }
    discover(topic.name)
  }

  /// Puts a topic that may be stored in the index, unless it is there.
  func discover(_ name: TopicName) {
    guard name.isPersistent, owns(name) else { return }
    idleTopics.discover(name, isReplicated: !remoteRegions(of: name).isEmpty)
  }

  /// Applies a change of a namespace's policies to its unloaded topics.
  func recheckIdleTopics(in namespace: NamespaceName) {
    guard let own = policies.cachedPolicies(for: namespace) else { return }
    let effective: EffectivePolicies = loader.policies(
      namespace: own, topic: TopicPolicies(), limits: policies.cachedLimits(for: namespace))
    let regions: Set<String> = replicatorFactory == nil ? [] : effective.plan.remoteClusters
    idleTopics.apply(IdleRules(effective, namespace: own), regions: regions, to: namespace)
  }

  /// Applies a change of a topic's own policies to it, or to its partitions.
  func recheckIdleTopic(_ name: TopicName) {
    guard name.isPersistent else { return }
    let regions: Set<String> = remoteRegions(of: name)
    let partitions: Int = policies.cachedPartitions(of: name)?.partitions ?? 0
    for part in [name] + (0..<partitions).map(name.partition) { idleTopics.recheck(part, regions: regions) }
  }

  private func remoteRegions(of name: TopicName) -> Set<String> {
    replicatorFactory == nil ? [] : policies.replicationPlan(of: name)?.remoteClusters ?? []
  }

  func cachedEffectivePolicies(of name: TopicName) -> EffectivePolicies? {
    policies.cachedPolicies(for: name.namespace).map {
      loader.policies(
        namespace: $0, topic: policies.cachedTopicPolicies(for: name) ?? TopicPolicies(),
        limits: policies.cachedLimits(for: name.namespace))
    }
  }

  // MARK: Listing

  private func keepListing() async {
    let changes: ChangeSignal = ownership?.watch.changes ?? ChangeSignal(on: group.next())
    while !Task.isCancelled {
      let seen: Int = changes.count
      // If the metadata store does not answer, the lag stays unknown.
      await logger.attempt("list the stored topics", level: .debug) { try await listNewNamespaces() }
      if let account = replicatorFactory as? any UnloadedReplicaAccount {
        idleTopics.refill(account.remoteIncarnations)
      } else {
        replicatorFactory?.topicsLoading(Self.replicas(in: idleTopics).unknown ?? 0)
      }
      await changes.wait(since: seen, until: .now() + .seconds(1))
    }
  }

  /// What this broker owns of a namespace; nil unless each of those topics is in the index or in the directory.
  func currentListing(of namespace: NamespaceName) -> IdleTopics.Listing? {
    let now: IdleTopics.Listing = IdleTopics.Listing(
      holding: ownership?.holdings[namespace], restorations: metadata.restorations)
    return idleTopics.listings[namespace]?.covers(now) == true ? now : nil
  }

  /// Lists the namespaces in which this broker may have gained topics since their last listing.
  private func listNewNamespaces() async throws {
    let (holdings, known) = (ownership?.holdings, idleTopics.listings)
    func listing(_ name: NamespaceName) -> IdleTopics.Listing {
      IdleTopics.Listing(holding: holdings?[name], restorations: metadata.restorations)
    }
    let all: [NamespaceName] = policies.namespaces()
    idleTopics.keep(Set(all))
    let new: [NamespaceName] = all.filter { known[$0]?.covers(listing($0)) != true }
    let replicated: Set<NamespaceName> = new.isEmpty ? [] : Set(policies.replicatedNamespaces())
    for name in new where replicated.contains(name) { try await list(name, as: listing(name)) }
    idleTopics.searchEnded()
    for name in new where !replicated.contains(name) { try await list(name, as: listing(name)) }
  }

  private func list(_ namespace: NamespaceName, as listing: IdleTopics.Listing) async throws {
    recheckIdleTopics(in: namespace)
    var after: TopicName?
    while ownership == nil || listing.holding != nil {
      // The pages are large, because etcd's cost for each one grows with the number of keys after it.
      let page: [TopicName] = try await storedTopics(in: namespace, after: after, limit: 10_000)
      guard let last = page.last else { break }
      for (index, name) in page.enumerated() {
        if !directory.isLoaded(name) { discover(name) }
        if index % 1000 == 999 { await Task.yield() }
      }
      idleTopics.changes.signal()
      after = last
    }
    idleTopics.setListing(listing, of: namespace)
  }

  // MARK: Jobs

  private func keepDoing(_ job: IdleProfile.Job, width: Int, _ body: @escaping @Sendable (TopicName) async -> Void)
    async
  {
    await withTaskGroup(of: Void.self) { tasks in
      var started: Int = 0
      while !Task.isCancelled {
        let seen: Int = idleTopics.changes.count
        var (queue, refreshAt, down): (IdleJobQueue, NIODeadline, Set<String>) = (IdleJobQueue(), .now(), [])
        while true {
          let nowMs: Int64 = WallClock.nowMs()
          if .now() >= refreshAt {
            let due: [(namespace: NamespaceName, shard: UInt8)] = idleTopics.dueShards(job, nowMs: nowMs)
            queue.add(due)
            if job == .replicate, !due.isEmpty { down = unreachableDestinations }
            refreshAt = .now() + .milliseconds(250)
          }
          // A topic that can send nothing would stay loaded until a link returns.
          let postponed: Set<String> = isAboveTopicLimit ? down : []
          let next: TopicName? = queue.next {
            idleTopics.takeDue(job, in: $0, shard: $1, nowMs: nowMs, retryMs: nowMs + Self.retryMs, down: postponed)
          }
          guard let name = next else { break }
          if !postponed.isEmpty, idleTopics[name]?.profile.replicatesOnly(to: postponed) == true { continue }
          if started >= width { await tasks.next() }
          // Other loads slow down but never stop, because the loaded topics may be waiting for another link.
          if job != .examine, isAboveTopicLimit { await pauseUnlessCancelled(for: .milliseconds(5)) }
          guard !Task.isCancelled else { return }
          started += 1
          tasks.addTask { if self.claim(name, for: job) { await body(name) } }
        }
        await pauseUnlessCancelled(for: .milliseconds(20))
        await idleTopics.changes.wait(since: seen, until: .now() + .seconds(1))
      }
    }
  }

  /// The regions whose links are down, among those that unloaded topics wait to replicate to.
  private var unreachableDestinations: Set<String> {
    var regions: Set<String> = []
    for (profile, _) in idleTopics.profiles.values.joined() where profile.job == .replicate {
      regions.formUnion(profile.destinations ?? [])
    }
    return regions.filter { if case .unreachable? = messenger?.peer($0) { true } else { false } }
  }

  /// Whether the job is still to be done. Drops the record of a topic that is loaded or has moved.
  private func claim(_ name: TopicName, for job: IdleProfile.Job) -> Bool {
    guard idleTopics[name]?.profile.job == job, !policies.isBeingDeleted(name), owns(name) else { return false }
    guard directory.isPresent(name) else { return true }
    let look: UInt64 = idleTopics.beginLook(at: name)
    if directory.isLoaded(name) { idleTopics.set(name, nil, look: look) }
    return false
  }

  private func examine(_ name: TopicName) async {
    let look: UInt64 = idleTopics.beginLook(at: name)
    await logger.attempt("read the metadata of \(name)", level: .debug) {
      guard let log = try await StoredLog.read(name: name.storagePath, metadata: metadata) else {
        idleTopics.set(name, nil, look: look)
        return
      }
      var topic: IdleTopic =
        idleTopics[name]?.summary?.topic(with: log) ?? IdleTopic(log, idleSinceMs: WallClock.nowMs())
      if let effective = cachedEffectivePolicies(of: name),
        case .age(let position) = topic.need(effective, configuration, nowMs: WallClock.nowMs()),
        // If the entry cannot be read, the record is stored without its age and is due again.
        let entry = try? await loader.readStored(position, of: name, on: group.next())
      {
        topic.oldest = (position, EntryTime.storedMs(entry.payload))
      }
      record(name, topic, look: look)
    }
  }

  /// Decides what a topic needs next, and when.
  /// - Parameter look: nil if the topic has just been closed.
  private func record(_ name: TopicName, _ topic: IdleTopic, look: UInt64?) {
    let (revision, nowMs) = (policyRevision, WallClock.nowMs())
    guard let effective = cachedEffectivePolicies(of: name), owns(name) else { return }
    let inventory: TopicInventory = topic.inventory(
      name, plan: effective.plan, hasRetention: effective.retentionTimeMinutes != 0)
    var record: IdleTopics.Record = IdleTopics.Record(
      profile: IdleProfile(
        subscriptions: topic.subscriptions.count, replicatedSubscriptions: topic.replicatedSubscriptions(effective),
        keepsMessages: inventory.keepsMessages, destinations: effective.plan.remoteClusters, quorum: topic.quorum),
      summary: topic.log.needsOpening ? nil : IdleSummary(topic), unservedCursors: inventory.unservedCursors)
    if let replicas = replicatorFactory == nil ? [:] : topic.settledReplicas(effective) {
      record.profile.replicas = replicas
      record.profile.isReadyForFailover = !topic.mustEnterEpoch(effective)
      if topic.need(effective, configuration, nowMs: nowMs) == .loading {
        let slow: Set<IdleTopic.SlowWork> = topic.slowWork(effective, nowMs: nowMs)
        record.profile.job = slow.contains(.offload) ? .offload : slow.isEmpty ? .visit : .compact
      } else {
        // Topics become due together, so that a shard is scanned once in an interval.
        let step: Int64 = idleCheckIntervalMs
        record.dueMs = topic.dueMs(effective, configuration, nowMs: nowMs).map { ($0 / step + 1) * step }
      }
    } else {
      // The links remember the lag of a topic that was closed here.
      (record.profile.job, record.profile.hasUnknownLag) = (.replicate, look != nil)
      if look == nil { record.dueMs = nowMs + 2000 }
    }
    guard idleTopics.set(name, record, look: look) else { return }
    if !record.profile.replicas.isEmpty { (replicatorFactory as? any UnloadedReplicaAccount)?.topicSettled(name) }
    if policyRevision != revision { idleTopics.recheck(name, regions: remoteRegions(of: name)) }
  }

  private var idleCheckIntervalMs: Int64 {
    let interval: Duration = min(
      configuration.retentionCheckInterval, configuration.messageExpiryCheckInterval,
      configuration.backlogQuotaCheckInterval, .seconds(60))
    return max(interval.milliseconds, 100)
  }

  private func loadForReplication(_ name: TopicName) async {
    await logger.attempt("load the replicated topic \(name)", level: .debug) {
      _ = try await topic(name, createIfMissing: false)
    }
  }

  /// Loads a topic, does its maintenance, and closes it unless it is needed.
  private func visit(_ name: TopicName, including slow: Set<IdleTopic.SlowWork>) async {
    let idleSinceMs: Int64 = idleTopics[name]?.summary?.idleSinceMs ?? WallClock.nowMs()
    let loaded: LoadedTopic
    do {
      loaded = try await directory.get(name, isVisit: true) { [self] in
        try await loadIndexed(name, createIfMissing: false, isReplicator: false)
      }
    } catch {
      return logger.debug(
        "failed to load a topic for maintenance", metadata: ["topic": "\(name)", "reason": "\(error)"])
    }
    guard case .persistent(let topic) = loaded else { return }
    if await topic.visit(idleSinceMs: idleSinceMs, including: slow) { await deleteInactive(topic) }
    if await topic.perform({ $0.prepareUnloading(nowMs: WallClock.nowMs()) }) == .ready {
      await directory.remove(name, unlessWantedAfterMs: .min) { await self.close($0) }
    }
    await topic.perform { $0.log.trimFloor = nil }
  }
}
