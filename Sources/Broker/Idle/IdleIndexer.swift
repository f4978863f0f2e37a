import Catalog
import EventLoops
import Ownership
import Subscriptions
import Telemetry
import TopicLog
import Topics

/// Keeps the index of unloaded topics complete, and decides what each of them needs next. Thread-safe.
final class IdleIndexer: Sendable {
  private let context: BrokerContext
  private let directory: TopicDirectory
  private let idleTopics: IdleTopics
  private let resolver: PolicyResolver
  private let replication: ReplicationAccess
  private let catalog: TopicCatalog
  private let pages: IdlePageWriter

  init(
    context: BrokerContext, directory: TopicDirectory, idleTopics: IdleTopics, resolver: PolicyResolver,
    replication: ReplicationAccess, catalog: TopicCatalog
  ) {
    (self.context, self.directory, self.idleTopics) = (context, directory, idleTopics)
    (self.resolver, self.replication, self.catalog) = (resolver, replication, catalog)
    pages = IdlePageWriter(context: context, directory: directory, idleTopics: idleTopics, replication: replication)
  }

  /// Closes a topic, and puts it in the index.
  func close(_ loaded: LoadedTopic) async {
    guard case .persistent(let topic) = loaded else { return await loaded.close() }
    let (idleSinceMs, dormancy) = await topic.eventLoop.perform { (topic.usage.idleSinceMs, topic.usage.dormancy) }
    await topic.close { log in
      guard let log else { return }
      var idle: IdleTopic = IdleTopic(log, idleSinceMs: idleSinceMs ?? WallClock.nowMs())
      (idle.visitedMs, idle.isKept) = (dormancy.visitedMs, dormancy.isKept)
      self.record(topic.name, idle, look: nil)
    }
    discover(topic.name)
    pages.note(topic.name)
  }

  /// Puts a topic that may be stored in the index, unless it is there.
  func discover(_ name: TopicName) {
    guard name.isPersistent, context.owns(name) else { return }
    idleTopics.discover(name, isReplicated: !remoteRegions(of: name).isEmpty)
  }

  /// Applies a change of a namespace's policies to its unloaded topics.
  func recheckIdleTopics(in namespace: NamespaceName) {
    guard let own = context.policies.cachedPolicies(for: namespace) else { return }
    let effective: EffectivePolicies = context.loader.policies(
      namespace: own, topic: TopicPolicies(), limits: context.policies.cachedLimits(for: namespace))
    let regions: Set<String> = replication.replicatorFactory == nil ? [] : effective.plan.remoteClusters
    idleTopics.apply(IdleRules(effective, namespace: own), regions: regions, to: namespace)
  }

  /// Applies a change of a topic's own policies to it, or to its partitions.
  func recheckIdleTopic(_ name: TopicName) {
    guard name.isPersistent else { return }
    let regions: Set<String> = remoteRegions(of: name)
    let partitions: Int = context.policies.cachedPartitions(of: name)?.partitions ?? 0
    for part in [name] + (0..<partitions).map(name.partition) { idleTopics.recheck(part, regions: regions) }
  }

  private func remoteRegions(of name: TopicName) -> Set<String> {
    replication.replicatorFactory == nil ? [] : context.policies.replicationPlan(of: name)?.remoteClusters ?? []
  }

  func forgetForeignTopics() {
    let (holdings, listings) = (context.ownership?.holdings ?? [:], idleTopics.listings)
    for namespace in idleTopics.totals.keys
    where listings[namespace]?.holding.map({ $0 == holdings[namespace] }) != true {
      for name in idleTopics.names(in: namespace) where !context.owns(name) { forgetIdle(name) }
    }
  }

  /// If the topic turns out to be this broker's after all, the next listing finds it.
  func forgetIdle(_ name: TopicName) {
    idleTopics.forget(name)
    if context.ownership?.hasLost(name) != true { idleTopics.setListing(nil, of: name.namespace) }
  }

  func keepWritingPages() async { await pages.keepWriting { resolver.policyRevision } }

  func keepListing() async {
    let changes: ChangeSignal = context.ownership?.watch.changes ?? ChangeSignal(on: context.group.next())
    while !Task.isCancelled {
      let seen: Int = changes.count
      // If the metadata store does not answer, the lag stays unknown.
      await context.logger.attempt("list the stored topics", level: .debug) { try await listNewNamespaces() }
      if let account = replication.replicatorFactory as? any UnloadedReplicaAccount {
        idleTopics.refill(account.remoteIncarnations)
        IdleParking(replication.replicatorFactory)?.resume(in: idleTopics)
      } else {
        replication.replicatorFactory?.topicsLoading(BrokerInventory.replicas(in: idleTopics).unknown ?? 0)
      }
      await changes.wait(since: seen, until: .now() + .seconds(1))
    }
  }

  /// What this broker owns of a namespace; nil unless each of those topics is in the index or in the directory.
  func currentListing(of namespace: NamespaceName) -> IdleTopics.Listing? {
    let now: IdleTopics.Listing = IdleTopics.Listing(
      holding: context.ownership?.holdings[namespace], restorations: context.metadata.restorations)
    return idleTopics.listings[namespace]?.covers(now) == true ? now : nil
  }

