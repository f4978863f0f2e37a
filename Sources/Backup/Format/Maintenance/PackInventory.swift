import ObjectStore

/// The packs in the store that no manifest has claimed yet. Each costs two integers.
struct PackInventory {
  private let series: SeriesStore
  private var sizes: [UInt64: Int64] = [:]

  init(_ series: SeriesStore) async throws {
    self.series = series
    var sizes: [UInt64: Int64] = [:]
    try await series.bucket.list(series.packsPath) { name, object in
      if let key = Self.key(of: name) { sizes[key] = object.size }
    }
    self.sizes = sizes
  }

  func isUnclaimed(_ name: String) -> Bool { Self.key(of: name).flatMap { sizes[$0] } != nil }

  /// Throws if the pack is missing or has another size.
  mutating func claim(_ pack: PackReference) async throws {
    guard Self.key(of: pack.name).flatMap({ sizes.removeValue(forKey: $0) }) != pack.size else { return }
    // A listing can be stale, so only a read decides.
    _ = try await series.contents(of: pack)
  }

  private static func key(of name: String) -> UInt64? {
    ObjectNames.isUnique(name) ? UInt64(name.suffix(16), radix: 16) : nil
  }
}
