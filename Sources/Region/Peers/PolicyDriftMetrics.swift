import Admin
import MeshHealth

/// The policy drift of each replicated namespace. Every broker reports the region's values.
enum PolicyDriftMetrics {
  static func samples(_ differences: [PolicyDifference], cluster: String) -> [MetricSample] {
    differences.map { difference in
      MetricSample(
        "meridian_policy_drift", difference.count.map { Double($0) } ?? .nan,
        labels: [
          .init("cluster", cluster), .init("namespace", difference.namespace),
          .init("remote_cluster", difference.remote),
        ])
    }
  }
}
