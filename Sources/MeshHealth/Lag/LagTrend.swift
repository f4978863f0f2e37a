import Statistics

/// The recent lag of each link, drawn as a sparkline.
///
/// The scale is fixed, so that links can be compared and a change of milliseconds stays flat.
package struct LagTrend: Sendable {
  private struct Key: Hashable {
    let from: String
    let to: String
  }

  private struct Step {
    var peak: Double = 0
    /// Whether the lag was known in the step's latest sample.
    var isKnown: Bool = false
  }

  static let length: Int = 12
  /// The lag in seconds at which each higher bar starts.
  private static let levels: [Double] = [1, 2, 5, 10, 30, 60, 300]

  private let stepMs: Int64
  private var links: [Key: [Int64: Step]] = [:]
  private var latest: Int64 = 0

  /// - Parameter interval: the time between samples.
  package init(interval: Duration) { stepMs = min(86_400, max(5, interval.components.seconds)) * 1000 }

  /// The period that a sparkline covers.
  package var seconds: Int64 { stepMs / 1000 * Int64(Self.length) }

  var title: String { seconds % 60 == 0 ? "LAST \(seconds / 60)m" : "LAST \(seconds)s" }

  package mutating func record(_ lag: MeshLag) {
    let now: Int64 = lag.asOfMs / stepMs
    // Samples are further apart than the interval, so one sample can stand for two steps.
    let covered: ClosedRange<Int64> = (now == latest + 2 ? now - 1 : now)...now
    latest = now
    for link in lag.links {
      let key: Key = Key(from: link.from, to: link.lag.to)
      let seconds: Double? = link.isCurrent ? link.lag.behindSeconds : nil
      for index in covered {
        let peak: Double = max(links[key]?[index]?.peak ?? 0, seconds ?? 0)
        links[key, default: [:]][index] = Step(peak: peak, isKnown: seconds != nil)
      }
    }
    links = links.mapValues { $0.filter { (0..<Int64(Self.length)).contains(now - $0.key) } }
      .filter { !$0.value.isEmpty }
  }

  /// Adds a broker's history. It is taken to end now, because the broker's clock can differ from this one.
  package mutating func seed(_ history: MeshHistory, nowMs: Int64) {
    guard (1...86_400_000).contains(history.stepMs) else { return }
    let now: Int64 = nowMs / stepMs
    for link in history.links {
      let key: Key = Key(from: link.from, to: link.to)
      for age in 1..<Int64(Self.length) {
        let (first, last): (Int64, Int64) = ((age - 1) * stepMs / history.stepMs, (age * stepMs - 1) / history.stepMs)
        let values: ArraySlice<Double?> = link.behindSeconds.dropLast(Int(first)).suffix(Int(last - first) + 1)
        guard let peak = values.compactMap({ $0 }).max() else { continue }
        let step: Step = links[key]?[now - age] ?? Step(isKnown: true)
        links[key, default: [:]][now - age] = Step(peak: max(peak, step.peak), isKnown: step.isKnown)
      }
    }
  }

  /// One character per step, the newest last: `?` where the lag is unknown, and a space before the first sample.
  func sparkline(from: String, to: String, unicode: Bool) -> String {
    let bars: [Character] = Array(unicode ? "▁▂▃▄▅▆▇█" : "_.:-=+*#")
    let steps: [Int64: Step] = links[Key(from: from, to: to)] ?? [:]
    let first: Int64 = steps.keys.min() ?? latest
    return String(
      (latest - Int64(Self.length - 1)...latest).map { index -> Character in
        guard let step = steps[index], step.isKnown else { return index < first ? " " : "?" }
        return bars[Self.levels.count { step.peak >= $0 }]
      })
  }
}
