/// A region's past, by which it recognizes that it was restored from an older copy. The names are stored, and on the wire.
///
/// Other regions keep the last mark that they were given. A counter alone could catch up after a restore, so each start of
/// a broker begins a run with a random ID.
package struct Lineage: Codable, Hashable, Sendable {
  package struct Mark: Codable, Hashable, Sendable {
    package let incarnation: UInt64
    package let run: Int64
    fileprivate let number: UInt32
    fileprivate var count: UInt32 = 0
  }

  private static let mostRuns: Int = 64

  /// The last mark of each run, oldest first.
  private var runs: [Mark] = []

  package init() {}

  /// Whether the region has lost the time of that mark. Nothing is known about a mark that is older than all runs.
  package func hasLost(_ mark: Mark) -> Bool {
    mark.number >= runs.first?.number ?? 0 && !runs.contains { $0.run == mark.run && $0.count >= mark.count }
  }

  /// The next mark, which must be durable before another region gets it.
  /// - Parameter previous: the last one that this process has made.
  package mutating func advance(after previous: Mark?, incarnation: UInt64, newRun: Int64) -> Mark {
    if let previous, !hasLost(previous), let last = runs.last, last.count < .max {
      runs[runs.count - 1].count += 1
    } else {
      runs =
        runs.suffix(Self.mostRuns - 1) + [
          Mark(incarnation: incarnation, run: newRun, number: (runs.last?.number ?? 0) &+ 1)
        ]
    }
    return runs[runs.count - 1]
  }
}
