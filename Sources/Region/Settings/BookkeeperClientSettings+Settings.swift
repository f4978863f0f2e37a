extension BookkeeperClientSettings {
  /// The settings of configuration files: Pulsar's of the same names.
  static let settings: [Setting<BookkeeperClientSettings>] = [
    answerSettings, placementSettings, spreadSettings, tlsSettings,
  ].flatMap { $0 }

  private static let answerSettings: [Setting<BookkeeperClientSettings>] = [
    .integer(
      "bookkeeperClientTimeoutInSeconds", \.bookkeeperClientTimeoutInSeconds, SettingNumber.positive,
      "Seconds that an add or a read may take on one bookie."),
    .integer(
      "bookkeeperClientSpeculativeReadTimeoutInMillis", \.bookkeeperClientSpeculativeReadTimeoutInMillis,
      SettingNumber.natural,
      "Milliseconds after which a second bookie is asked for an entry, at most; 0 leaves it to how long reads take."),
    .flag(
      "bookkeeperClientReorderReadSequenceEnabled", \.bookkeeperClientReorderReadSequenceEnabled,
      "Whether bookies that answer well are asked before those that are slow, failed of late, or are away."),
    .flag(
      "bookkeeperEnableStickyReads", \.bookkeeperEnableStickyReads,
      "Whether a ledger is read from one bookie where each has every entry."),
    .flag(
      "bookkeeperClientHealthCheckEnabled", \.bookkeeperClientHealthCheckEnabled,
      "Whether bookies that fail often are left alone for long."),
    .integer(
      "bookkeeperClientHealthCheckIntervalSeconds", \.bookkeeperClientHealthCheckIntervalSeconds,
      SettingNumber.positive,
      "Seconds over which failures of a bookie are counted."),
    .integer(
      "bookkeeperClientHealthCheckErrorThresholdPerInterval", \.bookkeeperClientHealthCheckErrorThresholdPerInterval,
      SettingNumber.positive, "Failures in that time that are too many."),
    .integer(
      "bookkeeperClientQuarantineTimeInSeconds", \.bookkeeperClientQuarantineTimeInSeconds, SettingNumber.positive,
      "Seconds that a bookie is left alone then."),
    .integer(
      "bookkeeperClientAddEntryQuorumTimeoutInSeconds", \.bookkeeperClientAddEntryQuorumTimeoutInSeconds,
      SettingNumber.natural, "Seconds that an entry may wait for its ack quorum before its ledger fails; 0 is for ever."
    ),
    .integer(
      "bookkeeperClientMaxBytesPerBookie", \.bookkeeperClientMaxBytesPerBookie, SettingNumber.positive,
      "Bytes, of each event loop, that others have stored and one bookie has not, beyond which it is replaced."),
  ]

  static let placementSettings: [Setting<BookkeeperClientSettings>] = [
    .flag(
      "bookkeeperClientRackawarePolicyEnabled", \.bookkeeperClientRackawarePolicyEnabled,
      "Whether the copies of an entry go to different racks."),
    .flag(
      "bookkeeperClientRegionawarePolicyEnabled", \.bookkeeperClientRegionawarePolicyEnabled,
      "Whether they go to different regions of bookies first, and there to different racks."),
    .integer(
      "bookkeeperClientMinNumRacksPerWriteQuorum", \.bookkeeperClientMinNumRacksPerWriteQuorum, 1...1024,
      "Racks (or regions) that the copies of an entry should be on, at least."),
    .flag(
      "bookkeeperClientEnforceMinNumRacksPerWriteQuorum", \.bookkeeperClientEnforceMinNumRacksPerWriteQuorum,
      "Whether rather nothing is stored than on fewer racks (or regions)."),
    .flag(
      "bookkeeperDiskWeightBasedPlacementEnabled", \.bookkeeperDiskWeightBasedPlacementEnabled,
      "Whether bookies with more free disk are preferred."),
  ]

  private static let spreadSettings: [Setting<BookkeeperClientSettings>] = [
    .flag(
      "bookkeeper_opportunisticStriping", \.opportunisticStriping,
      "Whether messages are spread over fewer bookies than they should be where there are no more.")
  ]

}
