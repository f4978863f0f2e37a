import Broker
import Bytes
import Catalog
import EventLoops
import Ownership
import Statistics

/// `/admin/v2/broker-stats`: the statistics of one broker in Pulsar's JSON.
struct BrokerStatsRoutes {
  private struct Metrics: Encodable {
    var dimensions: [String: String]
    var metrics: [String: Double]
  }

  /// A topic's statistics, with the counters that Pulsar names differently in this route.
  private struct TopicEntry: Encodable {
    private enum Key: CodingKey { case producerCount, msgInCount, bytesInCount, msgOutCount, bytesOutCount }

    var stats: TopicStats

    func encode(to encoder: any Encoder) throws {
      try stats.encode(to: encoder)
      var fields: KeyedEncodingContainer<Key> = encoder.container(keyedBy: Key.self)
      try fields.encode(stats.publishers.count, forKey: .producerCount)
      try fields.encode(stats.msgInCounter, forKey: .msgInCount)
      try fields.encode(stats.bytesInCounter, forKey: .bytesInCount)
      try fields.encode(stats.msgOutCounter, forKey: .msgOutCount)
      try fields.encode(stats.bytesOutCounter, forKey: .bytesOutCount)
    }
  }

  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let base: String = "\(AdminRoutes.base)/broker-stats"
    routes.get("\(base)/topics", needs: .observe) { try await topics($0) }
    routes.get("\(base)/metrics", needs: .observe) { _ in try .json(await metrics()) }
    routes.get("\(base)/load-report", needs: .observe) { _ in
      var (total, byBundle): (TopicTotals, [String: TopicTotals]) = (TopicTotals(), [:])
      forEach(await services.broker.statistics.loadedTopicStats(StatsOptions())) { topic, range, stats in
        total.add(stats)
        byBundle[BundleName(topic.namespace, range).description, default: TopicTotals()].add(stats)
      }
      return try .json(BrokerLoadAnswer(await load(), total: total, byBundle: byBundle, services))
    }
  }

  private func topics(_ request: AdminRequest) async throws -> AdminResponse {
    var all: [TopicName: TopicStats] = await services.broker.statistics.loadedTopicStats(StatsOptions())
    for (broker, topics) in try request.isForRegion ? await services.statsByBroker() : [] {
      guard let topics else {
        throw AdminFailure(503, "Cannot list the topics of broker \(broker): it is not responding")
      }
      all.merge(topics) { $1 }
    }
    // No client of Pulsar sends `scope`, so that form keeps its released layout.
    if try request.flag("flat", default: request.query["scope"] != nil) {
      var flat: [String: NameMap<TopicStats>] = [:]
      for (topic, stats) in all { flat[topic.namespace.description, default: [:]][topic.description] = stats }
      return try .json(flat)
    }
    var nested: [String: [String: [String: NameMap<TopicEntry>]]] = [:]
    forEach(all) { topic, range, stats in
      let (namespace, domain): (String, String) = (topic.namespace.description, topic.domain.rawValue)
      nested[namespace, default: [:]][range.description, default: [:]][domain, default: [:]][topic.description] =
        TopicEntry(stats: stats)
    }
    return try .json(nested)
  }

  private func metrics() async -> [Metrics] {
    let topics: [TopicName: TopicStats] = await services.broker.statistics.loadedTopicStats(StatsOptions())
    var byNamespace: [String: TopicTotals] = [:]
    for (topic, stats) in topics { byNamespace[topic.namespace.description, default: TopicTotals()].add(stats) }
    var all: [Metrics] = byNamespace.sorted { $0.key < $1.key }.map {
      Metrics(dimensions: ["namespace": $0.key], metrics: $0.value.metrics)
    }
    guard let broker: Broker = services.sources.member else { return all }
    func add(_ name: String, _ metrics: [String: Double]) {
      all.append(
        Metrics(
          dimensions: ["broker": services.brokerID(), "cluster": services.localCluster, "metric": name],
          metrics: metrics))
    }
    let counts: BrokerCounts = broker.counters.current
    let load: LoadReport = await load()
    let connections: [String: Int] = [
      "brk_active_connections": broker.sessions.connectionCount,
      "brk_connection_created_total_count": counts.connectionsOpened,
      "brk_connection_create_success_count": counts.connectionsAccepted,
      "brk_connection_create_fail_count": counts.connectionsRefused,
    ]
    add("broker_connection", connections.mapValues { Double($0) })
    add("pulsar_topic_load_times", ["brk_topic_load_failed_count": Double(counts.topicLoads.failed)])
    let memory: Double = Double(load.memoryBytes) / Double(max(1, load.memoryLimitBytes))
    add("loadBalancing", ["brk_lb_cpu_usage": 100 * load.cpu, "brk_lb_memory_usage": 100 * memory])
    let logs: Double = Double(topics.keys.count(where: \.isPersistent))
    return all + [
      Metrics(
        dimensions: [:],
        metrics: ["brk_ml_count": logs, "brk_ml_cache_used_size": Double(broker.statistics.cachedBytes)])
    ]
  }

  /// A standalone region balances nothing, so it measures its load only on request.
  private func load() async -> LoadReport {
    guard let ownership: BundleOwnership = services.ownership else { return await services.sources.load() }
    return ownership.lastReport.withLockedValue { $0 }
  }

  private func forEach(_ topics: [TopicName: TopicStats], _ body: (TopicName, _ bundle: HashRange, TopicStats) -> Void)
  {
    var maps: [NamespaceName: BundleMap] = [:]
    for (topic, stats) in topics {
      let map: BundleMap = maps[topic.namespace] ?? services.policies.bundles(of: topic.namespace)
      maps[topic.namespace] = map
      body(topic, map.range(of: topic.bundleHash), stats)
    }
  }
}
