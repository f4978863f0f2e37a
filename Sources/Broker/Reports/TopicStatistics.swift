import Catalog
import EventLoops
import Statistics
import Subscriptions
import Telemetry
import TopicLog
import Topics

/// What a broker knows about one of its topics without loading it.
package struct TopicSnapshot: Sendable {
  package var isLoaded: Bool
  /// Nil until the metadata of an unloaded topic has been read.
  package var stats: TopicStats?
  /// For an unloaded topic, the incarnation of each region that stores all its entries.
  package var replicas: [String: UInt64] = [:]
}

/// The statistics of loaded and unloaded topics. Thread-safe.
public final class TopicStatistics: Sendable {
  /// The most unloaded topics that have statistics of their own.
  private static let detailedIdleTopics: Int = 10_000

  private struct AgeReading: Sendable {
    let name: TopicName
    /// Nil if the topic is not loaded.
    let topic: Topic?
    let position: Position
    let lastReadMs: Int64
  }

  private static let ageReadings: (atOnce: Int, time: TimeAmount) = (16, .milliseconds(500))

  private let context: BrokerContext
  private let directory: TopicDirectory
  private let idleTopics: IdleTopics
  private let peers: PeerClient
  private let ports: BrokerPorts
  private let topics: TopicProvider

  init(
    context: BrokerContext, directory: TopicDirectory, idleTopics: IdleTopics, peers: PeerClient, ports: BrokerPorts,
    topics: TopicProvider
  ) {
    (self.context, self.directory, self.idleTopics) = (context, directory, idleTopics)
    (self.peers, self.ports, self.topics) = (peers, ports, topics)
  }

  /// The statistics of a topic. Throws `topicNotFound`.
  public func topicStats(_ name: TopicName, _ options: StatsOptions = StatsOptions()) async throws -> TopicStats {
    if let stats: TopicStats = try await peers.askOwner(of: name, .stats(options: options)) { return stats }
    var stats = try await topics.topic(name, createIfMissing: false).stats(options)
    let url: String? = [ports.address.webServiceURL, ports.address.webServiceURLTLS, ports.address.serviceURL].first {
      !$0.isEmpty
    }
    stats.ownerBroker = url?.split(separator: "/").dropFirst().first.map(String.init)
    for (name, subscription) in stats.subscriptions where subscription.type == nil {
      stats.subscriptions[name]?.type = SubscriptionStats.noType
    }
    return stats
  }

  /// The statistics of every topic that is loaded, by name.
  public func loadedTopicStats(_ options: StatsOptions = StatsOptions()) async -> [TopicName: TopicStats] {
    // Concurrently: on a busy broker, each visit to a topic's loop waits for milliseconds.
    let topics: [LoadedTopic] = directory.all
    // A topic that has closed meanwhile is left out.
    let stats: [TopicStats?] = await topics.concurrentMap(atOnce: 128) { try? await $0.stats(options) }
    return zip(topics, stats).reduce(into: [:]) { $0[$1.0.name] = $1.1 }
  }

  /// The storage of a topic. Throws `topicNotFound`.
  public func topicInternalStats(_ name: TopicName) async throws -> TopicInternalStats {
    if let stats: TopicInternalStats = try await peers.askOwner(of: name, .internalStats) { return stats }
    switch try await topics.topic(name, createIfMissing: false) {
    case .persistent(let topic): return try await topic.internalStats()
    case .nonPersistent(let topic): return await topic.internalStats()
    }
  }

  package func allTopicStats() async -> [TopicName: TopicStats] {
    await measureBacklogAges()
    return await idleTopicStats().merging(loadedTopicStats(.metrics)) { $1 }
  }

  /// Nil if this broker does not own the topic.
  package func snapshot(of name: TopicName, _ options: StatsOptions) async -> TopicSnapshot? {
    guard context.owns(name) else { return nil }
    if let stats = try? await directory.observed(name)?.stats(options) {
      return TopicSnapshot(isLoaded: true, stats: stats)
    }
    guard let idle = idleTopics[name] else { return TopicSnapshot(isLoaded: false) }
    return TopicSnapshot(
      isLoaded: false, stats: idle.summary?.stats, replicas: idle.profile.hasUnknownLag ? [:] : idle.profile.replicas)
  }

  /// Bytes in the caches of all topics.
  package var cachedBytes: Int { context.loader.cache.bytesInUse }

  package var publishTimes: LatencyHistogram { context.loader.publishTimes.withLockedValue { $0 } }

