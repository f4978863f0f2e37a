/// A topic's schemas at one time, from the copies that were saved before and after it.
struct SchemaSurvey: Sendable {
  private var earlier: (schemas: [SavedSchema], manifest: Int64) = ([], 0)
  private var later: [Int64: SavedSchema] = [:]

  mutating func add(_ schemas: [SavedSchema], of manifest: Int64, isEarlier: Bool) {
    if !isEarlier {
      later.merge(schemas.map { ($0.version, $0) }) { first, _ in first }
    } else if manifest > earlier.manifest || manifest == earlier.manifest && schemas.count > earlier.schemas.count {
      earlier = (schemas, manifest)
    }
  }

  mutating func formUnion(_ other: SchemaSurvey) {
    add(other.earlier.schemas, of: other.earlier.manifest, isEarlier: true)
    later.merge(other.later) { first, _ in first }
  }

  func hasVersions(after timeMs: Int64) -> Bool { later.values.contains { $0.timestampMs > timeMs } }

  /// - Parameter used: versions that restored messages have. Another broker's clock may date them after `timeMs`.
  func schemas(at timeMs: Int64, used: Set<Int64>) -> [SavedSchema] {
    let known: Set<Int64> = Set(earlier.schemas.map(\.version))
    let added: [SavedSchema] = later.values.filter {
      !known.contains($0.version)
        && ($0.timestampMs <= timeMs || used.contains($0.version) || used.contains($0.aliasOf ?? $0.version))
    }
    return (earlier.schemas + added).sorted { $0.version < $1.version }
  }
}
