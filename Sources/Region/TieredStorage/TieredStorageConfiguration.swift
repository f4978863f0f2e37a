import Backup
import Catalog
import ObjectStore
import Offload

/// The tiered storage settings that only the broker's configuration has. Policies cannot override them.
package struct TieredStorageConfiguration: Sendable {
  var engine: OffloadEngine.Configuration = .init()
  var addressing: ObjectStoreConfiguration.Addressing = .automatic
  var trustedCertificatesPath: String?
  var usesProxyVariables: Bool = false
  var credentialsFile: String?
  var keyID: String = ""
  var keySecret: String = ""
  var webIdentityTokenFile: String?
  var roleSessionName: String = ""
  var instanceMetadataURL: String = ""
  var sweepInterval: Duration = .seconds(6 * 3600)

  /// Refuses contradictions. An incomplete driver is allowed, because policies can complete it.
  func validate(_ fields: OffloadFields) throws {
    let sources: [Bool] = [
      credentialsFile != nil, !keyID.isEmpty, webIdentityTokenFile != nil, !instanceMetadataURL.isEmpty,
    ]
    guard sources.count(where: { $0 }) <= 1 else {
      throw RegionError(
        "set only one of managedLedgerOffloadCredentialsFile, \(OffloadFields.keyID), "
          + "s3ManagedLedgerOffloadWebIdentityTokenFile and s3ManagedLedgerOffloadInstanceMetadataUrl")
    }
    guard keyID.isEmpty == keySecret.isEmpty else {
      throw RegionError("\(OffloadFields.keyID) and \(OffloadFields.keySecret) must be set together")
    }
    guard webIdentityTokenFile == nil || fields[OffloadFields.role] != nil else {
      throw RegionError("s3ManagedLedgerOffloadWebIdentityTokenFile requires \(OffloadFields.role)")
    }
  }

  /// Finds buckets, regions and URLs that can never be used. They do not stop a broker, because policies can replace them.
  func warnings(_ fields: OffloadFields) -> [String] {
    var problems: Set<String> = []
    for driver in OffloadDriver.allCases where driver != .filesystem {
      let isUsed: Bool = ["Bucket", "Region", "ServiceEndpoint"].contains { fields[driver.keys($0)[0]] != nil }
      guard isUsed || fields[OffloadFields.driver] == driver.rawValue else { continue }
      var completed: OffloadFields = fields
      completed[OffloadFields.driver] = driver.rawValue
      if driver.keys("Bucket").allSatisfy({ fields[$0] == nil }) {
        // The policy that brings the bucket may bring its endpoint too.
        let endpoint: String = "managedLedgerOffloadServiceEndpoint"
        completed["managedLedgerOffloadBucket"] = "bucket"
        completed[endpoint] = fields[endpoint] ?? "https://store"
      }
      do {
        let place: OffloadPlace = try OffloadPolicy(broker: completed).target().place
        try store(at: place, key: nil, broker: fields).checkAddresses()
      } catch {
        problems.insert("the tiered storage settings cannot be used: \(error)")
      }
    }
    return problems.sorted()
  }

  /// How to reach a place, with a policy's key or else with the broker's credentials.
  func store(at place: OffloadPlace, key: OffloadPolicy.Key?, broker: OffloadFields) -> ObjectStoreConfiguration {
    let role: String? = broker[OffloadFields.role]
    var store: ObjectStoreConfiguration = ObjectStoreConfiguration(
      location: .init(place),
      credentials: key.map { .key(id: $0.id, secret: $0.secret) } ?? credentials(for: place.driver, role: role))
    (store.addressing, store.trustedCertificatesPath) = (addressing, trustedCertificatesPath)
    store.usesProxyVariables = usesProxyVariables
    guard key == nil, place.driver == .s3 else { return store }
    store.brokerRegion = place.driver.keys("Region").compactMap { broker[$0] }.first
    if webIdentityTokenFile == nil { (store.role, store.roleSessionName) = (role, session) }
    return store
  }

  private var session: String? { roleSessionName.isEmpty ? nil : roleSessionName }

  private func credentials(for driver: OffloadDriver, role: String?) -> ObjectStoreCredentials {
    if let credentialsFile { return .file(path: credentialsFile, profile: nil) }
    if !keyID.isEmpty { return .key(id: keyID, secret: keySecret) }
    guard driver == .s3 else { return .environment }
    if let webIdentityTokenFile, let role {
      return .webIdentity(tokenFile: webIdentityTokenFile, role: role, sessionName: session, endpoint: nil)
    }
    return instanceMetadataURL.isEmpty ? .environment : .instance(endpoint: instanceMetadataURL)
  }
}
