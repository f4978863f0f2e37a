import Admin
import Catalog
import GeoReplication
import Statistics
import Topics

/// The replication backlog limits of a region. Every broker reports the region's totals.
enum BacklogLimitMetrics {
  static func samples(_ statuses: [BacklogShare.Route: BacklogLimitStatus], cluster: String) -> [MetricSample] {
    statuses.flatMap { route, status in
      let values: KeyValuePairs<String, Double> = [
        "bytes": status.limit.maxBytes.map { Double($0) } ?? .infinity, "used_bytes": Double(status.usedBytes),
        "seconds_left": status.secondsLeft ?? (status.isComplete ? .infinity : .nan),
        "reached": status.isReached ? 1 : 0,
      ]
      return values.map {
        MetricSample(
          "meridian_replication_backlog_limit_\($0)", $1,
          labels: [
            .init("cluster", cluster), .init("namespace", route.namespace.description),
            .init("remote_cluster", route.destination),
          ])
      }
    }
  }
}
