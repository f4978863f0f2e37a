import TopicLog

/// Pulsar's metrics of storage and cache. As there, a class is a count of the last minute, and does not include the classes below it.
enum ActivityMetrics {
  private typealias Row = (name: String, figure: LogActivity.Figure, divisor: Double)

  private static let ofTopic: [Row] = [
    ("storage_write_rate", .written, 60), ("storage_write_latency_count", .written, 1),
    ("storage_write_latency_sum", .writeMicroseconds, 1000),
    ("storage_write_latency_le_0_5", .within500us, 1), ("storage_write_latency_le_1", .within1ms, 1),
    ("storage_write_latency_le_5", .within5ms, 1), ("storage_write_latency_le_10", .within10ms, 1),
    ("storage_write_latency_le_20", .within20ms, 1), ("storage_write_latency_le_50", .within50ms, 1),
    ("storage_write_latency_le_100", .within100ms, 1), ("storage_write_latency_le_200", .within200ms, 1),
    ("storage_write_latency_le_1000", .within1s, 1), ("storage_write_latency_overflow", .slower, 1),
    ("entry_size_count", .written, 1), ("entry_size_sum", .writtenBytes, 1),
    ("entry_size_le_128", .upTo128, 1), ("entry_size_le_512", .upTo512, 1), ("entry_size_le_1_kb", .upTo1K, 1),
    ("entry_size_le_2_kb", .upTo2K, 1), ("entry_size_le_4_kb", .upTo4K, 1), ("entry_size_le_16_kb", .upTo16K, 1),
    ("entry_size_le_100_kb", .upTo100K, 1), ("entry_size_le_1_mb", .upTo1M, 1), ("entry_size_overflow", .larger, 1),
    ("storage_read_rate", .cold, 60),
  ]

  private static let ofBroker: [Row] = [
    ("ml_cache_hits_rate", .cached, 60), ("ml_cache_hits_throughput", .cachedBytes, 60),
    ("ml_cache_misses_rate", .cold, 60),
    ("ml_cache_misses_throughput", .coldBytes, 60), ("ml_cache_evictions", .evictions, 1),
  ]

  static func topic(_ activity: [Double]?, _ labels: [MetricSample.Label]) -> [MetricSample] {
    activity.map { samples(ofTopic, [$0], labels) } ?? []
  }

  static func broker(_ activities: [[Double]], _ labels: [MetricSample.Label]) -> [MetricSample] {
    samples(ofBroker, activities, labels)
  }

  private static func samples(_ rows: [Row], _ activities: [[Double]], _ labels: [MetricSample.Label]) -> [MetricSample]
  {
    rows.map { row in
      let sum = activities.reduce(0.0) { $0 + ($1.dropFirst(row.figure.rawValue).first ?? 0) }
      return MetricSample("pulsar_\(row.name)", sum / row.divisor, labels: labels)
    }
  }
}
