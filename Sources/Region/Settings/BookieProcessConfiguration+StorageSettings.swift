import Bookie
import Inputs

extension BookieProcessConfiguration {
  private static let frameSizes = 1024...67_108_864
  private static let rates = 1...Int.max

  /// How bookies store and repair: also those in the process of a region.
  static let storageSettings: [BookieSetting] = [
    journalSettings, cacheSettings, upkeepSettings, diskSettings, repairSettings,
  ].flatMap { $0 }

  private static let journalSettings: [BookieSetting] = [
    .milliseconds(
      "journalMaxGroupWaitMSec", \.bookie.journalMaxGroupWait,
      "Maximum time, in milliseconds, that an entry waits to be synced together with other entries."),
    .integer(
      "journalBufferedWritesThreshold", \.bookie.journalMaxGroupBytes, 4096...67_108_864,
      "Number of buffered bytes at which the journal is synced immediately, instead of waiting for more entries."),
    .flag(
      "journalFlushWhenQueueEmpty", \.bookie.journalFlushWhenIdle,
      "Write an entry immediately when the journal is idle, instead of waiting to group entries."),
    .milliseconds(
      "journalMarkerDelayMSec", \.bookie.journalMarkerDelay,
      "Idle time, in milliseconds, after which the journal writes a marker record. The marker lets recovery "
        + "distinguish a corrupt last entry from a torn write."),
    .megabytes(
      "journalMaxMemorySizeMb", \.bookie.journalMaxMemory,
      "Maximum memory, in MiB, for entries waiting to be written to the journal."),
    .megabytes(
      "journalMaxSizeMB", \.bookie.journalMaxFileSize, "Size, in MiB, at which a new journal file is started."),
    .megabytes(
      "journalPreAllocSizeMB", \.bookie.journalPreallocation,
      "Maximum space, in MiB, preallocated at a time for a journal file."),
    .flag("journalDirectIO", \.bookie.journalDirectIO, "Write the journal with direct I/O, bypassing the page cache."),
    .integer(
      "journalBypassThresholdBytes", \.bookie.journalBypassThreshold, 0...67_108_864,
      "Number of bytes that one ledger needs in a sync to be written straight to an entry log, if the journal and the "
        + "ledgers share a device. 0 writes all entries to the journal first."),
  ]

  private static let cacheSettings: [BookieSetting] = [
    .integer(
      "nettyMaxFrameSizeBytes", \.bookie.maximumFrameSize, frameSizes,
      "Maximum request size in bytes; it must fit the largest entry plus protocol overhead."),
    .megabytes(
      "dbStorage_writeCacheMaxSizeMb", \.bookie.writeCacheSize,
      "Size, in MiB, of the write cache for entries not yet flushed to an entry log."),
    .milliseconds(
      "dbStorage_maxThrottleTimeMs", \.bookie.maximumThrottleTime,
      "Maximum time, in milliseconds, that a write waits for write cache space before it is rejected."),
    .megabytes(
      "dbStorage_readAheadCacheMaxSizeMb", \.bookie.readCacheSize,
      "Size, in MiB, of the cache for entries read from entry logs."),
    .integer(
      "readAheadBytes", \.bookie.readAheadBytes, 0...67_108_864,
      "Number of bytes to read ahead after a requested entry."),
    .share(
      "readShareBesideAdds", \.bookie.readShareBesideAdds,
      "Fraction of readAheadBytes that a bookie reads at once while new entries are being written."),
    .milliseconds(
      "flushInterval", \.bookie.flushInterval,
      "Maximum time, in milliseconds, before cached entries are flushed to an entry log."),
    .integer("numReadWorkerThreads", \.bookie.readThreads, 1...1024, "Number of threads that read from disk."),
    .integer(
      "maxPendingReadRequestsPerThread", \.bookie.maximumPendingReads, 1...10_000_000,
      "Maximum number of reads queued for a read thread; further reads are rejected."),
    .integer(
      "maxReadsInProgressLimit", \.bookie.maximumReadsPerConnection, 1...1_000_000,
      "Maximum number of reads in progress per connection."),
    .integer(
      "maxBatchReadSize", \.bookie.maximumBatchReadSize, frameSizes, "Maximum size, in bytes, of a batch read response."
    ),
  ]