  /// Lists the namespaces in which this broker may have gained topics since their last listing.
  private func listNewNamespaces() async throws {
    let (holdings, known) = (context.ownership?.holdings, idleTopics.listings)
    func listing(_ name: NamespaceName) -> IdleTopics.Listing {
      IdleTopics.Listing(holding: holdings?[name], restorations: context.metadata.restorations)
    }
    let all: [NamespaceName] = context.policies.namespaces()
    idleTopics.keep(Set(all))
    let new: [NamespaceName] = all.filter { known[$0]?.covers(listing($0)) != true }
    let replicated: Set<NamespaceName> = new.isEmpty ? [] : Set(context.policies.replicatedNamespaces())
    for name in new where replicated.contains(name) { try await list(name, as: listing(name)) }
    idleTopics.searchEnded()
    for name in new where !replicated.contains(name) { try await list(name, as: listing(name)) }
  }

  private func list(_ namespace: NamespaceName, as listing: IdleTopics.Listing) async throws {
    recheckIdleTopics(in: namespace)
    var needsListing: Bool = context.ownership == nil || listing.holding != nil
    if needsListing {
      let reader: IdlePageReader = IdlePageReader(
        context: context, directory: directory, idleTopics: idleTopics, resolver: resolver, replication: replication,
        writer: pages, discover: { self.discover($0) })
      await context.logger.attempt("read the topic index of \(namespace)", level: .debug) {
        if try await reader.list(namespace, as: listing) { needsListing = false }
      }
    }
    var after: TopicName?
    while needsListing {
      // The pages are large, because etcd's cost for each one grows with the number of keys after it.
      let page: [TopicName] = try await catalog.storedTopics(in: namespace, after: after, limit: 10_000)
      guard let last = page.last else { break }
      for (index, name) in page.enumerated() {
        if !directory.isLoaded(name) { discover(name) }
        if index % 1000 == 999 { await Task.yield() }
      }
      idleTopics.changes.signal()
      after = last
      pages.note(page.count, missingIn: IdlePageRange(namespace: namespace, after: ""))
    }
    idleTopics.setListing(listing, of: namespace)
  }

  func examine(_ name: TopicName) async {
    let look: UInt64 = idleTopics.beginLook(at: name)
    await context.logger.attempt("read the metadata of \(name)", level: .debug) {
      guard let log = try await StoredLog.read(name: name.storagePath, metadata: context.metadata) else {
        idleTopics.set(name, nil, look: look)
        return
      }
      var topic: IdleTopic =
        idleTopics[name]?.summary?.topic(with: log) ?? IdleTopic(log, idleSinceMs: WallClock.nowMs())
      if let effective = resolver.cachedEffectivePolicies(of: name),
        case .age(let position) = topic.need(effective, context.configuration, nowMs: WallClock.nowMs()),
        // If the entry cannot be read, the record is stored without its age and is due again.
        let entry = try? await context.loader.readStored(position, of: name, on: context.group.next())
      {
        topic.oldest = (position, EntryTime.storedMs(entry.payload))
      }
      record(name, topic, look: look)
    }
  }

  /// Decides what a topic needs next, and when.
  /// - Parameter look: nil if the topic has just been closed.
  private func record(_ name: TopicName, _ topic: IdleTopic, look: UInt64?) {
    let (revision, nowMs) = (resolver.policyRevision, WallClock.nowMs())
    guard let effective = resolver.cachedEffectivePolicies(of: name), context.owns(name) else { return }
    var record: IdleTopics.Record = IdleTopics.Record(name, topic, effective)
    let parking: IdleParking? = IdleParking(replication.replicatorFactory)
    if let replicas = replication.replicatorFactory == nil ? (settled: [:], parked: [:]) : topic.replicas(effective),
      replicas.parked.isEmpty || parking != nil
    {
      record.profile.settle(topic, with: replicas.settled, effective)
      if topic.need(effective, context.configuration, nowMs: nowMs) == .loading {
        let slow: Set<IdleTopic.SlowWork> = topic.slowWork(effective, nowMs: nowMs)
        record.profile.job = slow.contains(.offload) ? .offload : slow.isEmpty ? .visit : .compact
      } else {
        // Topics become due together, so that a shard is scanned once in an interval.
        let step: Int64 = idleCheckIntervalMs
        record.dueMs = topic.dueMs(effective, context.configuration, nowMs: nowMs).map { ($0 / step + 1) * step }
      }
      parking?.park(name, replicas.parked, in: &record)
    } else {
      // The links remember the lag of a topic that was closed here.
      (record.profile.job, record.profile.hasUnknownLag) = (.replicate, look != nil)
      if look == nil { record.dueMs = nowMs + 2000 }
    }
    guard idleTopics.set(name, record, look: look) else { return }
    if !record.profile.replicas.isEmpty || !record.profile.parked.isEmpty {
      (replication.replicatorFactory as? any UnloadedReplicaAccount)?.topicSettled(name)
    }
    if resolver.policyRevision != revision { idleTopics.recheck(name, regions: remoteRegions(of: name)) }
  }

  private var idleCheckIntervalMs: Int64 {
    let interval: Duration = min(
      context.configuration.retentionCheckInterval, context.configuration.messageExpiryCheckInterval,
      context.configuration.backlogQuotaCheckInterval, .seconds(60))
    return max(interval.milliseconds, 100)
  }
}
