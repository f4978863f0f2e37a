import LogModel

/// Checks that a base and the rounds since it began leave out no position of any topic.
struct Continuity {
  private struct Log {
    /// Each stands for the positions after its lower bound and through its upper bound. Sorted, and none touches another.
    var spans: [Range<Position>] = []
    var savedThrough: Position = .earliest

    mutating func add(after: Position, through: Position) {
      guard after < through else { return }
      let first: Int = spans.firstIndex { $0.upperBound >= after } ?? spans.count
      let touched: ArraySlice<Range<Position>> = spans[first...].prefix { $0.lowerBound <= through }
      let merged: Range<Position> =
        min(after, touched.first?.lowerBound ?? after)..<max(through, touched.last?.upperBound ?? through)
      spans.replaceSubrange(touched.indices, with: [merged])
    }

    var firstGap: Range<Position>? {
      var end: Position = .earliest
      for span in spans {
        if span.lowerBound > end { return end..<span.lowerBound }
        end = span.upperBound
      }
      return end < savedThrough ? end..<savedThrough : nil
    }
  }

  private let base: SavedBase
  private let throughMs: Int64
  private var logs: [SavedTopicID: Log] = [:]
  /// The base need not have copied a topic that was deleted before it was complete.
  private var exempt: Set<SavedTopicID> = []

  /// - Parameter throughMs: the last time that is restored from this base.
  init(_ base: SavedBase, throughMs: Int64) { (self.base, self.throughMs) = (base, throughMs) }

  mutating func add(_ index: PackIndex, of pack: PackReference) {
    guard pack.base ?? base.firstManifest == base.firstManifest else { return }
    for run in index.runs { logs[run.topic, default: Log()].add(after: run.after, through: run.through) }
    for state in index.states where state.savedThrough > logs[state.topic]?.savedThrough ?? .earliest {
      logs[state.topic, default: Log()].savedThrough = state.savedThrough
    }
  }

  /// Call it after the manifest's packs. Returns the gaps if no later manifest is needed, and otherwise nil.
  mutating func finish(_ manifest: Manifest) -> [String]? {
    exempt.formUnion(
      manifest.deletions.filter { manifest.number <= base.lastManifest || $0.atMs <= base.completedAtMs }.compactMap(
        \.topic))
    guard manifest.number >= base.lastManifest, manifest.coverage.restorableThroughMs ?? .min >= throughMs else {
      return nil
    }
    return logs.filter { !exempt.contains($0.key) }.compactMapValues(\.firstGap).sorted { $0.key < $1.key }.map {
      "manifests \(base.firstManifest) to \(manifest.number) lack the entries of \($0.key.name) after \($0.value.lowerBound) "
        + "through \($0.value.upperBound)"
    }
  }
}