  private static let upkeepSettings: [BookieSetting] = [
    .integer(
      "logSizeLimit", \.bookie.entryLogSizeLimit, 1_048_576...4_294_967_295,
      "Size, in bytes, at which a new entry log is started."),
    .milliseconds(
      "gcWaitTime", \.bookie.garbageCollectionInterval, "Interval, in milliseconds, between scans for deleted ledgers."),
    .milliseconds(
      "gcOverreplicatedLedgerWaitTime", \.bookie.overReplicatedLedgerInterval,
      "Interval, in milliseconds, between scans for over-replicated ledgers; 0 disables the scans."),
    .share(
      "garbageCollectionMassDeleteShare", \.bookie.garbageCollectionMassDeleteShare,
      "Largest fraction of ledgers that one garbage collection run may delete without an operator's confirmation."),
    .integer(
      "garbageCollectionMassDeleteMinimum", \.bookie.garbageCollectionMassDeleteMinimum, rates,
      "A garbage collection run that deletes fewer than this many ledgers never needs an operator's confirmation."),
    .share(
      "minorCompactionThreshold", \.bookie.minorCompactionThreshold,
      "Minor compaction rewrites entry logs whose fraction of live data is below this value; 0 disables it."),
    .seconds(
      "minorCompactionInterval", \.bookie.minorCompactionInterval,
      "Interval, in seconds, between minor compactions; 0 disables them."),
    .share(
      "majorCompactionThreshold", \.bookie.majorCompactionThreshold,
      "Major compaction rewrites entry logs whose fraction of live data is below this value; 0 disables it."),
    .seconds(
      "majorCompactionInterval", \.bookie.majorCompactionInterval,
      "Interval, in seconds, between major compactions; 0 disables them."),
    .integer(
      "compactionRateByBytes", \.bookie.compactionRateByBytes, rates, "Maximum compaction rate, in bytes per second."),
    BookieSetting(
      "isThrottleByBytes",
      "If false, compactionRateByBytes in the same configuration file is ignored and the default rate applies.",
      read: {
        if try !BooleanText.read($1) {
          $0.bookie.compactionRateByBytes = BookieProcessConfiguration().bookie.compactionRateByBytes
        }
      }),
    .seconds(
      "scrubInterval", \.bookie.scrubInterval,
      "Interval, in seconds, between scrubs, which verify every stored record; 0 disables them."),
    .integer("scrubRateByBytes", \.bookie.scrubRateByBytes, rates, "Maximum scrub rate, in bytes per second."),
  ]

  private static let diskSettings: [BookieSetting] = [
    BookieSetting(
      "diskUsageThreshold", "Disk usage fraction at which the bookie becomes read-only.",
      show: { "\($0.bookie.diskUsageThreshold)" },
      read: { try $0.bookie.setFullDisk(SettingNumber.readFraction($1, 0...1)) }
    ),
    .share(
      "diskUsageWarnThreshold", \.bookie.diskUsageWarnThreshold,
      "Disk usage fraction at which the bookie logs a warning."),
    .share(
      "diskUsageLwmThreshold", \.bookie.diskUsageLowWaterMark,
      "Disk usage fraction below which a read-only bookie becomes writable again."),
    .share(
      "diskUsageHardThreshold", \.bookie.diskUsageHardThreshold,
      "Disk usage fraction at which the bookie also rejects recovery and repair writes."),
    .milliseconds(
      "diskCheckInterval", \.bookie.diskCheckInterval, "Interval, in milliseconds, between disk usage checks."),
    .flag(
      "readOnlyModeOnAnyDiskFullEnabled", \.bookie.readOnlyModeOnAnyDiskFull,
      "Make the bookie read-only as soon as any one of its disks is full."),
    .flag(
      "isForceGCAllowWhenNoSpace", \.bookie.forceCompactionWhenFull,
      "Continue compaction when a disk is above its usage threshold, at the risk of filling it completely."),
  ]

  private static let repairSettings: [BookieSetting] = [
    .seconds(
      "lostBookieRecoveryDelay", \.autoRecovery.lostBookieRecoveryDelay,
      "Seconds to wait after a bookie is lost before its ledgers are re-replicated."),
    .milliseconds(
      "openLedgerRereplicationGracePeriod", \.autoRecovery.openLedgerRereplicationGracePeriod,
      "Milliseconds to wait for the writer of an open ledger to replace a lost bookie before the ledger is "
        + "fenced and closed by auto-recovery."),
    .seconds(
      "auditorPeriodicBookieCheckInterval", \.autoRecovery.auditorPeriodicBookieCheckInterval,
      "Interval, in seconds, between scans of all ledgers for lost bookies."),
    .seconds(
      "auditorPeriodicCheckInterval", \.autoRecovery.auditorPeriodicCheckInterval,
      "Interval, in seconds, between checks that each bookie has the entries assigned to it; 0 disables the checks."),
    .seconds(
      "auditorPeriodicPlacementPolicyCheckInterval", \.autoRecovery.auditorPeriodicPlacementPolicyCheckInterval,
      "Interval, in seconds, between replica placement checks; 0 disables them."),
    .integer(
      "auditorLedgerVerificationPercentage", \.autoRecovery.auditorLedgerVerificationPercentage, 0...100,
      "Percentage of entries verified by the periodic ledger check, in addition to a small fixed sample that "
        + "includes the first and last entries."),
    .milliseconds(
      "rwRereplicateBackoffMs", \.autoRecovery.rwRereplicateBackoff,
      "Initial backoff, in milliseconds, before a failed ledger repair is retried; each failure at most doubles it."),
    .integer(
      "rereplicationEntryBatchSize", \.autoRecovery.rereplicationEntryBatchSize, 1...100_000,
      "Number of entries copied per batch during re-replication."),
    .integer(
      "replicationRateByBytes", \.autoRecovery.replicationRateByBytes, 0...Int.max,
      "Maximum I/O rate, in bytes per second, for repairs and checks; 0 means no limit."),
  ]
}

extension BookieConfiguration {
  /// Sets the share at which a disk is full. What only makes sense on one side of it follows, unless it is set later.
  fileprivate mutating func setFullDisk(_ share: Double) {
    diskUsageThreshold = share
    diskUsageWarnThreshold = min(diskUsageWarnThreshold, share)
    diskUsageLowWaterMark = min(diskUsageLowWaterMark, share)
    diskUsageHardThreshold = max(diskUsageHardThreshold, share)
  }
}
