import EventLoops
import MeshOperations

/// Decrypts every object of a series once, and checks that its windows lack no entries.
package struct SeriesVerification {
  package struct Report: Encodable, Sendable {
    private static let listedProblems: Int = 100

    package let series: String
    package var windows: [BackupWindow] = []
    package var manifests: Int = 0
    package var packs: Int = 0
    package var bytes: Int64 = 0
    package var comparison: RegionComparison.Counts?
    /// When the compared region stored its first message that is not in the backup.
    package var unsavedFromMs: Int64?
    package var warning: String?
    package private(set) var problems: [String] = []
    package private(set) var unlistedProblems: Int = 0
    package private(set) var damage: FoundDamage?

    fileprivate mutating func note(_ error: BackupError, in manifest: Int64) {
      note(error.description)
      guard error.isDamage else { return }
      damage = FoundDamage(
        series: series, manifest: manifest, text: error.description,
        isOnlyMissing: error.kind == .missing && damage?.isOnlyMissing != false)
    }

    fileprivate mutating func note(_ problem: String) {
      guard !problems.contains(problem) else { return }
      if problems.count < Self.listedProblems { problems.append(problem) } else { unlistedProblems += 1 }
    }
  }

  private let reader: SeriesReader
  private var report: Report
  private var checks: [Continuity] = []
  private var deleted: Set<SavedTopicID> = []

  /// Damage is part of the report. An error means that the store or the region failed to answer.
  /// - Parameter region: the backing region, to compare its messages too.
  package static func run(
    _ reader: SeriesReader, against region: VerifiedNamespace? = nil, progress: (String) -> Void = { _ in }
  ) async throws -> Report {
    var verification = SeriesVerification(reader)
    verification.report.warning = try await reader.laterPacksWarning()
    try await verification.readAll(progress)
    var report: Report = verification.report
    if !report.problems.isEmpty, let later = try await reader.reopenedAfterExpiry() {
      return try await run(later, against: region, progress: progress)
    }
    guard let region, report.problems.isEmpty else { return report }
    var comparison = RegionComparison(reader, with: region, deleted: verification.deleted)
    for difference in try await comparison.run(progress) { report.note(difference) }
    (report.comparison, report.unsavedFromMs) = (comparison.counts, comparison.unsavedFromMs)
    return report
  }

  private init(_ reader: SeriesReader) {
    (self.reader, report) = (reader, Report(series: reader.store.id))
    report.windows = reader.coverage.windows
  }

  private mutating func readAll(_ progress: (String) -> Void) async throws {
    let reader: SeriesReader = reader
    do { try await SeriesExpiry(reader).requireNoEarlyLoss() } catch { try note(error, in: reader.firstNumber - 1) }
    var next: Int64? = reader.firstNumber
    while var number = next {
      do {
        try await reader.forEachManifest(from: number) { manifest in
          try await read(manifest)
          number = manifest.number + 1
          progress(
            "\(report.manifests) of \(reader.head.number - reader.firstNumber + 1) manifests, \(report.bytes >> 20) MiB"
          )
          return true
        }
        return
      } catch {
        try note(error, in: number)
        next = reader.listed.keys.lazy.filter { [number] in $0 > number }.min()
      }
    }
  }

  private mutating func read(_ manifest: Manifest) async throws {
    beginCheck(at: manifest.number)
    for start in stride(from: 0, to: manifest.packs.count, by: 2) {
      let packs: ArraySlice<PackReference> = manifest.packs[start...].prefix(2)
      let results: [Result<PackIndex, any Error>] = await packs.concurrentMap { [store = reader.store] pack in
        do { return .success(try await store.contents(of: pack).index) } catch { return .failure(error) }
      }
      for (pack, result) in zip(packs, results) {
        switch result {
        case .failure(let error): try note(error, in: manifest.number)
        case .success(let index):
          for number in checks.indices { checks[number].add(index, of: pack) }
          report.packs += 1
          report.bytes += pack.size
        }
      }
    }
    for number in checks.indices.reversed() {
      guard let gaps = checks[number].finish(manifest) else { continue }
      checks.remove(at: number)
      for gap in gaps { report.note(BackupError(.damaged, gap), in: manifest.number) }
    }
    deleted.formUnion(manifest.deletions.compactMap(\.topic))
    report.manifests += 1
  }

  /// A base is followed until the next one takes over, so few are followed at a time.
  private mutating func beginCheck(at number: Int64) {
    let coverage: SeriesCoverage = reader.coverage
    guard let index = coverage.bases.firstIndex(where: { $0.firstManifest == number }),
      let window = coverage.window(of: coverage.bases[index])
    else { return }
    let next: BackupWindow? = coverage.bases[(index + 1)...].lazy.compactMap(coverage.window).first
    checks.append(Continuity(coverage.bases[index], throughMs: min(window.throughMs, next?.fromMs ?? .max)))
  }

  private mutating func note(_ error: any Error, in manifest: Int64) throws {
    guard let problem = error as? BackupError else { throw error }
    report.note(problem, in: manifest)
    // The gaps that an unreadable object leaves would only hide its name.
    checks = []
  }
}
