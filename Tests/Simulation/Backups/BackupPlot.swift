import Catalog
import EventLoops

/// What a seed adds to a mesh or a ``Story`` whose regions write backups.
struct BackupPlot {
  enum Milestone: String, CaseIterable {
    case restore, resumption, expiry, transaction, table, acknowledgement, schema
    case deletedTopic = "deleted topic"
    /// The checks fail if they take a restore for that of an earlier or a later time.
    case surplusNoticed = "surplus noticed"
    case lossNoticed = "loss noticed"
  }

  /// `Tools/simulate` relies on this range.
  static let seeds: Range<UInt64> = 5_000_000..<6_000_000
  static let milestones: [String] = Milestone.allCases.map { "backup \($0.rawValue)" }
  /// The kinds of seeds that take turns; nil is a mesh with ``Mistakes``.
  private static let hosts: [Range<UInt64>?] = [
    nil, TransactionPlot.seeds, Story.seeds, nil, TransactionPlot.seeds, Story.seeds, nil, ElectionPlot.seeds,
  ]

  /// Selects the story, if there is one.
  let storySeed: UInt64?
  let interval: Duration
  let policy: BackupPolicy

  init(every interval: Duration) {
    (storySeed, self.interval) = (nil, interval)
    policy = BackupPolicy(to: BackupLocation("s3://vault"), keyFile: "/backup.key", keepMs: 3_600_000)
  }

  /// Nil for the seeds without backups.
  init?(seed: UInt64, _ dice: Dice) {
    guard Self.seeds.contains(seed) else { return nil }
    storySeed = Self.hosts[Int(seed) % Self.hosts.count].map { $0.lowerBound + UInt64(dice.number(0...9999)) }
    interval = .milliseconds(dice.pick(storySeed == nil ? [500, 1000] : [1000, 2000]))
    policy = BackupPolicy(
      to: BackupLocation("s3://vault"), keyFile: "/backup.key", keepMs: dice.pick([4000, 10_000, 3_600_000]),
      maxBacklogBytes: dice.percent(20) ? (storySeed == nil ? 1024 : 8192) : nil)
  }
}

extension Tally {
  func note(backup milestone: BackupPlot.Milestone) { note("backup \(milestone.rawValue)") }
}
