import Catalog

/// A restore to a time in this period may lack messages of another region, which had not arrived yet.
package struct LagPeriod: Encodable, Hashable, Sendable, CustomStringConvertible {
  package let origin: String
  var fromMs: Int64
  /// Nil if no manifest that was read shows its end.
  var untilMs: Int64?

  package var description: String {
    "messages of \(origin), from \(BackupWindow.time(fromMs))"
      + (untilMs.map { " to \(BackupWindow.time($0))" } ?? " on")
  }

  func contains(_ timeMs: Int64) -> Bool { fromMs <= timeMs && timeMs < untilMs ?? .max }
}

/// What a series' manifests show about which region was active, and when the backing region was behind the others.
struct InboundHistory: Sendable {
  private let region: String
  private let startMs: Int64
  /// One for each epoch, oldest first.
  private var homes: [NamespaceHome] = [NamespaceHome()]
  /// By origin, whether or not it had producers. A region can learn only later that another one has taken over.
  private var behind: [String: [LagPeriod]] = [:]
  private var completeThroughMs: [String: Int64] = [:]
  private var last: Manifest?

  /// - Parameter startMs: the start of the first window.
  init(of region: String, startMs: Int64) { (self.region, self.startMs) = (region, startMs) }

  /// Takes the manifests in order.
  mutating func add(_ manifest: Manifest) {
    let nowMs: Int64 = manifest.writtenAtMs
    for (origin, periods) in behind where periods.last?.untilMs == nil {
      let endMs: Int64 = min(nowMs, max(lastMs, manifest.inboundCurrentSinceMs?[origin] ?? nowMs))
      behind[origin]?[periods.count - 1].untilMs = endMs
    }
    for (origin, lagMs) in manifest.inboundLagMs {
      let knownMs: Int64? = completeThroughMs[origin]
      guard (0...LogSurvey.skewMs).contains(lagMs) else {
        let fromMs: Int64 = knownMs ?? (lagMs < 0 || last != nil ? 0 : nowMs &- lagMs)
        completeThroughMs[origin] = fromMs
        behind[origin, default: []].unite(LagPeriod(origin: origin, fromMs: fromMs, untilMs: nil))
        continue
      }
      if let sinceMs = manifest.inboundCurrentSinceMs?[origin] ?? (last?.inboundLagMs[origin] == nil ? nowMs : nil),
        sinceMs > lastMs
      {
        behind[origin, default: []].unite(LagPeriod(origin: origin, fromMs: knownMs ?? 0, untilMs: sinceMs))
      }
      completeThroughMs[origin] = nowMs &- lagMs
    }
    if let home = manifest.policies?.home, learn(home), last != nil, manifest.inboundCurrentSinceMs == nil,
      home.takeover?.regions.contains(region) == true, let active = home.region
    {
      // In the manifests of 0.4.0, this can be the only trace of an outage.
      behind[active, default: []].unite(LagPeriod(origin: active, fromMs: home.sinceMs, untilMs: nowMs))
    }
    last = manifest
  }

  /// The periods in which the origin may have had messages that the backing region lacked, oldest first.
  var periods: [LagPeriod] {
    behind.values.joined().flatMap(withProducers).sorted { ($0.fromMs, $0.origin) < ($1.fromMs, $1.origin) }
  }

  func home(at timeMs: Int64) -> NamespaceHome { homes.last { $0.sinceMs <= timeMs } ?? NamespaceHome() }

  /// The regions that have stopped reporting by then, and never resumed. One of them may have taken over unnoticed.
  func silentRegions(at timeMs: Int64) -> [String] {
    unresolved(at: timeMs).filter { last?.inboundLagMs[$0] ?? 0 > 0 }
  }

  private var lastMs: Int64 { last?.writtenAtMs ?? .max }

  private func unresolved(at timeMs: Int64) -> [String] {
    behind.values.compactMap(\.last).filter { $0.untilMs == nil && $0.contains(timeMs) }.map(\.origin).sorted()
  }

  /// Returns whether it starts an epoch.
  private mutating func learn(_ home: NamespaceHome) -> Bool {
    let known: NamespaceHome = homes[homes.count - 1]
    guard (home.epoch, home.sinceMs) > (known.epoch, known.sinceMs) else { return false }
    homes.append(home)
    return true
  }

  private func withProducers(_ period: LagPeriod) -> [LagPeriod] {
    var parts: [LagPeriod] = []
    for (index, home) in homes.enumerated() {
      let later: ArraySlice<NamespaceHome> = homes[(index + 1)...]
      guard home.isActive(period.origin) || later.first?.previous == period.origin,
        later.first?.sinceMs ?? .max > period.fromMs
      else { continue }
      // A planned failover or a lossless election leaves its target with every acknowledged message.
      let drained: NamespaceHome? = later.first {
        $0.region == region && ($0.takeover?.regions.contains(period.origin) != true || $0.takeover?.losslessIn != nil)
      }
      let part = LagPeriod(
        origin: period.origin, fromMs: max(period.fromMs, home.sinceMs, startMs),
        untilMs: [period.untilMs, drained?.sinceMs].compactMap { $0 }.min())
      if part.contains(part.fromMs) { parts.unite(part) }
    }
    return parts
  }
}

extension InboundHistory {
  /// How many manifests after a time are read at least and at most, to see how an outage ended.
  private static let lookAhead: ClosedRange<Int64> = 3...256

  init(of series: SeriesReader) {
    self.init(of: series.head.series.region, startMs: series.coverage.windows.first?.fromMs ?? series.head.writtenAtMs)
  }

  /// Reads only the manifests that describe one time. The restore reports the damaged ones that it needs.
  static func read(_ series: SeriesReader, around timeMs: Int64) async throws -> InboundHistory {
    var history = InboundHistory(of: series)
    let before: Int64 = series.listed.values.joined().filter { $0.name.timeMs <= timeMs }.map(\.name.number).max() ?? 0
    let first: Int64 = max(series.firstNumber, before - lookAhead.lowerBound)
    try await series.forEachManifest(from: first, through: first + lookAhead.upperBound, onDamage: { _, _ in }) {
      history.add($0)
      return $0.number < before + lookAhead.lowerBound || !history.unresolved(at: timeMs).isEmpty
    }
    if let home = series.head.policies?.home, home.sinceMs <= timeMs { _ = history.learn(home) }
    return history
  }
}

extension [LagPeriod] {
  /// Appends a period of the same origin, and merges it with those that it touches.
  fileprivate mutating func unite(_ period: LagPeriod) {
    var united: LagPeriod = period
    while let known = last, known.untilMs ?? .max >= united.fromMs {
      united.fromMs = Swift.min(united.fromMs, known.fromMs)
      if known.untilMs ?? .max > united.untilMs ?? .max { united.untilMs = known.untilMs }
      removeLast()
    }
    append(united)
  }
}
