import Broker
import Catalog
import Telemetry

/// Compares the end of a series in the store with its record. If a clone of the region has continued the series, or the
/// region's metadata was restored to an earlier state, this region starts a new series, so that two histories never mix.
struct ChainGuard: Sendable {
  let namespace: NamespaceName
  let store: SeriesStore
  let site: BackupSite

  private static let divergence: String =
    "the store has newer manifests: the metadata was restored, or the region was cloned"

  /// Reads the latest manifest, and returns the record with any damage. Throws if the store is unavailable.
  func checkHead(of record: SeriesRecord) async throws -> SeriesRecord {
    guard let head = record.head else {
      if try await numbers(startingWith: "").contains(where: { $0 > 1 }) { try await leave(record) }
      return record
    }
    do {
      _ = try await site.request(to: store.bucket.name) { try await store.manifest(head) }
      return record
    } catch let error as BackupError {
      guard let newest = try await numbers(startingWith: "").max() else {
        // Writing would fill the disk under a directory that is not mounted.
        try await update(record) { $0.note(error) }
        throw BackupError(
          .missing, "\(store.bucket.name) has nothing of the series; if it is lost, disable and enable the backup")
      }
      // The head may have expired in another history.
      if newest > head.number + 1 { try await leave(record) }
      site.broker.logger.error("backup is damaged", metadata: ["namespace": "\(namespace)", "reason": "\(error)"])
      return try await update(record) { $0.note(error) }
    }
  }

  func write(_ manifest: Manifest, after record: SeriesRecord) async throws -> ManifestName {
    let present: Int = try await count(of: manifest.number)
    if present > 0, try await count(of: manifest.number + 1) > 0 { try await leave(record) }
    // Read after the listing, so that it counts the manifest of a deposed leader too.
    var isForeign: Bool = false
    try await update(record) { current in
      isForeign = present > current.attempts
      if !isForeign { current.attempts += 1 }
    }
    if isForeign { try await leave(record) }
    return try await site.request(to: store.bucket.name) { try await store.write(manifest) }
  }

  /// Ends the series, which stays restorable.
  func leave(_ record: SeriesRecord, because reason: String = divergence) async throws -> Never {
    // A deposed leader also sees manifests that it does not know.
    try await update(record) { _ in }
    let next: String = SeriesRegistry.newSeries()
    try await site.registry.changePolicy(of: namespace) { if $0?.series == record.series { $0?.series = next } }
    site.broker.logger.warning(
      "started a new backup series",
      metadata: ["namespace": "\(namespace)", "series": "\(next)", "reason": "\(reason)"])
    throw SeriesRegistry.Superseded()
  }

  @discardableResult
  private func update(_ record: SeriesRecord, _ change: (inout SeriesRecord) -> Void) async throws -> SeriesRecord {
    try await site.registry.update(namespace, series: record.series) { current in
      guard current.head == record.head else { throw SeriesRegistry.Superseded() }
      change(&current)
    }
  }

  private func count(of number: Int64) async throws -> Int {
    try await numbers(startingWith: ManifestName(number: number, suffix: "").description).count
  }

  private func numbers(startingWith start: String) async throws -> [Int64] {
    try await site.request(to: store.bucket.name) {
      var numbers: [Int64] = []
      try await store.bucket.list(store.manifestsPath + start) { rest, _ in
        if let name = ManifestName(start + rest) { numbers.append(name.number) }
      }
      return numbers
    }
  }
}
