/// Metrics that belong together: one section of docs/reference/metrics.md.
///
/// Every exposed metric needs an entry in one group. Its text becomes the metric's `# HELP` line.
package struct MetricGroup: Encodable, Sendable {
  /// The name, type and meaning of one metric.
  struct Metric: Encodable, Sendable {
    let name: String
    let type: String
    let help: String
    /// Labels in addition to those of the group.
    let labels: [String]

    static func gauge(_ name: String, _ help: String, labels: [String] = []) -> Metric {
      Metric(name: name, type: MetricSample.Kind.gauge.rawValue, help: help, labels: labels)
    }

    static func counter(_ name: String, _ help: String, labels: [String] = []) -> Metric {
      Metric(name: name, type: MetricSample.Kind.counter.rawValue, help: help, labels: labels)
    }

    /// A summary of durations, with quantiles.
    static func latency(_ name: String, _ help: String) -> Metric {
      Metric(name: name, type: MetricSample.Kind.summary.rawValue, help: help, labels: ["success", "quantile"])
    }

    /// A summary without quantiles.
    static func totals(_ name: String, _ help: String) -> Metric {
      Metric(name: name, type: MetricSample.Kind.summary.rawValue, help: help, labels: ["success"])
    }
  }

  let title: String
  /// Which processes expose the metrics, and when, in Markdown.
  let note: String
  let labels: [String]
  let metrics: [Metric]

  /// All groups, in the order of the manual.
  package static let all: [MetricGroup] = [
    links, linkTraffic, replicators, relays, subscriptionCopies, quorums, backlogLimits, failoverEpochs, policyDrift,
    load, bottlenecks, fillingDisks,
    failover, autoFailover, topics,
    topicStorage,
    subscriptions,
    consumers, transactionCoordinators, topicTransactions,
    brokerTotals,
    brokerRequests, offload, backups, ownership,
    process,
    proxy, ledgerClient, autoRecovery, bookieRequests, journal, bookieStorage, garbageCollection, bookieHealth,
  ]

  /// The description of each metric, by name.
  static let help: [String: String] = Dictionary(all.flatMap(\.metrics).map { ($0.name, $0.help) }) { first, _ in first
  }
}
