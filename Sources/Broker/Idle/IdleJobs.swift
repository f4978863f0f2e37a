import Catalog
import EventLoops
import Ownership
import Telemetry
import Topics

/// Does what is due for each unloaded topic: expiry, retention, offload, compaction, deletion and replication. Thread-safe.
final class IdleJobs: Sendable {
  /// When a topic is tried again whose job has failed.
  private static let retryMs: Int64 = 5000

  private let context: BrokerContext
  private let directory: TopicDirectory
  private let idleTopics: IdleTopics
  private let replication: ReplicationAccess
  private let indexer: IdleIndexer
  private let topics: TopicProvider
  private let inactiveDeleter: InactiveTopicDeleter
  private let unloader: TopicUnloader
  private let drains: NIOLockedValueBox<DrainWindow> = NIOLockedValueBox(DrainWindow())

  init(
    context: BrokerContext, directory: TopicDirectory, idleTopics: IdleTopics, replication: ReplicationAccess,
    indexer: IdleIndexer, topics: TopicProvider, inactiveDeleter: InactiveTopicDeleter, unloader: TopicUnloader
  ) {
    (self.context, self.directory) = (context, directory)
    (self.idleTopics, self.replication, self.indexer) = (idleTopics, replication, indexer)
    (self.topics, self.inactiveDeleter, self.unloader) = (topics, inactiveDeleter, unloader)
  }

