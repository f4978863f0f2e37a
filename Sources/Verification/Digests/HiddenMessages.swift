import LogModel

/// The origin positions of the aborted and void messages that one region stores, and never shows.
struct HiddenMessages: Sendable {
  /// Consecutive entries of one ledger of the origin.
  struct Run: Codable, Sendable {
    let origin: MessageOrigin
    let first: Position
    var last: Position
  }

  /// Of each origin. A void message in a later run is reported as missing.
  private static let maximumRuns: Int = 250_000

  /// Sorted and disjoint.
  private var runs: [MessageOrigin: [ClosedRange<Position>]] = [:]

  /// Takes runs in the order of the log.
  mutating func add(_ run: Run) {
    guard run.first <= run.last, runs[run.origin]?.count ?? 0 < Self.maximumRuns,
      runs[run.origin]?.last?.upperBound ?? .earliest < run.first
    else { return }
    runs[run.origin, default: []].append(run.first...run.last)
  }

  func overlaps(_ range: ClosedRange<Position>, of origin: MessageOrigin) -> Bool {
    guard let all: [ClosedRange<Position>] = runs[origin] else { return false }
    var (low, high): (Int, Int) = (0, all.count)
    while low < high {
      let middle: Int = (low + high) / 2
      if all[middle].upperBound < range.lowerBound { low = middle + 1 } else { high = middle }
    }
    return low < all.count && all[low].lowerBound <= range.upperBound
  }
}
