import Catalog
import ObjectStore
import Offload

/// The tiered storage settings that only the broker's configuration has. Policies cannot override them.
package struct TieredStorageConfiguration: Sendable {
  var engine: OffloadEngine.Configuration = .init()
  var addressing: ObjectStoreConfiguration.Addressing = .automatic
  var trustedCertificatesPath: String?
  var credentialsFile: String?
  var webIdentityTokenFile: String?
  var roleSessionName: String = ""
  var instanceMetadataURL: String = ""
  var sweepInterval: Duration = .seconds(6 * 3600)

  /// Refuses contradictions. An incomplete driver is allowed, because policies can complete it.
  func validate(_ fields: OffloadFields) throws {
    guard [credentialsFile != nil, webIdentityTokenFile != nil, !instanceMetadataURL.isEmpty].count(where: { $0 }) <= 1
    else {
      throw RegionError(
        "set only one of managedLedgerOffloadCredentialsFile, s3ManagedLedgerOffloadWebIdentityTokenFile and "
          + "s3ManagedLedgerOffloadInstanceMetadataUrl")
    }
    guard (fields[OffloadFields.role] == nil) == (webIdentityTokenFile == nil) else {
      throw RegionError("\(OffloadFields.role) and s3ManagedLedgerOffloadWebIdentityTokenFile must be set together")
    }
  }

  /// How to reach a place, with a policy's key or else with the broker's credentials.
  func store(at place: OffloadPlace, key: OffloadPolicy.Key?, role: String?) -> ObjectStoreConfiguration {
    let location: ObjectStoreConfiguration.Location =
      switch place.driver {
      case .s3: .s3(bucket: place.container, region: place.region, endpoint: place.endpoint)
      case .googleCloudStorage:
        .googleCloudStorage(bucket: place.container, region: place.region, endpoint: place.endpoint)
      case .azure: .azure(container: place.container, endpoint: place.endpoint)
      case .filesystem: .directory(place.container)
      }
    var store: ObjectStoreConfiguration = ObjectStoreConfiguration(
      location: location,
      credentials: key.map { .key(id: $0.id, secret: $0.secret) } ?? credentials(for: place.driver, role: role))
    (store.addressing, store.trustedCertificatesPath) = (addressing, trustedCertificatesPath)
    return store
  }

  private func credentials(for driver: OffloadDriver, role: String?) -> ObjectStoreCredentials {
    if let credentialsFile { return .file(path: credentialsFile, profile: nil) }
    guard driver == .s3 else { return .environment }
    if let webIdentityTokenFile, let role {
      let session: String? = roleSessionName.isEmpty ? nil : roleSessionName
      return .webIdentity(tokenFile: webIdentityTokenFile, role: role, sessionName: session, endpoint: nil)
    }
    return instanceMetadataURL.isEmpty ? .environment : .instance(endpoint: instanceMetadataURL)
  }
}
