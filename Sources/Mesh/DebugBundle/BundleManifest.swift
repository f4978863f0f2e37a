/// What a debug bundle contains and what it lacks: its `manifest.json`.
package struct BundleManifest: Codable, Sendable {
  package struct File: Codable, Sendable {
    package enum Status: String, Codable, Sendable {
      case collected
      /// Reduced to fit the size limit.
      case truncated
      /// The region's release does not have the route.
      case unsupported
      case failed
    }

    package var path: String
    package var status: Status
    package var reason: String?
    package var httpStatus: Int?
  }

  package struct Region: Codable, Sendable {
    package enum Status: String, Codable, Sendable {
      case complete
      /// At least one file failed.
      case partial
      case refused
      case unreachable
      /// Known only through other regions, because the command has no address for it.
      case notAsked
    }

    package var name: String
    package var adminUrl: String?
    package var status: Status
    package var reason: String?
    package var files: [File] = []
  }

  package var schemaVersion: Int = 1
  package var createdAtMs: Int64
  /// The version of the command that wrote the bundle.
  package var createdBy: String
  /// Whether every region that was asked is complete.
  package var isComplete: Bool
  package var regions: [Region]
  /// The files that describe the whole mesh.
  package var files: [File]
}
