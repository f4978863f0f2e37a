import Catalog
import TopicLog
import Topics

/// What the leader asks of each broker in one round.
struct CaptureOrder: Codable, Hashable, Sendable {
  var namespace: NamespaceName
  var series: String
  /// Unique for each attempt.
  var round: UInt64
  /// The base that is running, or else the last one.
  var base: Int64
  var isBaseRunning: Bool

  /// Stands for the series in cursors.
  var seriesKey: Int64 { Int64(bitPattern: Array(series.utf8).withUnsafeBytes { Fingerprint.of($0) }) }

  /// Whether the round covers the topic only if it visits it.
  func needsRound(_ standing: BackupStanding?) -> Bool {
    guard let standing else { return !isBaseRunning }
    return !standing.isSaved || !isBaseRunning && (standing.isCopying || lacksBase(standing))
  }

  func lacksBase(_ standing: BackupStanding?) -> Bool { standing?.series != seriesKey || standing?.base ?? 0 < base }

  /// Brings a cursor up to date with what this order reveals about the series.
  func reconcile(_ progress: inout BackupProgress) {
    if progress.series != seriesKey {
      (progress.series, progress.base, progress.copy) = (seriesKey, 0, nil)
      (progress.state, progress.schemas) = (0, 0)
    }
    if let copy: BackupProgress.Copy = progress.copy {
      if copy.base == base, !isBaseRunning {
        // The base is complete, so only the news of its last round was lost.
        (progress.base, progress.copy) = (base, nil)
      } else if copy.base < base || copy.base > base && copy.after == .earliest {
        progress.copy = nil
      }
    }
    if !isBaseRunning, progress.base < base, progress.copy == nil, progress.interruption == nil,
      progress.position > .earliest
    {
      progress.interrupt(.changedHistory)
    }
  }
}
