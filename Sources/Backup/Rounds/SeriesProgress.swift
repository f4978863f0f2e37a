import Statistics

/// The state of a series after its latest manifest. It decides what a round adds, without I/O.
struct SeriesProgress: Codable, Equatable, Sendable {
  /// What the leader knows besides the brokers' reports.
  struct Context: Sendable {
    var keepMs: Int64
    var idleMs: Int64
    var restorableThroughMs: Int64?
    /// Whether there are new deletions or namespace policies.
    var hasChanges: Bool = false
    /// Whether a caller waits for the window to advance.
    var isDemanded: Bool = false
    /// The manifest that was the latest when damage was found.
    var damagedThrough: Int64?
    /// The time in the round's manifest.
    var writtenAtMs: Int64 = .min
  }

  /// After a smaller step back, the window waits for the clock.
  private static let clockToleranceMs: Int64 = 120_000

  /// Of the latest manifest; 0 before the first.
  private(set) var number: Int64 = 0
  private(set) var coverage: SeriesCoverage = .init()
  /// The first manifest of the running base, or else of the last one.
  private(set) var base: Int64 = 1
  /// Nil unless a base is running.
  private(set) var baseStartedAtMs: Int64?
  /// The end of the last round that saved anything.
  private(set) var changedAtMs: Int64
  let startedAtMs: Int64

  init(startedAtMs: Int64) {
    (self.startedAtMs, baseStartedAtMs, changedAtMs) = (startedAtMs, startedAtMs, startedAtMs)
  }

  /// Whether the window of the newest base has opened, and no hole has closed it.
  var isOpen: Bool { !hasOpenHole && coverage.bases.last.flatMap(coverage.window(of:)) != nil }

  /// Whether a restore to the window's end has everything that was saved.
  var isSettled: Bool { isOpen && coverage.restorableThroughMs ?? .min >= changedAtMs + BackupStatus.settlingMs }

  private var hasOpenHole: Bool { coverage.holes.last?.manifest ?? -1 >= coverage.bases.last?.firstManifest ?? 0 }

  /// Whether the series contains times that lie ahead. Its window would not advance until then.
  func isAhead(of clocksMs: ClosedRange<Int64>) -> Bool {
    coverage.coveredThroughMs ?? .min > clocksMs.lowerBound + Self.clockToleranceMs
      || coverage.bases.last?.completedAtMs ?? .min > clocksMs.upperBound + Self.clockToleranceMs
  }

  mutating func expire(before manifest: Int64) { coverage.expire(before: manifest) }

  /// The state that the round's manifest records; nil if the round needs no manifest.
  func following(_ round: RoundOutcome, _ context: Context) -> SeriesProgress? {
    var next: SeriesProgress = self
    next.number += 1
    let nowMs: Int64 = round.clocksMs.upperBound
    if let reason = round.skipReason {
      next.recordHole(reason)
      next.startBase(atMs: nowMs)
    } else if base <= context.damagedThrough ?? 0 || isBaseDue(atMs: nowMs, keepMs: context.keepMs) {
      next.startBase(atMs: nowMs)
    } else if baseStartedAtMs != nil, round.isBaseComplete {
      next.coverage.bases.append(SavedBase(firstManifest: base, lastManifest: next.number, completedAtMs: nowMs))
      next.baseStartedAtMs = nil
    }
    next.coverage.coveredThroughMs = Self.later(coverage.coveredThroughMs, round.coveredThroughMs)
    next.coverage.restorableThroughMs = Self.later(coverage.restorableThroughMs, context.restorableThroughMs)
    if !round.packs.isEmpty || context.hasChanges || next.base != base || next.coverage.bases != coverage.bases {
      next.changedAtMs = max(nowMs, context.writtenAtMs)
      return next
    }
    let gainMs: Int64 = (next.coverage.restorableThroughMs ?? 0) - (coverage.restorableThroughMs ?? 0)
    return gainMs >= (context.isDemanded || !isSettled ? 1 : context.idleMs) ? next : nil
  }

  private func isBaseDue(atMs nowMs: Int64, keepMs: Int64) -> Bool {
    baseStartedAtMs == nil && isOpen && nowMs - (coverage.bases.last?.completedAtMs ?? nowMs) >= keepMs
  }

  /// The base starts with the next manifest, so that every leader gives it the same number.
  private mutating func startBase(atMs nowMs: Int64) { (base, baseStartedAtMs) = (number + 1, nowMs) }

  private mutating func recordHole(_ reason: String) {
    let open: SavedHole? = hasOpenHole ? coverage.holes.removeLast() : nil
    let afterMs: Int64 = open?.afterMs ?? coverage.restorableThroughMs ?? startedAtMs - 1
    coverage.holes.append(SavedHole(manifest: number, afterMs: afterMs, reason: open?.reason ?? reason))
  }

  private static func later(_ a: Int64?, _ b: Int64?) -> Int64? { [a, b].compactMap { $0 }.max() }
}
