import Catalog
import Statistics

/// What the metadata store has of a namespace's current series.
struct SeriesRecord: Codable, Equatable, Sendable {
  struct Damage: Codable, Equatable, Sendable {
    var text: String
    /// The latest manifest at the time. The damage matters until that has expired.
    var manifest: Int64
    /// Whether every check would notice it. A check reads only some of the packs.
    var isAlwaysFound: Bool
  }

  private static let shownHoles: Int = 10

  let series: String
  var head: ManifestName?
  var progress: SeriesProgress
  /// How often this region has begun to write the manifest after `head`. Any further one is a clone's.
  var attempts: Int = 0
  /// Earlier manifests have expired.
  var firstKept: Int64 = 1
  /// When the last round ended, even if it failed.
  var roundAtMs: Int64
  var checkedAtMs: Int64
  var unchangedThroughMs: Int64?
  var backlogBytes: Int64?
  var problem: String?
  /// Why a broker has skipped entries, until a manifest records the hole.
  var skipReason: String?
  var damage: Damage?
  var expiryProblem: String?

  init(series: String, nowMs: Int64) {
    (self.series, progress, roundAtMs, checkedAtMs) = (series, SeriesProgress(startedAtMs: nowMs), nowMs, nowMs)
  }

  mutating func expire(before manifest: Int64) {
    firstKept = max(firstKept, manifest)
    progress.expire(before: firstKept)
    if damage?.manifest ?? .max < firstKept { damage = nil }
  }

  /// Damage starts a new base, unless it is already known.
  mutating func note(_ error: BackupError) {
    guard damage?.text != error.description else { return }
    let isAlwaysFound: Bool = error.kind != .damaged && damage?.isAlwaysFound != false
    damage = Damage(text: error.description, manifest: progress.number, isAlwaysFound: isAlwaysFound)
  }

  /// Returns whether it starts a new base, which damage before the latest one does not need.
  mutating func note(_ report: FoundDamage) -> Bool {
    guard report.manifest >= firstKept else { return false }
    let startsBase: Bool = report.manifest >= progress.base
    let manifest: Int64 = max(startsBase ? progress.number : report.manifest, damage?.manifest ?? 0)
    let isAlwaysFound: Bool = report.isOnlyMissing && damage?.isAlwaysFound != false
    damage = Damage(text: String(report.text.prefix(1000)), manifest: manifest, isAlwaysFound: isAlwaysFound)
    return startsBase
  }

  func status(of namespace: NamespaceName, _ policy: BackupPolicy, intervalMs: Int64, nowMs: Int64) -> BackupStatus {
    var status = BackupStatus(
      namespace: "\(namespace)", to: policy.to.url, series: series, keepMs: policy.keepMs, asOfMs: nowMs,
      enabledAtMs: progress.startedAtMs)
    let windows: [BackupWindow] = progress.coverage.windows
    // `backup expire` can delete what precedes this base without telling the region.
    let kept: BackupWindow? = progress.coverage.bases.compactMap(progress.coverage.window).last {
      roundAtMs - $0.fromMs >= policy.keepMs
    }
    (status.windowStartMs, status.windowEndMs) = ((kept ?? windows.first)?.fromMs, windows.last?.throughMs)
    (status.unchangedThroughMs, status.lastChangeMs) = (unchangedThroughMs, progress.changedAtMs)
    (status.baseStartedAtMs, status.backlogBytes) = (progress.baseStartedAtMs, backlogBytes)
    (status.problem, status.damage, status.expiryProblem) = (problem, damage?.text, expiryProblem)
    status.intervalMs = intervalMs
    if problem == nil, nowMs - roundAtMs > 3 * intervalMs + 10_000 {
      status.problem =
        "no round has finished for \((nowMs - roundAtMs) / 1000) s; check the store and the leader broker"
    }
    if status.problem == nil, let endMs = status.windowEndMs, endMs - nowMs > BackupStatus.settlingMs {
      status.problem = "the window ends \((endMs - nowMs) / 1000) s in the future; check the brokers' clocks"
    }
    status.holes = progress.coverage.holes.suffix(Self.shownHoles).map { hole in
      BackupStatus.Hole(
        fromMs: hole.afterMs, untilMs: windows.first { $0.throughMs > hole.afterMs }?.fromMs, reason: hole.reason)
    }
    if let skipReason, status.holes.allSatisfy({ $0.untilMs != nil }) {
      status.holes.append(.init(fromMs: status.windowEndMs ?? progress.startedAtMs, untilMs: nil, reason: skipReason))
    }
    return status
  }
}
