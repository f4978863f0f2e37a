import Topics
import Subscriptions
import Statistics
import Catalog
import EventLoops
import Telemetry
import TopicLog

/// Looking after the stored topics that nobody has loaded: subscriptions whose consumers are away have a backlog there,
/// messages grow too old, and what is acknowledged is to be deleted.
///
/// Of most of them metadata say that nothing is to be done. The others are loaded for it, a few at a time, and closed again.
extension Broker {
  /// Topics at a time.
  private static let idleTopicWidth = (looks: 32, loads: 4)

  /// What is known of the stored topics that are not loaded. One that was not closed is left out until it was looked into.
  public func idleTopicStats() async -> [TopicName: TopicStats] {
    var all: [TopicName: TopicStats] = [:]
    for (name, topic) in idleTopics.all where !topic.log.needsOpening && !directory.isLoaded(name) {
      let applied = AppliedPolicies(
        topic: policies.cachedTopicPolicies(for: name) ?? TopicPolicies(),
        namespace: policies.cachedPolicies(for: name.namespace) ?? NamespacePolicies(),
        defaults: configuration.defaults, cluster: configuration.clusterName)
      all[name] = topic.stats(applied.backlogQuotaMap)
      if let oldest = topic.oldest, oldest.position == topic.backlogStart {
        all[name]?.oldestBacklogMessageAgeSeconds = max(0, WallClock.nowMs() - oldest.storedMs) / 1000
      }
      // There may be thousands.
      if all.count % 500 == 0 { await Task.yield() }
    }
    return all
  }

  /// Looks after them until cancelled.
  func keepIdleTopics() async {
    let interval = min(
      configuration.retentionCheckInterval, configuration.messageExpiryCheckInterval,
      configuration.backlogQuotaCheckInterval, .seconds(60))
    while !Task.isCancelled {
      // If metadata do not answer, what is known of the topics stays.
      await logger.attempt("scan unloaded topics", level: .debug) {
        let names = try await storedTopicsNotPresent()
        idleTopics.keep(Set(names))
        // What can be told of each comes first: it is quick.
        await forEach(names, width: Self.idleTopicWidth.looks) { await $0.look(at: $1) }
        await forEach(names, width: Self.idleTopicWidth.loads) { await $0.lookAfter($1) }
      }
      await pauseUnlessCancelled(for: max(interval, .milliseconds(100)))
    }
  }

  /// Closes a topic, of which is known afterwards what it holds.
  func close(_ loaded: LoadedTopic) async {
    guard case .persistent(let topic) = loaded else { return await loaded.close() }
    await topic.close { self.idleTopics.left(topic.name, $0.map { IdleTopic($0, idleSinceMs: WallClock.nowMs()) }) }
  }

  private func storedTopicsNotPresent() async throws -> [TopicName] {
    var names: [TopicName] = []
    for namespace in policies.namespaces() {
      names += try await storedTopics(in: namespace) { !directory.isPresent($0) && owns($0) }
    }
    return names
  }

  private func forEach(_ names: [TopicName], width: Int, _ body: @escaping @Sendable (Broker, TopicName) async -> Void)
    async
  {
    await withTaskGroup(of: Void.self) { group in
      for (index, name) in names.enumerated() {
        if index >= width { await group.next() }
        if Task.isCancelled { break }
        group.addTask { await body(self, name) }
      }
    }
  }

  private func look(at name: TopicName) async {
    guard idleTopics[name] == nil, owns(name), !directory.isPresent(name) else { return }
    let look = idleTopics.beginLook(at: name)
    do {
      let log = try await StoredLog.read(name: name.storagePath, metadata: metadata)
      let nowMs = WallClock.nowMs()
      idleTopics.seen(name, log.map { IdleTopic($0, idleSinceMs: nowMs) }, look: look)
    } catch {
      idleTopics.seen(name, nil, look: look)
      logger.debug("failed to read topic metadata", metadata: ["topic": "\(name)", "reason": "\(error)"])
    }
  }

  private func lookAfter(_ name: TopicName) async {
    guard let topic = idleTopics[name], !directory.isPresent(name), !policies.isBeingDeleted(name),
      let namespace = policies.cachedPolicies(for: name.namespace),
      let effective = try? await effectivePolicies(name, namespace),
      // Those that are replicated are kept loaded.
      effective.plan.remoteClusters.isEmpty || replicatorFactory == nil
    else { return }
    switch topic.need(effective, configuration, nowMs: WallClock.nowMs()) {
    case .nothing: return
    case .loading: await visit(name, topic)
    case .age(let position):
      do {
        guard let entry = try await loader.readStored(position, of: name, on: group.next()) else {
          return
        }
        let storedMs = EntryTime.storedMs(entry.payload)
        idleTopics.update(name) { $0.oldest = (position, storedMs) }
        await lookAfter(name)
      } catch {
        logger.debug(
          "failed to read the oldest message of a topic", metadata: ["topic": "\(name)", "reason": "\(error)"])
      }
    }
  }

  /// Loads a topic, does what is to be done, and closes it unless somebody has come for it.
  private func visit(_ name: TopicName, _ known: IdleTopic) async {
    var isKept = known.isKept
    var visited: Topic?
    do {
      let loaded = try await directory.get(name, isVisit: true) { [self] in
        try await load(name, createIfMissing: false, isReplicator: false)
      }
      guard case .persistent(let topic) = loaded else { return }
      visited = topic
      if !known.mayBeTrimmed(configuration, nowMs: WallClock.nowMs()) {
        try await topic.onLoop { $0.log.trimFloor = .earliest }
      }
      await topic.lookAfter()
      let nowMs = WallClock.nowMs()
      let (isDue, isForsaken) = try await topic.onLoop { topic in
        topic.lastUseMs = min(topic.lastUseMs, known.idleSinceMs)
        let isForsaken = topic.isForsaken(nowMs: nowMs)
        if isForsaken { topic.log.trimFloor = nil }
        return (topic.policies.givesUp(idleSinceMs: topic.lastUseMs, nowMs: nowMs), isForsaken)
      }
      if isForsaken { return await deleteInactive(topic) }
      isKept = isDue
    } catch {
      logger.debug("maintenance of an unloaded topic failed", metadata: ["topic": "\(name)", "reason": "\(error)"])
    }
    await directory.remove(name, unlessWanted: true) { await self.close($0) }
    await visited?.perform { $0.log.trimFloor = nil }
    idleTopics.update(name) { topic in
      topic = IdleTopic(topic.log, idleSinceMs: known.idleSinceMs)
      topic.visitedMs = WallClock.nowMs()
      topic.isKept = isKept
    }
  }
}
