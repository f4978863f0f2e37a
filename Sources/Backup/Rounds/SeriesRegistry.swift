import AdminAPI
import Catalog
import EventLoops
import MetadataStore

/// Keeps each ``SeriesRecord`` in step with its namespace's policy, which specifies the current series.
struct SeriesRegistry: Sendable {
  /// The policy has changed, or another leader has recorded a round.
  struct Superseded: Error {}

  private static let root: String = "/backup-series/"

  let policies: PolicyStore

  static func newSeries() -> String { ObjectNames.hex(ObjectNames.randomBytes(16)) }

  /// Reads the store, and also finds a namespace that is being deleted.
  func storedPolicies(of namespace: NamespaceName) async throws -> NamespacePolicies? {
    try await policies.read(.namespace(namespace), NamespacePolicies.self)
  }

  /// Creates, replaces or deletes the record as the policy requires. Returns nil without a backup policy.
  @discardableResult
  func align(_ namespace: NamespaceName) async throws -> SeriesRecord? {
    let key: String = Self.key(namespace)
    while true {
      // In this order, so that an outdated policy cannot replace a newer record.
      let stored: MetadataRecord? = try await policies.metadata.get(key)
      let series: String? = try await storedPolicies(of: namespace)?.backup?.series
      let expected: ExpectedVersion = stored.map { .exactly($0.version) } ?? .absent
      if let record = stored.flatMap(Self.decode), record.series == series { return record }
      do {
        guard let series else {
          if stored != nil { try await policies.metadata.delete(key, expected: expected) }
          return nil
        }
        let record = SeriesRecord(series: series, nowMs: WallClock.nowMs())
        try await policies.metadata.put(key, PolicyJSON.encode(record), expected: expected)
        return record
      } catch MetadataError.versionMismatch {
        try Task.checkCancellation()
      }
    }
  }

  /// By series.
  func all() async throws -> [String: SeriesRecord] {
    try await policies.metadata.list(prefix: Self.root).compactMap(Self.decode).reduce(into: [:]) { $0[$1.series] = $1 }
  }

  /// A compare-and-set. Throws ``Superseded`` if the series has ended.
  @discardableResult
  func update(_ namespace: NamespaceName, series: String, _ change: (inout SeriesRecord) throws -> Void) async throws
    -> SeriesRecord
  {
    let written: MetadataRecord? = try await policies.metadata.update(Self.key(namespace)) { stored in
      guard var record = stored.flatMap(Self.decode), record.series == series else { throw Superseded() }
      try change(&record)
      return try PolicyJSON.encode(record)
    }
    guard let record = written.flatMap(Self.decode) else { throw Superseded() }
    return record
  }

  /// Also works while the namespace is being deleted, because the deletion may wait for the backup.
  func changePolicy(of namespace: NamespaceName, _ change: (inout BackupPolicy?) -> Void) async throws {
    try await policies.update(.namespace(namespace), NamespacePolicies.self, room: .reserve) { stored in
      guard var changed = stored else { throw Self.missing(namespace) }
      change(&changed.backup)
      return changed
    }
    try await align(namespace)
  }

  static func missing(_ namespace: NamespaceName) -> PolicyError {
    PolicyError(code: .namespaceNotFound, "Namespace does not exist: \(namespace)")
  }

  private static func key(_ namespace: NamespaceName) -> String { "\(root)\(namespace)" }

  private static func decode(_ stored: MetadataRecord) -> SeriesRecord? {
    // A damaged record counts as absent. The leader then finds unknown manifests, and starts a new series.
    try? PolicyJSON.decode(SeriesRecord.self, from: stored.value, what: "backup record")
  }
}