  /// Runs until it is cancelled.
  func keepIdleTopics() async {
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await self.indexer.keepListing() }
      tasks.addTask { await self.indexer.keepWritingPages() }
      tasks.addTask { await self.unloader.keepUnloading() }
      tasks.addTask { await self.keepWatchingDrains() }
      tasks.addTask { await self.keepDoing(.examine, width: 32, ceiling: 128) { await self.indexer.examine($0) } }
      tasks.addTask { await self.keepDoing(.replicate, width: 128, ceiling: 128) { await self.loadForReplication($0) } }
      tasks.addTask { await self.keepDoing(.visit, width: 16, ceiling: 64) { await self.visit($0, including: []) } }
      tasks.addTask {
        await self.keepDoing(.offload, width: 4, ceiling: 128) {
          await self.visit($0, including: [.offload, .compaction])
        }
      }
      tasks.addTask {
        await self.keepDoing(.compact, width: 2, ceiling: 64) { await self.visit($0, including: [.compaction]) }
      }
    }
  }

  private func keepDoing(
    _ job: IdleProfile.Job, width: Int, ceiling: Int, _ body: @escaping @Sendable (TopicName) async -> Void
  ) async {
    let slots: NIOLockedValueBox<IdleJobSlots> = NIOLockedValueBox(IdleJobSlots(width: width, ceiling: ceiling))
    let ends: ChangeSignal = ChangeSignal(on: context.group.next())
    await withTaskGroup(of: Void.self) { tasks in
      var started: Int = 0
      while !Task.isCancelled {
        let seen: Int = idleTopics.changes.count
        var (queue, refreshAt, down): (IdleJobQueue, NIODeadline, Set<String>) = (IdleJobQueue(), .now(), [])
        while !Task.isCancelled {
          let nowMs: Int64 = WallClock.nowMs()
          if .now() >= refreshAt {
            let due: [(namespace: NamespaceName, shard: UInt8)] = idleTopics.dueShards(job, nowMs: nowMs)
            queue.add(due)
            if job == .replicate, !due.isEmpty { down = unreachableDestinations }
            refreshAt = .now() + .milliseconds(250)
          }
          // A topic that can send nothing would stay loaded until a link returns.
          let postponed: Set<String> = unloader.isAboveTopicLimit ? down : []
          let ended: Int = ends.count
          var next: TopicName?
          if slots.withLockedValue({ $0.hasRoom(now: .now()) }) {
            next = queue.next(
              admits: { namespace in
                slots.withLockedValue { $0.admits(namespace) } && (job != .replicate || hasRoomToDrain(in: namespace))
              },
              take: {
                idleTopics.takeDue(job, in: $0, shard: $1, nowMs: nowMs, retryMs: nowMs + Self.retryMs, down: postponed)
              })
          }
          guard let name = next else {
            if queue.isEmpty { break }
            await ends.wait(since: ended, until: refreshAt)
            continue
          }
          if !postponed.isEmpty, idleTopics[name]?.profile.replicatesOnly(to: postponed) == true { continue }
          // Collects a task that has ended: fewer than `ceiling` are running.
          if started >= ceiling { await tasks.next() }
          // Other loads slow down but never stop, because the loaded topics may be waiting for another link.
          if job != .examine, unloader.isAboveTopicLimit { await pauseUnlessCancelled(for: .milliseconds(5)) }
          guard !Task.isCancelled else { return }
          started += 1
          let ticket: Int = slots.withLockedValue { $0.begin(in: name.namespace, now: .now()) }
          // A topic whose lag is unknown takes no place, so that the lag is known soon.
          let isDrain: Bool =
            job == .replicate
            && idleTopics[name].map { !$0.profile.parked.isEmpty && !$0.profile.hasUnknownLag } == true
          if isDrain { drains.withLockedValue { $0.beginLoading(name, now: .now()) } }
          tasks.addTask {
            if self.claim(name, for: job) { await body(name) }
            if isDrain { self.drains.withLockedValue { $0.endLoading(name) } }
            slots.withLockedValue { $0.end(ticket) }
            ends.signal()
          }
        }
        await pauseUnlessCancelled(for: .milliseconds(20))
        await idleTopics.changes.wait(since: seen, until: .now() + .seconds(1))
      }
    }
  }

  private func hasRoomToDrain(in namespace: NamespaceName) -> Bool {
    let limit: Int = context.configuration.maxLoadedTopics
    return drains.withLockedValue { $0.admits(namespace, limit: limit) }
  }

  private func keepWatchingDrains() async {
    while !Task.isCancelled {
      let names: [TopicName] = drains.withLockedValue { $0.loaded }
      var unsent: [TopicName: Int64] = [:]
      var byLoop: [Int: [Topic]] = [:]
      for name in names {
        unsent[name] = 0
        if case .persistent(let topic)? = directory.observed(name) {
          byLoop[topic.eventLoop.id, default: []].append(topic)
        }
      }
      for (_, group) in byLoop.sorted(by: { $0.key < $1.key }) {
        for (name, entries) in await group[0].eventLoop.perform({ group.map { ($0.name, $0.unattendedBacklog) } }) {
          unsent[name] = entries
        }
      }
      drains.withLockedValue { $0.report(unsent, now: .now()) }
      await pauseUnlessCancelled(for: .milliseconds(names.isEmpty ? 1000 : 250))
    }
  }

  /// The regions whose links are down, among those that unloaded topics wait to replicate to.
  private var unreachableDestinations: Set<String> {
    var regions: Set<String> = []
    for (profile, _) in idleTopics.profiles.values.joined() where profile.job == .replicate {
      regions.formUnion(profile.destinations ?? [])
    }
    return regions.filter { if case .unreachable? = replication.messenger?.peer($0) { true } else { false } }
  }

  /// Whether the job is still to be done. Drops the record of a topic that is loaded or has moved.
  private func claim(_ name: TopicName, for job: IdleProfile.Job) -> Bool {
    guard idleTopics[name]?.profile.job == job, !context.policies.isBeingDeleted(name), context.owns(name) else {
      return false
    }
    guard directory.isPresent(name) else { return true }
    let look: UInt64 = idleTopics.beginLook(at: name)
    if directory.isLoaded(name) { idleTopics.set(name, nil, look: look) }
    return false
  }

  private func loadForReplication(_ name: TopicName) async {
    await context.logger.attempt("load the replicated topic \(name)", level: .debug) {
      _ = try await topics.topic(name, createIfMissing: false)
    }
  }

  /// Loads a topic, does its maintenance, and closes it unless it is needed.
  private func visit(_ name: TopicName, including slow: Set<IdleTopic.SlowWork>) async {
    let idleSinceMs: Int64 = idleTopics[name]?.summary?.idleSinceMs ?? WallClock.nowMs()
    let loaded: LoadedTopic
    do {
      loaded = try await directory.get(name, isVisit: true) { [self] in
        try await topics.loadIndexed(name, createIfMissing: false, isReplicator: false)
      }
    } catch {
      return context.logger.debug(
        "failed to load a topic for maintenance", metadata: ["topic": "\(name)", "reason": "\(error)"])
    }
    guard case .persistent(let topic) = loaded else { return }
    if await topic.maintenance.visit(idleSinceMs: idleSinceMs, including: slow) {
      await inactiveDeleter.deleteInactive(topic)
    }
    if await topic.perform({ $0.usage.prepareUnloading(nowMs: WallClock.nowMs()) }) == .ready {
      await directory.remove(name, unlessWantedAfterMs: .min) { await self.indexer.close($0) }
    }
    await topic.perform { $0.log.trimFloor = nil }
  }
}