  /// The statistics of the stored topics that are not loaded. A topic that was not closed is absent until it is recovered.
  ///
  /// Above 10,000 topics, the largest namespaces have one element each, named `__unloaded__`, with the sums of their topics.
  public func idleTopicStats() async -> [TopicName: TopicStats] {
    let (detailed, summed) = idleSummaries()
    var all: [TopicName: TopicStats] = [:]
    for (name, summary) in detailed {
      var stats: TopicStats = summary.stats
      let quotas: [String: BacklogQuota] = AppliedPolicies(
        topic: context.policies.cachedTopicPolicies(for: name) ?? TopicPolicies(),
        namespace: context.policies.cachedPolicies(for: name.namespace) ?? NamespacePolicies(),
        defaults: context.configuration.defaults, cluster: context.configuration.clusterName
      ).backlogQuotaMap
      if let quota = quotas[BacklogQuota.destinationStorage] { stats.backlogQuotaLimitSize = quota.limitSize }
      if let quota = quotas[BacklogQuota.messageAge] { stats.backlogQuotaLimitTime = Int64(quota.limitTime) }
      if summary.oldestMs != 0 {
        stats.oldestBacklogMessageAgeSeconds = max(0, WallClock.nowMs() - summary.oldestMs) / 1000
      }
      all[name] = stats
      if all.count % 500 == 0 { await Task.yield() }
    }
    for (namespace, totals) in summed {
      // The name is valid.
      guard let name = try? TopicName(domain: .persistent, namespace: namespace, localName: "__unloaded__") else {
        continue
      }
      var summary: IdleSummary = IdleSummary(
        storageSize: totals.storageSize, offloadedSize: totals.offloadedSize, backlogSize: totals.backlogSize)
      summary.subscriptions = [
        .init(name: name.localName, backlogEntries: totals.backlogEntries, backlogSize: 0, acknowledgedRanges: 0)
      ]
      all[name] = summary.stats
      all[name]?.summedTopics = totals.topics
      all[name]?.summedSubscriptions = totals.subscriptions
      if totals.backlogEntries > 0, let sinceMs = await backlogSinceMs(in: namespace) {
        all[name]?.oldestBacklogMessageAgeSeconds = max(0, WallClock.nowMs() - sinceMs) / 1000
      }
    }
    ParkedStatistics.add(from: idleTopics, to: &all)
    return all
  }

  /// No unacknowledged entry of a namespace's unloaded topics is older than this.
  private func backlogSinceMs(in namespace: NamespaceName) async -> Int64? {
    var oldestMs: Int64?
    for shard in 0..<IdleNamespace.shardCount {
      idleTopics.scan(namespace, shard: shard) { _, times in
        if let sinceMs = times?.backlogSinceMs, sinceMs != 0 { oldestMs = min(oldestMs ?? .max, sinceMs) }
      }
      await Task.yield()
    }
    return oldestMs
  }

  /// The topics of the smallest namespaces, and the sums of the others.
  private func idleSummaries() -> (detailed: [(TopicName, IdleSummary)], summed: [NamespaceName: IdleNamespace.Totals])
  {
    var (detailed, summed): ([(TopicName, IdleSummary)], [NamespaceName: IdleNamespace.Totals]) = ([], [:])
    for (namespace, totals) in idleTopics.totals.sorted(by: {
      ($0.value.topics, $0.key.description) < ($1.value.topics, $1.key.description)
    }) {
      guard detailed.count + totals.topics <= Self.detailedIdleTopics else {
        summed[namespace] = totals
        continue
      }
      for name in idleTopics.names(in: namespace) where !directory.isLoaded(name) {
        if let summary = idleTopics[name]?.summary { detailed.append((name, summary)) }
      }
    }
    return (detailed, summed)
  }

  /// Reads the first entry of each backlog whose start has changed. Slow storage must not fail a scrape, so the time is
  /// limited, and the next call continues with the topics that were left out.
  ///
  /// The age of a backlog costs a read, so it is measured only for a scrape of the metrics.
  package func measureBacklogAges() async {
    let readings = await dueAgeReadings()
    guard !readings.isEmpty else { return }
    let (loop, deadline) = (context.group.next(), NIODeadline.now() + Self.ageReadings.time)
    let (end, continuation) = AsyncStream.makeStream(of: Void.self)
    let timer = loop.scheduleTask(deadline: deadline) { continuation.finish() }
    defer { timer.cancel() }
    Task(on: loop) { [self] in
      await withTaskGroup(of: Void.self) { tasks in
        for (index, reading) in readings.enumerated() {
          if index >= Self.ageReadings.atOnce { await tasks.next() }
          guard NIODeadline.now() < deadline else { break }
          tasks.addTask {
            await self.context.logger.attempt("read the age of a backlog", level: .debug) {
              try await self.take(reading)
            }
          }
        }
      }
      continuation.finish()
    }
    for await _ in end {}
  }

  private func dueAgeReadings() async -> [AgeReading] {
    var byLoop: [AnyHashable: [Topic]] = [:]
    for case .persistent(let topic) in directory.all { byLoop[topic.eventLoop.id, default: []].append(topic) }
    var due: [AgeReading] = []
    for topics in byLoop.values {
      due += await topics[0].eventLoop.perform {
        topics.compactMap { topic -> AgeReading? in
          guard let start = topic.backlog.unreadStart else { return nil }
          return AgeReading(name: topic.name, topic: topic, position: start.position, lastReadMs: start.lastReadMs)
        }
      }
    }
    for (name, summary) in idleSummaries().detailed where summary.oldestMs == 0 {
      guard let start = summary.backlogStart else { continue }
      due.append(AgeReading(name: name, topic: nil, position: start, lastReadMs: 0))
    }
    return due.sorted { $0.lastReadMs < $1.lastReadMs }
  }

  private func take(_ reading: AgeReading) async throws {
    if let topic = reading.topic { return try await topic.backlog.readAge(at: reading.position) }
    guard let entry = try await context.loader.readStored(reading.position, of: reading.name, on: context.group.next())
    else {
      return
    }
    let storedMs = EntryTime.storedMs(entry.payload)
    idleTopics.update(reading.name) { if $0.backlogStart == reading.position { $0.oldestMs = storedMs } }
  }
}
