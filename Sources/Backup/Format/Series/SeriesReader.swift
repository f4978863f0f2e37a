import EventLoops
import ObjectStore

/// The longest chain of a series' manifests, as it was when the reader was opened. It keeps only their names in memory.
package struct SeriesReader: Sendable {
  struct Listed: Sendable {
    let name: ManifestName
    let size: Int64
    /// By the store's clock.
    let modifiedMs: Int64
  }

  private static let readAhead: Int64 = 16

  package let store: SeriesStore
  /// The newest manifest.
  package let head: Manifest
  let headName: ManifestName
  /// The head's coverage, without the bases that have expired since.
  package let coverage: SeriesCoverage
  /// By number, with dead branches.
  let listed: [Int64: [Listed]]
  /// The oldest manifest that a restore can need.
  let firstNumber: Int64

  /// - Parameter committed: the newest manifest, if the caller knows it from the metadata store.
  package init(_ store: SeriesStore, head committed: ManifestName? = nil) async throws {
    var listed: [Int64: [Listed]] = [:]
    try await store.bucket.list(store.manifestsPath) { rest, object in
      guard let name = ManifestName(rest) else { return }
      listed[name.number, default: []].append(Listed(name: name, size: object.size, modifiedMs: object.modifiedMs))
    }
    var newest: (name: ManifestName, manifest: Manifest)?
    for name in committed.map({ [$0] }) ?? listed[listed.keys.max() ?? 0, default: []].map(\.name) {
      let manifest: Manifest
      do { manifest = try await store.manifest(name) } catch {
        guard committed == nil, name.number > 1, (error as? BackupError)?.kind == .damaged else { throw error }
        throw BackupError(.damaged, "\(error); it is the newest manifest, so move it away to restore an earlier time")
      }
      // Each of two leaders' manifests is true, but only the one that reaches further includes the reported window.
      if newest.map({ Self.reach(of: $0.manifest) <= Self.reach(of: manifest) }) ?? true { newest = (name, manifest) }
    }
    guard let newest else {
      throw BackupError(.missing, "found no manifest in \(store.bucket.name)\(store.manifestsPath)")
    }
    var coverage: SeriesCoverage = newest.manifest.coverage
    // Expiry never deletes a manifest of the newest base, so one that is absent there is reported as missing.
    coverage.expire(before: min(listed.keys.min() ?? 1, coverage.bases.last?.firstManifest ?? 1))
    (self.store, self.listed, self.coverage) = (store, listed, coverage)
    (head, headName, firstNumber) = (newest.manifest, newest.name, coverage.bases.first?.firstManifest ?? 1)
  }

  /// A new reader if expiry has deleted objects since this one was opened, which is no damage.
  func reopenedAfterExpiry() async throws -> SeriesReader? {
    let reader: SeriesReader = try await SeriesReader(store)
    return reader.firstNumber > firstNumber ? reader : nil
  }

  /// A warning if packs are newer than the newest manifest. Nothing else in a store shows that later ones were removed.
  func laterPacksWarning() async throws -> String? {
    let own: Set<String> = Set(head.packs.map(\.name))
    var lastMs: Int64 = head.writtenAtMs
    try await store.bucket.list(store.packsPath) { name, _ in
      guard ObjectNames.isUnique(name), !own.contains(name), let timeMs = Int64(name.prefix { $0 != "-" }) else {
        return
      }
      lastMs = max(lastMs, timeMs)
    }
    guard lastMs > head.writtenAtMs else { return nil }
    return "The store has packs until \(BackupWindow.time(lastMs)), after manifest \(headName): "
      + "a round has not finished, or later manifests are missing"
  }

  /// Visits the chain's manifests in order, until `visit` returns false.
  func forEachManifest(from first: Int64, through last: Int64 = .max, _ visit: (Manifest) async throws -> Bool)
    async throws
  {
    try await forEachManifest(from: first, through: last, onDamage: { throw $1 }, visit)
  }

  /// - Parameter onDamage: gets the number of a missing or damaged manifest, which is skipped unless it throws.
  func forEachManifest(
    from first: Int64, through last: Int64, onDamage: (Int64, BackupError) throws -> Void,
    _ visit: (Manifest) async throws -> Bool
  ) async throws {
    let last: Int64 = min(last, head.number)
    var previous: ManifestName?
    for start in stride(from: first, through: last, by: Int(Self.readAhead)) {
      // A manifest that was read ahead fails the walk only if the walk gets that far.
      let batch: [Result<Link, any Error>] = await (start...min(last, start + Self.readAhead - 1)).concurrentMap {
        await link($0)
      }
      for (number, result) in zip(start...last, batch) {
        if case .failure(let failure) = result, let error = failure as? BackupError, error.isDamage {
          try onDamage(number, error)
          previous = nil
          continue
        }
        let link: Link = try result.get()
        if let previous, let expected = link.manifest.previous, expected != previous {
          try onDamage(expected.number, store.missing(store.path(of: expected)))
        }
        previous = link.name
        guard try await visit(link.manifest) else { return }
      }
    }
  }

  /// Visits the packs that restore `timeMs`: those of `base`, and then those of the rounds since it began.
  func forEachPack(of base: SavedBase, reaching timeMs: Int64, _ visit: (PackReference) async throws -> Void)
    async throws
  {
    try await forEachManifest(from: base.firstManifest, through: base.lastManifest) { manifest in
      for pack in manifest.packs where pack.base == base.firstManifest { try await visit(pack) }
      return true
    }
    try await forEachManifest(from: base.firstManifest) { manifest in
      for pack in manifest.packs where pack.base == nil { try await visit(pack) }
      return manifest.number < base.lastManifest || manifest.coverage.restorableThroughMs ?? .min < timeMs
    }
  }

  func manifest(_ number: Int64) async throws -> Manifest { try await link(number).get().manifest }

  private struct Link: Sendable {
    let name: ManifestName
    let manifest: Manifest
  }

  private func link(_ number: Int64) async -> Result<Link, any Error> {
    do {
      let name: ManifestName = try await name(of: number)
      let manifest: Manifest = name == headName ? head : try await store.manifest(name)
      return .success(Link(name: name, manifest: manifest))
    } catch {
      return .failure(error)
    }
  }

  /// Where the listing has no manifest of a number, or several, the successor says which one is in the chain.
  private func name(of number: Int64) async throws -> ManifestName {
    let certain: Int64? =
      listed[number]?.count == 1
      ? number : listed.lazy.filter { $0.key > number && $0.value.count == 1 }.map(\.key).min()
    var name: ManifestName = certain.flatMap { $0 < head.number ? listed[$0]?.first?.name : nil } ?? headName
    while name.number > number, let previous = try await store.manifest(name).previous { name = previous }
    guard name.number == number else { throw BackupError(.invalid, "series \(store.id) has no manifest \(number)") }
    return name
  }

  private static func reach(of manifest: Manifest) -> (Int64, Int) {
    (manifest.coverage.windows.last?.throughMs ?? .min, manifest.coverage.bases.count)
  }
}
