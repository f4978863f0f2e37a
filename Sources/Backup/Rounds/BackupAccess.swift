import Catalog
import ObjectStore

/// How a broker reaches the stores and key files that backup policies specify. The simulator provides its own.
package struct BackupAccess: Sendable {
  /// Returns the whole bucket or directory, to which `BackupLocation.prefix` still applies. The caller does not close it.
  package let openStore: @Sendable (BackupLocation) throws -> any ObjectStore
  package let readKeyFile: @Sendable (_ path: String) async throws -> String

  package init(
    openStore: @escaping @Sendable (BackupLocation) throws -> any ObjectStore,
    readKeyFile: @escaping @Sendable (_ path: String) async throws -> String
  ) {
    (self.openStore, self.readKeyFile) = (openStore, readKeyFile)
  }
}

extension ObjectStoreConfiguration.Location {
  package init(_ place: OffloadPlace) {
    switch place.driver {
    case .s3: self = .s3(bucket: place.container, region: place.region, endpoint: place.endpoint)
    case .googleCloudStorage:
      self = .googleCloudStorage(bucket: place.container, region: place.region, endpoint: place.endpoint)
    case .azure: self = .azure(container: place.container, endpoint: place.endpoint)
    case .filesystem: self = .directory(place.container)
    }
  }
}
