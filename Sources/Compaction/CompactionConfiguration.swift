/// A broker's settings for topic compaction.
package struct CompactionConfiguration: Sendable {
  /// How often a topic's backlog is compared with its threshold (`brokerServiceCompactionMonitorIntervalInSeconds`).
  package var monitorInterval: Duration = .seconds(60)
  /// Whether messages without a key are kept (`topicCompactionRetainNullKey`).
  package var retainsNullKey: Bool = false
  /// Which message of a key is kept (`compactionServiceFactoryClassName`).
  package var order: CompactionOrder = .log
  /// See ``TombstoneExpiry`` (`topicCompactionTombstoneRetentionSeconds`).
  package var tombstoneRetention: Duration = .seconds(86_400)
  /// Distinct keys that one pass holds in memory (`topicCompactionMaxKeysPerPass`). The default needs 128 MiB.
  package var maxKeysPerPass: Int = 6_000_000
  /// Topics that a broker compacts at the same time (`topicCompactionMaxConcurrentRuns`).
  package var maxConcurrentRuns: Int = 2
  /// Bytes that a pass rewrites between two checkpoints, at least.
  package var checkpointBytes: Int64 = 64 << 20

  package init() {}
}
