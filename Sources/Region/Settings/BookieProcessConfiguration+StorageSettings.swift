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
      "Milliseconds that an entry waits for others to be synced with, at most."),
    .integer(
      "journalBufferedWritesThreshold", \.bookie.journalMaxGroupBytes, 4096...67_108_864,
      "Bytes of entries that are synced without waiting for more."),
    .flag(
      "journalFlushWhenQueueEmpty", \.bookie.journalFlushWhenIdle,
      "Whether an idle journal writes an entry without waiting for others."),
    .milliseconds(
      "journalMarkerDelayMSec", \.bookie.journalMarkerDelay,
      "Milliseconds after which an idle journal is closed off by a record that shows damage of the last one."),
    .megabytes("journalMaxMemorySizeMb", \.bookie.journalMaxMemory, "MiB of entries that may wait for the journal."),
    .megabytes("journalMaxSizeMB", \.bookie.journalMaxFileSize, "MiB after which a new file of the journal begins."),
    .megabytes(
      "journalPreAllocSizeMB", \.bookie.journalPreallocation, "MiB by which a file of the journal grows, at most."),
    .flag("journalDirectIO", \.bookie.journalDirectIO, "Whether the journal is written past the system's cache."),
  ]

  private static let cacheSettings: [BookieSetting] = [
    .integer(
      "nettyMaxFrameSizeBytes", \.bookie.maximumFrameSize, frameSizes,
      "Bytes of the largest request; an entry has to fit, with some bytes around it."),
    .megabytes(
      "dbStorage_writeCacheMaxSizeMb", \.bookie.writeCacheSize, "MiB of entries in memory that no entry log has yet."),
    .milliseconds(
      "dbStorage_maxThrottleTimeMs", \.bookie.maximumThrottleTime,
      "Milliseconds that an entry waits for room before it is refused."),
    .megabytes(
      "dbStorage_readAheadCacheMaxSizeMb", \.bookie.readCacheSize, "MiB of entries that were read from entry logs."),
    .integer(
      "readAheadBytes", \.bookie.readAheadBytes, 0...67_108_864,
      "Bytes that are read behind an entry, for the next ones."),
    .share(
      "readShareBesideAdds", \.bookie.readShareBesideAdds,
      "Share of the time in which old entries are read while new ones come in."),
    .milliseconds(
      "flushInterval", \.bookie.flushInterval, "Milliseconds after which entries are in an entry log, at most."),
    .integer("numReadWorkerThreads", \.bookie.readThreads, 1...1024, "Threads that read from disk."),
    .integer(
      "maxPendingReadRequestsPerThread", \.bookie.maximumPendingReads, 1...10_000_000,
      "Reads that may wait for a thread; more are refused."),
    .integer(
      "maxReadsInProgressLimit", \.bookie.maximumReadsPerConnection, 1...1_000_000,
      "Reads of one connection that are worked on at once."),
    .integer(
      "maxBatchReadSize", \.bookie.maximumBatchReadSize, frameSizes, "Bytes of an answer with many entries, at most."),
  ]

  private static let upkeepSettings: [BookieSetting] = [
    .integer(
      "logSizeLimit", \.bookie.entryLogSizeLimit, 1_048_576...4_294_967_295,
      "Bytes after which a new entry log begins."),
    .milliseconds("gcWaitTime", \.bookie.garbageCollectionInterval, "Milliseconds between looks for deleted ledgers."),
    .milliseconds(
      "gcOverreplicatedLedgerWaitTime", \.bookie.overReplicatedLedgerInterval,
      "Milliseconds between looks for ledgers that belong to other bookies by now; 0 is never."),
    .share(
      "garbageCollectionMassDeleteShare", \.bookie.garbageCollectionMassDeleteShare,
      "Share of the ledgers that are not removed at once without an operator's word."),
    .integer(
      "garbageCollectionMassDeleteMinimum", \.bookie.garbageCollectionMassDeleteMinimum, rates,
      "Fewer ledgers than so many are removed without an operator's word."),
    .share(
      "minorCompactionThreshold", \.bookie.minorCompactionThreshold,
      "Entry logs are compacted that have a smaller share of living entries; 0 is none."),
    .seconds(
      "minorCompactionInterval", \.bookie.minorCompactionInterval, "Seconds between two such rounds; 0 is never."),
    .share(
      "majorCompactionThreshold", \.bookie.majorCompactionThreshold,
      "As minorCompactionThreshold, for the rarer rounds."),
    .seconds("majorCompactionInterval", \.bookie.majorCompactionInterval, "Seconds between two of these; 0 is never."),
    .integer(
      "compactionRateByBytes", \.bookie.compactionRateByBytes, rates, "Bytes a second that compaction copies, at most."),
    BookieSetting(
      "isThrottleByBytes", "Whether compactionRateByBytes of the same file counts.",
      read: {
        if try !BooleanText.read($1) {
          $0.bookie.compactionRateByBytes = BookieProcessConfiguration().bookie.compactionRateByBytes
        }
      }),
    .seconds("scrubInterval", \.bookie.scrubInterval, "Seconds between two verifications of every record; 0 is never."),
    .integer("scrubRateByBytes", \.bookie.scrubRateByBytes, rates, "Bytes a second that are verified, at most."),
  ]

  private static let diskSettings: [BookieSetting] = [
    BookieSetting(
      "diskUsageThreshold", "Share of a disk in use at which the bookie takes no more entries.",
      show: { "\($0.bookie.diskUsageThreshold)" },
      read: { try $0.bookie.setFullDisk(SettingNumber.readFraction($1, 0...1)) }
    ),
    .share("diskUsageWarnThreshold", \.bookie.diskUsageWarnThreshold, "Share at which it warns."),
    .share("diskUsageLwmThreshold", \.bookie.diskUsageLowWaterMark, "Share below which it takes entries again."),
    .share("diskUsageHardThreshold", \.bookie.diskUsageHardThreshold, "Share at which repairs are refused as well."),
    .milliseconds("diskCheckInterval", \.bookie.diskCheckInterval, "Milliseconds between looks at the disks."),
    .flag(
      "readOnlyModeOnAnyDiskFullEnabled", \.bookie.readOnlyModeOnAnyDiskFull,
      "Whether one full disk of several is enough for that."),
    .flag(
      "isForceGCAllowWhenNoSpace", \.bookie.forceCompactionWhenFull,
      "Whether compaction goes on while a disk is full, at the risk of filling it up."),
  ]

  private static let repairSettings: [BookieSetting] = [
    .seconds(
      "lostBookieRecoveryDelay", \.autoRecovery.lostBookieRecoveryDelay,
      "Seconds that a bookie may be away before its copies are made elsewhere."),
    .milliseconds(
      "openLedgerRereplicationGracePeriod", \.autoRecovery.openLedgerRereplicationGracePeriod,
      "Milliseconds that a bookie may be missing from a ledger that nobody seems to write before the ledger is closed."),
    .seconds(
      "auditorPeriodicBookieCheckInterval", \.autoRecovery.auditorPeriodicBookieCheckInterval,
      "Seconds between searches of all ledgers for bookies that are gone."),
    .seconds(
      "auditorPeriodicCheckInterval", \.autoRecovery.auditorPeriodicCheckInterval,
      "Seconds between checks of what bookies really hold; 0 is never."),
    .seconds(
      "auditorPeriodicPlacementPolicyCheckInterval", \.autoRecovery.auditorPeriodicPlacementPolicyCheckInterval,
      "Seconds between checks of where copies are; 0 is never."),
    .integer(
      "auditorLedgerVerificationPercentage", \.autoRecovery.auditorLedgerVerificationPercentage, 0...100,
      "Percent of the entries that such a check looks at, besides the first, the last and some others."),
    .milliseconds(
      "rwRereplicateBackoffMs", \.autoRecovery.rwRereplicateBackoff,
      "Milliseconds before a ledger is tried again that could not be repaired; doubled each time."),
    .integer(
      "rereplicationEntryBatchSize", \.autoRecovery.rereplicationEntryBatchSize, 1...100_000,
      "Entries that are copied at once."),
    .integer(
      "replicationRateByBytes", \.autoRecovery.replicationRateByBytes, 0...Int.max,
      "Bytes a second that repairs and checks read and write; 0 is no limit."),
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
