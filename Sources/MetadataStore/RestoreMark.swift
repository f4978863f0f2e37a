import EventLoops

/// Records that the metadata has returned to an earlier state, and so lacks numbers that the region has already used.
package enum RestoreMark {
  package static let key: String = "/region/restore-mark"

  /// The value is random, because one copy can be restored several times.
  package static func renew(in store: any MetadataStore) async throws {
    try await store.put(key, Array("\(Chance.number(in: 1...Int64.max))".utf8))
  }

  /// Identifies the last restore; nil if none is known.
  package static func read(in store: any MetadataStore) async throws -> Int64? {
    try await store.get(key).flatMap { Int64(String(decoding: $0.value, as: UTF8.self)) }
  }
}
