import Catalog

/// What `backup list` shows of a series.
package struct SeriesSummary: Encodable, Sendable {
  package struct Deletion: Encodable, Hashable, Sendable {
    /// A topic or the namespace.
    package let name: String
    package let atMs: Int64
    /// The last time that restores all of it; nil if no window has one.
    package fileprivate(set) var restoreAtMs: Int64?
  }

  package private(set) var series: String
  package private(set) var namespace: String
  package private(set) var region: String
  package private(set) var windows: [BackupWindow]
  package private(set) var holes: [SavedHole]
  package private(set) var mayLack: [LagPeriod] = []
  package private(set) var bases: Int
  /// Of the packs.
  package private(set) var bytes: Int64 = 0
  package private(set) var deletions: [Deletion] = []
  /// Why not all manifests could be read.
  package private(set) var damage: String?

  package init(_ reader: SeriesReader, progress: (_ done: Int, _ total: Int) -> Void = { _, _ in }) async throws {
    (series, namespace, region) = (reader.store.id, "\(reader.head.series.namespace)", reader.head.series.region)
    (windows, holes, bases) = (reader.coverage.windows, reader.coverage.holes, reader.coverage.bases.count)
    var seen: Set<SavedTopicID?> = []
    var times = DeletionTimes()
    var lines: [TopicName: [Int]] = [:]
    var history = InboundHistory(of: reader)
    var failure: BackupError?
    do {
      try await reader.forEachManifest(from: reader.firstNumber, through: .max, onDamage: { failure = failure ?? $1 }) {
        manifest in
        history.add(manifest)
        bytes += manifest.packs.reduce(0) { $0 + $1.size }
        for deletion in manifest.deletions.sorted(by: { $0.atMs < $1.atMs }) where seen.insert(deletion.topic).inserted
        {
          let startMs: Int64 = deletion.topic.map { times.add($0.name, atMs: deletion.atMs) } ?? deletion.atMs
          let restoreAtMs: Int64? = reader.coverage.lastTime(before: startMs)
          if let topic: TopicName = deletion.topic?.name.partitionedTopic {
            // A partition can turn out to belong to this deletion, and not to the previous one.
            for line in (lines[topic] ?? []).reversed() {
              guard deletions[line].atMs >= startMs, deletions[line].restoreAtMs != restoreAtMs else { break }
              deletions[line].restoreAtMs = restoreAtMs
            }
            lines[topic, default: []].append(deletions.count)
          }
          deletions.append(
            Deletion(
              name: deletion.topic?.name.description ?? namespace, atMs: deletion.atMs,
              restoreAtMs: restoreAtMs))
        }
        progress(Int(manifest.number - reader.firstNumber + 1), Int(reader.head.number - reader.firstNumber + 1))
        return true
      }
    } catch let error as BackupError {
      failure = error
    }
    mayLack = history.periods
    if let failure {
      damage = "\(failure)"
      if let later = try await reader.reopenedAfterExpiry() {
        self = try await SeriesSummary(later, progress: progress)
      }
    }
  }
}
