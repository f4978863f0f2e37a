import EventLoops
import ObjectStore

/// Deletes the objects from before the newest base that was already complete one keep period before the newest manifest.
///
/// The caller's clock plays no part, so a series that has ended keeps its last window.
package struct SeriesExpiry: Sendable {
  package struct Outcome: Codable, Equatable, Sendable {
    package var objects: Int = 0
    package var bytes: Int64 = 0
  }

  private static let batchSize: Int = 64

  /// The number of the oldest manifest that stays.
  package let firstKept: Int64
  private let reader: SeriesReader
  private let isDue: Bool

  /// - Parameter keepMs: by default that of the newest manifest.
  package init(_ reader: SeriesReader, keepMs: Int64? = nil) {
    let keep = Int128(keepMs ?? reader.head.keepMs)
    let base: SavedBase? = reader.coverage.bases.last { base in
      guard reader.coverage.window(of: base) != nil,
        let now = reader.listed[reader.head.number]?.map(\.modifiedMs).min(),
        let completed = reader.listed[base.lastManifest]?.map(\.modifiedMs).max()
      else { return false }
      // The store's clock and the brokers' must agree, so that neither can shorten the window by jumping.
      return Int128(now) - Int128(completed) >= keep
        && Int128(reader.head.writtenAtMs) - Int128(base.completedAtMs) >= keep
    }
    (self.reader, isDue, firstKept) = (reader, base != nil, base?.firstManifest ?? reader.firstNumber)
  }

  /// The windows that stay.
  package var windows: [BackupWindow] {
    var coverage: SeriesCoverage = reader.coverage
    coverage.expire(before: firstKept)
    return coverage.windows
  }

  /// Deletes nothing if an object that must stay is missing. An interrupted run can be repeated.
  @discardableResult
  package func run(isDryRun: Bool = false) async throws -> Outcome {
    var manifests: [SeriesReader.Listed] = reader.listed.filter { $0.key < firstKept }.sorted { $0.key < $1.key }
      .flatMap(\.value)
    guard isDue, !manifests.isEmpty else { return Outcome() }
    let series: SeriesStore = reader.store
    var inventory: PackInventory = try await PackInventory(series)
    try await reader.forEachManifest(from: firstKept) { manifest in
      for pack in manifest.packs { try await inventory.claim(pack) }
      return true
    }
    // The oldest manifest goes first, which closes the old window. The last one stays as a sign of unfinished work, unless it
    // would keep a window open.
    let isBase: Bool = reader.coverage.bases.contains { $0.firstManifest == manifests.last?.name.number }
    let last: SeriesReader.Listed? = isBase ? nil : manifests.popLast()
    var deleter = Deleter(bucket: series.bucket, isDryRun: isDryRun)
    for (index, manifest) in manifests.enumerated() {
      try await deleter.add(series.path(of: manifest.name), size: manifest.size)
      if index == 0 { try await deleter.flush() }
    }
    try await deleter.flush()
    // A newer pack that no manifest lists can belong to the running round.
    let limitMs: Int64 = reader.listed[firstKept]?.map(\.modifiedMs).min() ?? .min
    try await series.bucket.list(series.packsPath) { name, object in
      guard object.modifiedMs <= limitMs, inventory.isUnclaimed(name) else { return }
      try await deleter.add(series.packsPath + name, size: object.size)
    }
    try await deleter.flush()
    if !isDryRun { try await abortUploads(throughMs: limitMs) }
    if let last { try await deleter.add(series.path(of: last.name), size: last.size) }
    try await deleter.flush()
    return deleter.outcome
  }

  /// Throws if the oldest manifests are gone although they have not expired. A reader just sees a shorter window then.
  func requireNoEarlyLoss() async throws {
    guard !isDue, reader.head.coverage.bases != reader.coverage.bases, let oldest = reader.listed.keys.min(),
      oldest < reader.firstNumber
    else { return }
    _ = try await reader.manifest(oldest - 1)
  }

  /// In a directory, a write that a crash has interrupted remains as an upload.
  private func abortUploads(throughMs limitMs: Int64) async throws {
    let bucket: BackupBucket = reader.store.bucket
    // Other stores have none, and need not permit the listing.
    guard let page = try? await bucket.store.listUploads(prefix: "\(bucket.prefix)\(reader.store.id)/", page: nil)
    else { return }
    for item in page.items where item.startedMs <= limitMs { try await bucket.store.abort(item.upload) }
  }

  private struct Deleter {
    let bucket: BackupBucket
    let isDryRun: Bool
    var outcome: Outcome = .init()
    var waiting: [String] = []

    mutating func add(_ path: String, size: Int64) async throws {
      outcome.objects += 1
      outcome.bytes &+= size
      if !isDryRun { waiting.append(bucket.prefix + path) }
      if waiting.count == batchSize { try await flush() }
    }

    mutating func flush() async throws {
      _ = try await waiting.concurrentMap(atOnce: 4) { [bucket] in try await bucket.store.delete($0) }
      waiting = []
    }
  }
}
