import Catalog
import Telemetry
import Statistics

/// `/metrics` in Prometheus' text format.
struct MetricsRoutes {
  var services: AdminServices

  func register(_ routes: inout RouteBuilder) {
    let services = services
    let storage = services.sources.storage.map { StorageMetrics($0, on: services.loop) }
    let broker = services.sources.member.map { BrokerMetrics($0, services.configuration.balance) }
    let scrape: RouteBuilder.Handler = { request in
      if try request.isForRegion {
        return .text(PrometheusText.render(await ofRegion()), contentType: PrometheusText.contentType)
      }
      if let redirect = try services.redirectToNamedBroker(request) { return redirect }
      let maxTopics: Int = try request.queryNumber("maxTopics") ?? .max
      guard maxTopics >= 0 else { throw AdminFailure(400, "Invalid maxTopics \(maxTopics): expected 0 or more") }
      await services.sources.member?.statistics.measureBacklogAges()
      let idle = await services.broker.statistics.idleTopicStats()
      let topics = await services.broker.statistics.loadedTopicStats(.metrics).sorted { $0.key < $1.key }
        .map { (topic: $0.key, stats: $0.value) }
      var metrics = TopicMetrics(cluster: services.localCluster, idle: idle)
      metrics.showsConsumers = services.configuration.showsConsumerMetrics
      metrics.addSums(topics)
      for (topic, stats) in topics { metrics.add(topic, stats, more: TopicPropertyLabels.of(topic, services.policies)) }
      var samples = [
        MetricSample(
          "pulsar_version_info", 1,
          labels: [.init("cluster", services.localCluster), .init("version", services.configuration.version)])
      ]
      samples.append(MetricSample("meridian_illegal_events_total", Double(IllegalEvent.count), kind: .counter))
      samples.append(
        MetricSample("meridian_invariant_violations_total", Double(Invariant.violationCount), kind: .counter))
      let omitsTopics: Bool = services.configuration.showsTopicMetrics && topics.count > maxTopics
      samples += services.configuration.showsTopicMetrics && !omitsTopics ? metrics.samples : metrics.byNamespace
      samples +=
        broker?.samples(
          bytes: (
            topics.reduce(0) { $0 + $1.stats.msgThroughputIn }, topics.reduce(0) { $0 + $1.stats.msgThroughputOut }
          )) ?? []
      for view in await services.sources.member?.transactions.localViews ?? [] {
        samples += TransactionMetrics.coordinator(view, cluster: services.localCluster)
      }
      if let storage { samples += await storage.samples() }
      for source in services.sources.metrics { samples += await source() }
      var response: AdminResponse = .text(PrometheusText.render(samples), contentType: PrometheusText.contentType)
      if omitsTopics { response.headers.append(("X-Meridian-Omitted-Topics", "\(topics.count)")) }
      return request.query["brokerId"] == nil ? response : services.identified(response)
    }
    routes.get("/metrics", needs: .scrape, scrape)
    routes.get("/metrics/", needs: .scrape, scrape)
    services.configuration.metricsGateway.register(&routes, on: services.loop)
  }

  /// The topics of all brokers, for whoever reaches one address only. Those of a silent broker are absent, not 0.
  private func ofRegion() async -> [MetricSample] {
    var samples: [MetricSample] = []
    for (broker, topics) in await services.statsByBroker() {
      var metrics = TopicMetrics(cluster: services.localCluster)
      metrics.showsConsumers = services.configuration.showsConsumerMetrics
      for (topic, stats) in topics ?? [:] {
        metrics.add(topic, stats, more: TopicPropertyLabels.of(topic, services.policies))
      }
      let up = MetricSample(
        "meridian_broker_up", topics == nil ? 0 : 1, labels: [.init("cluster", services.localCluster)])
      for var sample in [up] + (services.configuration.showsTopicMetrics ? metrics.samples : metrics.byNamespace) {
        sample.labels.append(.init("broker", broker))
        samples.append(sample)
      }
    }
    return samples
  }
}
