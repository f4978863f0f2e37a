extension BookkeeperClientSettings {
  /// The settings of configuration files: Pulsar's of the same names.
  static let settings: [Setting<BookkeeperClientSettings>] = [
    answerSettings, placementSettings, spreadSettings, tlsSettings,
  ].flatMap { $0 }

  private static let answerSettings: [Setting<BookkeeperClientSettings>] = [
    .integer(
      "bookkeeperClientTimeoutInSeconds", \.bookkeeperClientTimeoutInSeconds, SettingNumber.positive,
      "Timeout, in seconds, for a write or read on one bookie."),
    .integer(
      "bookkeeperClientSpeculativeReadTimeoutInMillis", \.bookkeeperClientSpeculativeReadTimeoutInMillis,
      SettingNumber.natural,
      "Maximum time, in milliseconds, to wait for a bookie before sending the same read to a second bookie (a "
        + "speculative read). If 0, the wait depends only on observed read latency."),
    .flag(
      "bookkeeperClientReorderReadSequenceEnabled", \.bookkeeperClientReorderReadSequenceEnabled,
      "Read from healthy bookies before those that are slow, recently failed or unavailable."),
    .flag(
      "bookkeeperEnableStickyReads", \.bookkeeperEnableStickyReads,
      "Read a ledger from a single bookie when every bookie in its ensemble has all entries (sticky reads)."),
    .flag(
      "bookkeeperClientHealthCheckEnabled", \.bookkeeperClientHealthCheckEnabled,
      "Quarantine bookies that fail frequently."),
    .integer(
      "bookkeeperClientHealthCheckIntervalSeconds", \.bookkeeperClientHealthCheckIntervalSeconds,
      SettingNumber.positive,
      "Window, in seconds, over which a bookie's failures are counted."),
    .integer(
      "bookkeeperClientHealthCheckErrorThresholdPerInterval", \.bookkeeperClientHealthCheckErrorThresholdPerInterval,
      SettingNumber.positive, "Number of failures within the health check window at which a bookie is quarantined."),
    .integer(
      "bookkeeperClientQuarantineTimeInSeconds", \.bookkeeperClientQuarantineTimeInSeconds, SettingNumber.positive,
      "Seconds for which a bookie stays quarantined."),
    .integer(
      "bookkeeperClientAddEntryQuorumTimeoutInSeconds", \.bookkeeperClientAddEntryQuorumTimeoutInSeconds,
      SettingNumber.natural,
      "Seconds that an entry may wait for its ack quorum before the ledger fails; 0 means no timeout."
    ),
    .integer(
      "bookkeeperClientMaxBytesPerBookie", \.bookkeeperClientMaxBytesPerBookie, SettingNumber.positive,
      "Replace a bookie when it falls this many bytes behind the rest of its ensemble. The limit applies to "
        + "each event loop thread separately."),
    .integer(
      "backgroundMinBytesPerSecond", \.backgroundMinBytesPerSecond, SettingNumber.natural,
      "Bytes per second that a busy broker reads for backlogs and offloads without waiting for their fair share; 0 means "
        + "that reads never wait."),
  ]

  static let placementSettings: [Setting<BookkeeperClientSettings>] = [
    .flag(
      "bookkeeperClientRackawarePolicyEnabled", \.bookkeeperClientRackawarePolicyEnabled,
      "Place the replicas of an entry on different racks."),
    .flag(
      "bookkeeperClientRegionawarePolicyEnabled", \.bookkeeperClientRegionawarePolicyEnabled,
      "Place the replicas of an entry in different bookie regions first, then on different racks within each."),
    .integer(
      "bookkeeperClientMinNumRacksPerWriteQuorum", \.bookkeeperClientMinNumRacksPerWriteQuorum, 1...1024,
      "Minimum number of racks (or bookie regions) that the replicas of an entry should span."),
    .flag(
      "bookkeeperClientEnforceMinNumRacksPerWriteQuorum", \.bookkeeperClientEnforceMinNumRacksPerWriteQuorum,
      "Fail writes instead of placing replicas on fewer than the minimum number of racks (or bookie regions)."),
    .flag(
      "bookkeeperDiskWeightBasedPlacementEnabled", \.bookkeeperDiskWeightBasedPlacementEnabled,
      "Prefer bookies with more free disk space."),
  ]

  private static let spreadSettings: [Setting<BookkeeperClientSettings>] = [
    .flag(
      "bookkeeper_opportunisticStriping", \.opportunisticStriping,
      "Use a smaller ensemble than configured when too few bookies are available.")
  ]

}
