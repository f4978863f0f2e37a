import Admin
import Statistics

/// The state of each namespace's backup. Every broker reports the region's values.
enum BackupMetrics {
  static func samples(_ statuses: [BackupStatus], cluster: String) -> [MetricSample] {
    statuses.flatMap { status -> [MetricSample] in
      let values: [(name: String, value: Double?)] = [
        ("meridian_backup_age_seconds", status.ageMs.map { Double($0) / 1000 }),
        ("meridian_backup_failing", status.problem == nil && status.damage == nil ? 0 : 1),
        ("meridian_backup_holes", Double(status.holes.count)),
        (
          "meridian_backup_last_hole_timestamp_seconds",
          Double(status.holes.last.map { $0.untilMs ?? status.asOfMs } ?? 0) / 1000
        ),
        ("meridian_backup_backlog_bytes", status.backlogBytes.map { Double($0) } ?? .nan),
      ]
      let labels: [MetricSample.Label] = [.init("cluster", cluster), .init("namespace", status.namespace)]
      return values.compactMap { name, value in value.map { MetricSample(name, $0, labels: labels) } }
    }
  }
}
