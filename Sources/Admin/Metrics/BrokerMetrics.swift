import Telemetry
import Broker
import Catalog
import EventLoops
import Ownership

/// Connections, lookups, ownership and load of one broker.
final class BrokerMetrics: Sendable {
  private let broker: Broker
  private let settings: BalanceConfiguration
  private let windows = NIOLockedValueBox<[String: QuantileWindow]>([:])

  init(_ broker: Broker, _ settings: BalanceConfiguration) { (self.broker, self.settings) = (broker, settings) }

  /// - Parameter bytes: what its topics take in and send out in a second.
  func samples(bytes: (in: Double, out: Double)) -> [MetricSample] {
    let labels = [MetricSample.Label("cluster", broker.configuration.clusterName)]
    let (open, counts) = (broker.sessions.connectionCount, broker.counters.current)
    var metrics = MetricsBuilder(windows: windows.withLockedValue { $0 }, now: .now())
    metrics.gauge("pulsar_active_connections", open, labels)
    metrics.counter("pulsar_connection_created_total_count", Int64(counts.connectionsOpened), labels)
    metrics.counter("pulsar_connection_create_success_count", Int64(counts.connectionsAccepted), labels)
    metrics.counter("pulsar_connection_create_fail_count", Int64(counts.connectionsRefused), labels)
    let access = broker.configuration.doorkeeper.counts.withLockedValue { $0 }
    metrics.counter("pulsar_authentication_success_total", Int64(access.authenticated), labels)
    metrics.counter("pulsar_authentication_failures_total", Int64(access.unauthenticated), labels)
    metrics.counter("meridian_authorization_failures_total", Int64(access.unauthorized), labels)
    if let audit = broker.configuration.doorkeeper.audit {
      metrics.counter("meridian_audit_lost_lines_total", Int64(audit.lost), labels)
    }
    metrics.latency("pulsar_broker_publish_latency", broker.statistics.publishTimes, labels)
    if broker.transactions.isEnabled {
      metrics.latency("meridian_txn_commit_latency", broker.transactions.commitTimes, labels)
    }
    metrics.latency("pulsar_broker_lookup", counts.lookups.times, labels)
    metrics.counter("pulsar_broker_lookup_answers_total", counts.lookups.times.count, labels)
    metrics.counter("pulsar_broker_lookup_failures_total", Int64(counts.lookups.failed), labels)
    metrics.gauge("pulsar_broker_lookup_pending_requests", counts.lookups.pending, labels)
    metrics.latency("pulsar_topic_load_times", counts.topicLoads.times, labels)
    metrics.counter("pulsar_topic_load_failed_count", Int64(counts.topicLoads.failed), labels)
    metrics.gauge("pulsar_broker_topic_load_pending_requests", counts.topicLoads.pending, labels)
    metrics.gauge("pulsar_ml_cache_used_size", broker.statistics.cachedBytes, labels)
    for namespace in broker.policies.namespaces() {
      guard let home = broker.policies.cachedPolicies(for: namespace)?.home else { continue }
      metrics.gauge(
        "meridian_failover_epochs_left", home.epochsLeft, labels + [MetricSample.Label("namespace", "\(namespace)")])
    }
    windows.withLockedValue { $0 = metrics.windows }
    guard let ownership = broker.ownership else { return metrics.samples + Limit.samples(labels) }

    let (moves, owners) = (ownership.counts.withLockedValue { $0 }, ownership.owners)
    metrics.gauge("meridian_broker_has_session", ownership.session == nil ? 0 : 1, labels)
    metrics.gauge("meridian_broker_is_leader", ownership.isLeader ? 1 : 0, labels)
    metrics.gauge("meridian_broker_bundles", owners.count { $0.broker == ownership.name }, labels)
    metrics.gauge("meridian_region_bundles_without_owner", owners.count { $0.broker == nil }, labels)
    metrics.counter("meridian_broker_bundles_handed_over_total", Int64(moves.handedOver), labels)
    metrics.counter("pulsar_lb_unload_bundle_count", Int64(moves.shed), labels)
    metrics.counter("pulsar_lb_unload_broker_count", Int64(moves.shedders), labels)
    metrics.counter("pulsar_lb_bundles_split_count", Int64(moves.split), labels)
    let load = ownership.lastReport.withLockedValue { $0 }
    metrics.gauge("pulsar_lb_cpu_usage", 100 * load.cpu, labels)
    metrics.gauge(
      "pulsar_lb_memory_usage", 100 * Double(load.memoryBytes) / Double(max(1, load.memoryLimitBytes)), labels)
    if settings.networkGigabits > 0 {
      metrics.gauge("pulsar_lb_bandwidth_in_usage", bytes.in * 8e-7 / settings.networkGigabits, labels)
      metrics.gauge("pulsar_lb_bandwidth_out_usage", bytes.out * 8e-7 / settings.networkGigabits, labels)
    }
    return metrics.samples + Limit.samples(labels)
  }
}
