import JSONCoding
import Statistics

/// The times that a series can restore.
package struct SeriesCoverage: Codable, Hashable, Sendable {
  /// Every topic is saved through this time.
  package var coveredThroughMs: Int64?
  /// The end of the window: all parts of the transactions that were committed by then are saved too.
  package var restorableThroughMs: Int64?
  /// The complete bases that have not expired, oldest first.
  @Defaulted package var bases: [SavedBase] = []
  @Defaulted package var holes: [SavedHole] = []

  /// Oldest first. There are several only after a hole.
  package var windows: [BackupWindow] {
    var merged: [BackupWindow] = []
    for window in bases.compactMap(window(of:)).sorted(by: { $0.fromMs < $1.fromMs }) {
      if let last = merged.last, window.fromMs <= last.throughMs {
        merged[merged.count - 1].throughMs = max(last.throughMs, window.throughMs)
      } else {
        merged.append(window)
      }
    }
    return merged
  }

  /// The newest base from which a time can be restored; nil if the time is in no window.
  func base(for timeMs: Int64) -> SavedBase? { bases.last { window(of: $0)?.contains(timeMs) == true } }

  func window(of base: SavedBase) -> BackupWindow? {
    guard let restorableThroughMs else { return nil }
    let end: Int64 = holes.filter { $0.manifest >= base.firstManifest }.map(\.afterMs).reduce(restorableThroughMs, min)
    return base.completedAtMs <= end ? BackupWindow(fromMs: base.completedAtMs, throughMs: end) : nil
  }

  /// Forgets the bases and holes of expired manifests.
  mutating func expire(before manifest: Int64) {
    bases.removeAll { $0.firstManifest < manifest }
    holes.removeAll { $0.manifest < manifest }
  }
}

package struct BackupWindow: Codable, Hashable, Sendable, CustomStringConvertible {
  package var fromMs: Int64
  package var throughMs: Int64

  package var description: String { "\(Self.time(fromMs)) to \(Self.time(throughMs))" }

  /// With milliseconds, so that a window's printed ends lie within it.
  package static func time(_ ms: Int64) -> String { ISO8601.string(ms: ms) ?? "the start" }

  package func contains(_ timeMs: Int64) -> Bool { fromMs <= timeMs && timeMs <= throughMs }
}

/// A copy of everything that the namespace retained. With the rounds from its first manifest on, it needs no earlier object.
package struct SavedBase: Codable, Hashable, Sendable {
  /// Identifies the base. Nothing was read for it before the preceding manifest was committed.
  package var firstManifest: Int64
  /// No later manifest lists a pack of it.
  package var lastManifest: Int64
  /// The earliest time that it restores.
  package var completedAtMs: Int64
}

/// Entries were skipped. Only a base whose first manifest comes after `manifest` restores a time after `afterMs`.
package struct SavedHole: Codable, Hashable, Sendable {
  /// The last manifest that records skipped entries of this hole.
  package var manifest: Int64
  package var afterMs: Int64
  package var reason: String
}
