import EventLoops
import LogModel

/// Feeds a ``RestoreCut`` from a series. Each pass makes at most two requests per pack, and reads a bounded amount ahead.
struct CutReader: Sendable {
  private struct Read {
    /// Each with the position through which earlier runs have delivered its topic.
    let runs: [(run: SavedRun, seen: Position)]
    let task: Task<[LogEntries], any Error>

    var bytes: Int { runs.reduce(0) { $0 + Int($1.run.bytes) } }
  }

  private static let requestsAhead: Int = 16
  private static let bytesAhead: Int = 4 << 20
  /// Compressed, which is far less than an index occupies.
  private static let indexBytesAhead: Int = 128 << 10

  let series: SeriesReader
  let scope: CutScope
  let loop: any EventLoop
  /// Nil if damage is an error.
  var damage: SkippedDamage?

  /// Makes every pass but the copy.
  func decide() async throws -> RestoreCut {
    var survey = SeriesSurvey(scope)
    try await forEachIndex(
      from: scope.base.firstManifest, round: { survey.add($0) }, visit: { survey.add($2, of: $0) })
    damage?.endSurvey()
    var cut = RestoreCut(survey)
    while cut.pass != .copy {
      if let first: Int64 = cut.firstManifest {
        try await forEachRun(from: first, where: { cut.needs($0) }, visit: { try cut.add($1, of: $0) })
      }
      cut.finishPass()
    }
    return cut
  }

  /// Visits each topic's entries in order, without those that a crash or a base has repeated.
  func forEachRun(
    from first: Int64, where isNeeded: (SavedRun) -> Bool, visit: (SavedRun, LogEntries) async throws -> Void
  ) async throws {
    var reached: [SavedTopicID: Position] = [:]
    var reads: [Read] = []
    defer { for read in reads { read.task.cancel() } }
    try await forEachIndex(from: first, round: { _ in }) { _, pack, index in
      var runs: [(run: SavedRun, seen: Position)] = []
      for run in index.runs where run.through > reached[run.topic] ?? .earliest {
        let seen: Position = reached.updateValue(run.through, forKey: run.topic) ?? .earliest
        if isNeeded(run) { runs.append((run, seen)) }
      }
      guard !runs.isEmpty else { return }
      reads.append(start(runs, in: pack))
      while reads.count > Self.requestsAhead || reads.dropFirst().reduce(0, { $0 + $1.bytes }) >= Self.bytesAhead {
        try await deliver(reads.removeFirst(), to: visit)
      }
    }
    while !reads.isEmpty { try await deliver(reads.removeFirst(), to: visit) }
  }

  private func start(_ runs: [(run: SavedRun, seen: Position)], in pack: PackReference) -> Read {
    let task: Task<[LogEntries], any Error> = Task(on: loop) {
      do { return try await series.store.entries(of: runs.map(\.run), in: pack) } catch { throw Self.withRemedy(error) }
    }
    return Read(runs: runs, task: task)
  }

  private func deliver(_ read: Read, to visit: (SavedRun, LogEntries) async throws -> Void) async throws {
    let lists: [LogEntries] = try await withTaskCancellationHandler(
      operation: { try await read.task.value }, onCancel: { read.task.cancel() })
    for (part, entries) in zip(read.runs, lists) {
      try Task.checkCancellation()
      let first: Int = entries.firstIndex { $0.position > part.seen } ?? entries.count
      try await visit(part.run, entries.part(first..<entries.count))
    }
  }

  /// Visits the base's packs, and then those of the rounds until the window includes the time.
  private func forEachIndex(
    from first: Int64, round: (Manifest) -> Void, visit: (Manifest, PackReference, PackIndex) async throws -> Void
  ) async throws {
    let base: SavedBase = scope.base
    var batch: [(manifest: Manifest, pack: PackReference)] = []
    for owner in [base.firstManifest, nil] {
      try await series.forEachManifest(from: first, through: owner == nil ? .max : base.lastManifest, onDamage: skip) {
        manifest in
        try Task.checkCancellation()
        if owner == nil { round(manifest) }
        for pack in manifest.packs where pack.base == owner {
          batch.append((manifest, pack))
          let bytes: Int = batch.reduce(0) { $0 + Int($1.pack.index.length) }
          guard batch.count >= Self.requestsAhead || bytes >= Self.indexBytesAhead else { continue }
          try await readIndexes(exchange(&batch, with: []), visit)
        }
        return manifest.number < base.lastManifest || manifest.coverage.restorableThroughMs ?? .min < scope.logsAtMs
      }
    }
    try await readIndexes(batch, visit)
  }

  private func skip(_ manifest: Int64, _ error: BackupError) throws {
    guard let damage else { throw Self.withRemedy(error) }
    try damage.skip(manifest: manifest, error)
  }

  private static func withRemedy(_ error: any Error) -> any Error {
    guard let damage = error as? BackupError, damage.isDamage else { return error }
    return BackupError(damage.kind, "\(damage); --skip-damaged restores the rest")
  }

  private func readIndexes(
    _ batch: [(manifest: Manifest, pack: PackReference)],
    _ visit: (Manifest, PackReference, PackIndex) async throws -> Void
  ) async throws {
    // The search for damage has whole packs in memory.
    let indexes: [PackIndex] = try await batch.concurrentMap(atOnce: damage?.isSurveying == true ? 4 : .max) { item in
      if let damage { return try await damage.index(of: item.pack, in: item.manifest.number) }
      do { return try await series.store.index(of: item.pack) } catch { throw Self.withRemedy(error) }
    }
    for (item, index) in zip(batch, indexes) { try await visit(item.manifest, item.pack, index) }
  }
}
