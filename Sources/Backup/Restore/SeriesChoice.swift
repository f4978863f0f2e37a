import Catalog

/// Chooses between the series that several regions have written of one namespace.
enum SeriesChoice {
  /// An idle namespace writes a manifest per hour, so a window that ends this much earlier belongs to a backup that has stopped.
  private static let stoppedMs: Int64 = 3_900_000

  /// The series of the region that was active at a time, or else last. Nil if that does not decide it.
  static func ofActiveRegion(among candidates: [SeriesReader], at timeMs: Int64?) async throws -> SeriesReader? {
    var homes: [NamespaceHome] = []
    for series in candidates {
      // A namespace that never had an active region is no standby, and may have another history.
      guard var home: NamespaceHome = series.head.policies?.home else { return nil }
      if let timeMs, timeMs < home.sinceMs {
        home = try await InboundHistory.read(series, around: timeMs).home(at: timeMs)
      }
      homes.append(home)
    }
    let active: [SeriesReader] = candidates.filter { $0.head.series.region == homes.max()?.region }
    guard active.count == 1 else { return nil }
    return timeMs != nil || candidates.allSatisfy { endMs(of: $0) &- endMs(of: active[0]) < stoppedMs }
      ? active[0] : nil
  }

  /// A warning if the default time of `chosen` leaves out a period that another series has.
  static func warning(about chosen: SeriesReader, among candidates: [SeriesReader]) -> String? {
    // Running backups end within two minutes of the present.
    candidates.first { endMs(of: $0) &- endMs(of: chosen) > 120_000 }.map {
      "Series \($0.store.id) of \($0.head.series.region) ends later, at \(BackupWindow.time(endMs(of: $0))). "
        + "Unless the namespace was idle, choose it with --series"
    }
  }

  private static func endMs(of series: SeriesReader) -> Int64 { series.coverage.windows.last?.throughMs ?? 0 }
}
