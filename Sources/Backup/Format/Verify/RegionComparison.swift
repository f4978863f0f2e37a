import Catalog
import LogModel
import MeshOperations
import Verification

/// Compares the newest base and its rounds with the logs of the region that wrote them.
package struct RegionComparison {
  package struct Counts: Encodable, Equatable, Sendable {
    package var equalEntries: Int = 0
    /// Entries that the region has trimmed, deleted or withdrawn since they were saved.
    package var entriesOnlyInBackup: Int = 0
  }

  private struct Log {
    /// The region has trimmed the entries through here.
    let start: Position
    /// The digest covers the entries after this position.
    var after: Position
    var through: Position = .earliest
    var digest: RangeDigest = .init()
    var withdrawn: Set<SavedTopicState.Withdrawal> = []
    var mismatches: [(range: Range<Position>, saved: Int, stored: Int)] = []
  }

  /// A smaller range locates a difference better, and is less likely to be trimmed before it is compared.
  private static let entriesPerRange: Int = 10_000
  private static let clockSkewMs: Int64 = 5000

  private(set) var counts: Counts = .init()
  /// When the region stored its first message that the backup does not have yet.
  private(set) var unsavedFromMs: Int64?
  private let reader: SeriesReader
  private let region: VerifiedNamespace
  private let deleted: Set<SavedTopicID>
  private var logs: [SavedTopicID: Log] = [:]

  init(_ reader: SeriesReader, with region: VerifiedNamespace, deleted: Set<SavedTopicID>) {
    (self.reader, self.region, self.deleted) = (reader, region, deleted)
  }

  /// Returns the differences.
  mutating func run(_ progress: (String) -> Void) async throws -> [String] {
    let reader: SeriesReader = reader
    guard let endMs = reader.coverage.windows.last?.throughMs, let base = reader.coverage.base(for: endMs) else {
      return []
    }
    try await reader.forEachPack(of: base, reaching: .max) { pack in
      let contents: PackContents = try await reader.store.contents(of: pack)
      for (run, entries) in zip(contents.index.runs, contents.entries) { try await add(run, entries) }
      for state in contents.index.states { logs[state.topic]?.withdrawn.formUnion(state.withdrawn) }
      progress("\(counts.equalEntries) entries compared")
    }
    var (differences, ends): ([String], [TopicName: Position]) = ([], [:])
    for (topic, var log) in logs.sorted(by: { $0.key < $1.key }) {
      try await compare(&log, of: topic.name)
      differences += judge(log, of: topic.name)
      if !deleted.contains(topic) { ends[topic.name] = max(ends[topic.name] ?? .earliest, log.through) }
    }
    for topic in region.topics {
      differences += try await unsaved(in: topic, after: ends[topic] ?? .earliest, windowEndMs: endMs)
    }
    return differences
  }

  private mutating func add(_ run: SavedRun, _ entries: LogEntries) async throws {
    if logs[run.topic] == nil {
      let copy: TopicCopy? = deleted.contains(run.topic) ? nil : try await region.site.copy(of: run.topic.name)
      let start: Position = copy.flatMap { $0.exists ? $0.retention.trimmedThrough : nil } ?? .latest
      logs[run.topic] = Log(start: start, after: start)
    }
    guard var log = logs[run.topic], run.through > log.through else { return }
    let digests: [RangeDigest] = try await SeriesStore.threads.runIfActive { [seen = log.through, start = log.start] in
      let new: Slice<LogEntries> = entries.drop { $0.position <= seen }
      return [try RangeDigest(new.prefix { $0.position <= start }), try RangeDigest(new.drop { $0.position <= start })]
    }
    counts.entriesOnlyInBackup += digests[0].entries
    log.digest.append(digests[1])
    log.through = run.through
    if log.digest.entries >= Self.entriesPerRange { try await compare(&log, of: run.topic.name) }
    logs[run.topic] = log
  }

  private mutating func compare(_ log: inout Log, of topic: TopicName) async throws {
    guard log.after < log.through else { return }
    switch try await region.site.digest(of: topic, after: log.after, through: log.through) {
    case nil: counts.entriesOnlyInBackup += log.digest.entries
    case log.digest: counts.equalEntries += log.digest.entries
    case let stored?: log.mismatches.append((log.after..<log.through, log.digest.entries, stored.entries))
    }
    (log.after, log.digest) = (log.through, RangeDigest())
  }

  private mutating func judge(_ log: Log, of topic: TopicName) -> [String] {
    var differences: [String] = []
    for (range, saved, stored) in log.mismatches {
      if stored < saved, log.withdrawn.contains(where: { $0.after < range.upperBound && range.lowerBound < $0.through })
      {
        counts.entriesOnlyInBackup += saved - max(0, stored)
      } else {
        differences.append(
          "\(topic) differs after \(range.lowerBound) through \(range.upperBound): the backup has \(saved) entries, "
            + "and region \(region.origin.region) has \(stored)\(saved == stored ? " with other content" : "")")
      }
    }
    return differences
  }

  /// The region's first message after the saved ones must be newer than the window.
  private mutating func unsaved(in topic: TopicName, after end: Position, windowEndMs: Int64) async throws -> [String] {
    let copy: TopicCopy = try await region.site.copy(of: topic)
    let rest: RangeDigest? = try await region.site.digest(
      of: topic, after: max(end, copy.retention.trimmedThrough), through: copy.end, stopsEarly: true)
    guard let timeMs = rest?.firstStoredAtMs else { return [] }
    unsavedFromMs = min(unsavedFromMs ?? .max, timeMs)
    guard timeMs < max(0, windowEndMs) - Self.clockSkewMs else { return [] }
    return [
      "the backup lacks messages of \(topic) that region \(region.origin.region) stored from \(BackupWindow.time(timeMs)) on"
    ]
  }
}

extension SeriesIdentity {
  package func isWritten(by region: VerifiedNamespace) -> Bool {
    region.origin == MessageOrigin(region: self.region, incarnation: incarnation)
  }
}
