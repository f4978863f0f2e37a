import Inputs
import MetadataStore
import Telemetry

/// The ``SharedIssuer`` records in a region's metadata store.
///
/// They are not policies, so that neither a tenant admin nor policy sync can write them.
package struct SharedIssuerStore: Sendable {
  /// By namespace and issuing region.
  package typealias Records = [NamespaceName: [String: SharedIssuer]]

  package static let prefix: String = "/shared-credentials/"

  private let metadata: any MetadataStore

  package init(_ metadata: any MetadataStore) { self.metadata = metadata }

  /// - Parameter only: nil for all namespaces.
  package func read(_ only: NamespaceName? = nil, logger: Logger) async throws -> Records {
    var records: Records = [:]
    for record in try await metadata.list(prefix: Self.prefix + (only.map { "\($0)/" } ?? "")) {
      let parts: [Substring] = record.key.dropFirst(Self.prefix.count).split(separator: "/")
      do {
        let namespace: NamespaceName = try NamespaceName(parts.dropLast().joined(separator: "/"))
        let issuer: SharedIssuer = try Self.decode(record)
        records[namespace, default: [:]][String(parts.last ?? "")] = issuer
      } catch {
        logger.error("ignoring unreadable shared credentials", metadata: ["key": record.key, "reason": "\(error)"])
      }
    }
    return records
  }

  /// Replaces a record by what `change` returns for it; nil stands for no record, or an unreadable one.
  package func update(_ region: String, in namespace: NamespaceName, _ change: (SharedIssuer?) -> SharedIssuer?)
    async throws
  {
    guard NamespaceName.isValidPart(region) else {
      throw PolicyError(.badRequest, "Invalid region \(region.shown): expected a cluster name")
    }
    _ = try await metadata.update("\(Self.prefix)\(namespace)/\(region)") { present in
      try change(present.flatMap { try? Self.decode($0) }).map { try PolicyJSON.encode($0) }
    }
  }

  func removeAll(in namespace: NamespaceName) async throws {
    for key in try await metadata.keys(prefix: "\(Self.prefix)\(namespace)/") {
      _ = try await metadata.update(key) { _ in nil }
    }
  }

  func removeAll(of region: String) async throws {
    for key in try await metadata.keys(prefix: Self.prefix) where key.hasSuffix("/\(region)") {
      _ = try await metadata.update(key) { _ in nil }
    }
  }

  private static func decode(_ record: MetadataRecord) throws -> SharedIssuer {
    try PolicyJSON.decode(SharedIssuer.self, from: record.value, what: "record at \(record.key)")
  }
}
