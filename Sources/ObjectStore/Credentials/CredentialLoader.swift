import EventLoops
import Inputs

/// Loads credentials from their configured source, and from no other.
struct CredentialLoader: Sendable {
  private let configuration: ObjectStoreConfiguration
  private let environment: [String: String]
  /// The S3 region, or nil for Azure.
  private let region: String?
  private let group: any EventLoopGroup

  init(
    _ configuration: ObjectStoreConfiguration, region: String?, environment: [String: String], group: any EventLoopGroup
  ) throws(ObjectStoreError) {
    (self.configuration, self.region, self.group) = (configuration, region, group)
    self.environment = environment.mapValues { String($0.trimmed) }.filter { !$0.value.isEmpty }
    switch configuration.credentials {
    case .webIdentity where region == nil, .instance where region == nil:
      throw ObjectStoreError(
        .invalid, "Azure Blob Storage requires an account key, not web identity or an instance role")
    case .webIdentity(_, _, _, let url?), .instance(let url): _ = try Endpoint(url)
    case .key, .file, .environment, .webIdentity: break
    }
  }

  func load() async throws -> AccessKey {
    do {
      return try await load(from: configuration.credentials)
    } catch let error as ObjectStoreError {
      throw ObjectStoreError(error.kind, "no credentials from \(configuration.credentials): \(error.message)")
    }
  }

  private func load(from source: ObjectStoreCredentials) async throws -> AccessKey {
    switch source {
    case .key(let id, let secret):
      guard let key = AccessKey(id: String(id.trimmed), secret: String(secret.trimmed)) else {
        throw ObjectStoreError(.denied, "expected an ID without spaces, and a secret")
      }
      return key
    case .file(let path, let profile):
      let profile: String = profile ?? (region == nil ? nil : environment["AWS_PROFILE"]) ?? "default"
      let values: [String: String] = CredentialsFile.values(in: try await CredentialsFile.read(path), profile: profile)
      guard let key = key(in: { values[$0.lowercased()] }) else {
        throw ObjectStoreError(.denied, "expected \(keyNames) in the profile \(profile.shown)")
      }
      return key
    case .environment:
      if let key = key(in: { environment[$0] }) { return key }
      return try await load(from: sourceInEnvironment())
    case .webIdentity(let tokenFile, let role, let sessionName, let endpoint):
      let url: String =
        endpoint ?? environment["AWS_ENDPOINT_URL_STS"] ?? S3Bucket.amazonURL(of: "sts", in: region ?? "us-east-1")
      return try await service(url).assume(role: role, tokenFile: tokenFile, sessionName: sessionName ?? "meridian")
    case .instance(let endpoint): return try await service(endpoint).instanceRole()
    }
  }

  private var keyNames: String {
    region == nil ? "AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_ACCESS_KEY" : "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
  }

  private func key(in value: (String) -> String?) -> AccessKey? {
    guard region != nil else {
      return AccessKey(
        id: value("AZURE_STORAGE_ACCOUNT"), secret: value("AZURE_STORAGE_ACCESS_KEY") ?? value("AZURE_STORAGE_KEY"))
    }
    return AccessKey(
      id: value("AWS_ACCESS_KEY_ID"), secret: value("AWS_SECRET_ACCESS_KEY"), sessionToken: value("AWS_SESSION_TOKEN"))
  }

  private func sourceInEnvironment() throws(ObjectStoreError) -> ObjectStoreCredentials {
    guard region != nil else { throw ObjectStoreError(.denied, "set \(keyNames)") }
    if let file = environment["AWS_WEB_IDENTITY_TOKEN_FILE"], let role = environment["AWS_ROLE_ARN"] {
      return .webIdentity(tokenFile: file, role: role, sessionName: environment["AWS_ROLE_SESSION_NAME"], endpoint: nil)
    }
    if let path = environment["AWS_SHARED_CREDENTIALS_FILE"] { return .file(path: path, profile: nil) }
    throw ObjectStoreError(
      .denied, "set \(keyNames), or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or AWS_SHARED_CREDENTIALS_FILE")
  }

  private func service(_ url: String) throws(ObjectStoreError) -> TemporaryCredentials {
    TemporaryCredentials(
      service: ConnectionPool(try Endpoint(url), configuration: configuration, group: group),
      retries: RetryPolicy(configuration))
  }
}
