import EventLoops

/// The leader's periodic check: it reads all manifests, looks for all packs, and reads a few of them.
enum SeriesSample {
  private static let size: Int = 8

  /// Throws a ``BackupError`` for damage. Any other error means that the series could not be checked.
  static func check(_ series: SeriesStore, head: ManifestName) async throws {
    let reader: SeriesReader = try await SeriesReader(series, head: head)
    try await SeriesExpiry(reader).requireNoEarlyLoss()
    var inventory: PackInventory = try await PackInventory(series)
    var (sample, seen): ([PackReference], Int) = ([], 0)
    try await reader.forEachManifest(from: reader.firstNumber) { manifest in
      for pack in manifest.packs {
        try await inventory.claim(pack)
        let slot: Int = Chance.number(in: 0...seen)
        if seen < size { sample.append(pack) } else if slot < size { sample[slot] = pack }
        seen += 1
      }
      return true
    }
    for pack in sample { _ = try await series.contents(of: pack) }
  }
}
