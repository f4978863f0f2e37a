import Bytes
import ObjectStore

/// A location with any number of series, and the keys to read them.
package struct BackupBucket: Sendable {
  let store: any ObjectStore
  let keys: BackupKeys
  /// Empty, or ends with a slash.
  let prefix: String

  /// A listing that never ends must not hang its caller.
  private static let maximumEmptyPages: Int = 1000

  package init(store: any ObjectStore, prefix: String, keys: BackupKeys) {
    (self.store, self.keys) = (store, keys)
    self.prefix = prefix.isEmpty || prefix.utf8.last == UInt8(ascii: "/") ? prefix : prefix + "/"
  }

  /// The location as a URL that ends with a slash.
  package var name: String { "\(store.name)/\(prefix)" }

  package func series(_ id: String) -> SeriesStore { SeriesStore(bucket: self, id: id) }

  /// The series that have a manifest, or only those whose ID starts with `start`. Throws if there is none.
  package func seriesIDs(startingWith start: String? = nil) async throws -> [String] {
    if let start, !ObjectNames.isHex(start) {
      throw BackupError(.invalid, "invalid series \"\(start.printable)\": expected an ID from 'meridian backup list'")
    }
    var ids: Set<String> = []
    try await list(start ?? "") { rest, _ in
      let parts: [Substring] = ((start ?? "") + rest).split(separator: "/")
      guard parts.count == 3, parts[1] == "manifests", ObjectNames.isHex(parts[0]),
        ManifestName(String(parts[2])) != nil
      else { return }
      ids.insert(String(parts[0]))
    }
    guard !ids.isEmpty else {
      throw BackupError(.missing, "found no \(start.map { "series \($0)" } ?? "backup") in \(name)")
    }
    return ids.sorted()
  }

  /// Visits each series, and returns the errors of those that cannot be read, so that they do not hide the others.
  package func forEachSeries(startingWith start: String?, _ visit: (SeriesReader) async throws -> Void) async throws
    -> [String]
  {
    var failures: [String] = []
    for id in try await seriesIDs(startingWith: start) {
      do { try await visit(SeriesReader(series(id))) } catch {
        guard error is BackupError else { throw error }
        failures.append("\(error)")
      }
    }
    return failures
  }

  /// Visits the objects whose names start with `path`, each with the rest of its name.
  func list(_ path: String, visit: (String, StoredObject) async throws -> Void) async throws {
    let start: String = prefix + path
    var (token, emptyPages): (String?, Int) = (nil, 0)
    repeat {
      let page: ObjectPage<StoredObject> = try await store.list(prefix: start, page: token)
      for object in page.items where object.key.utf8.starts(with: start.utf8) {
        try await visit(String(decoding: object.key.utf8.dropFirst(start.utf8.count), as: UTF8.self), object)
      }
      emptyPages = page.items.isEmpty || page.next == token ? emptyPages + 1 : 0
      guard emptyPages < Self.maximumEmptyPages else {
        throw ObjectStoreError(.unavailable, "failed to list \(name)\(path): the listing does not end")
      }
      token = page.next
    } while token != nil
  }
}
