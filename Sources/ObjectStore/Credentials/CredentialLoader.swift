import EventLoops
import Inputs

/// Loads credentials from their configured source, and from no other.
struct CredentialLoader: Sendable {
  private let configuration: ObjectStoreConfiguration
  private let environment: [String: String]
  /// The S3 region, or nil for Azure.
  private let region: String?
  private let proxies: ProxyVariables
  private let group: any EventLoopGroup

  init(
    _ configuration: ObjectStoreConfiguration, region: String?, environment: [String: String], proxies: ProxyVariables,
    group: any EventLoopGroup
  ) throws(ObjectStoreError) {
    (self.configuration, self.region, self.proxies, self.group) = (configuration, region, proxies, group)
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
    var origin: String = "\(configuration.credentials)"
    do {
      let key: AccessKey = try await load(from: configuration.credentials)
      guard let role = configuration.role else { return key }
      origin = "the role \(role)"
      let tokens: TokenService = try tokenService(for: role, url: nil)
      return try await service(tokens.endpoint, through: proxies).assume(
        role: role, with: key, region: tokens.region, sessionName: configuration.roleSessionName ?? "meridian")
    } catch let error as ObjectStoreError {
      throw ObjectStoreError(error.kind, "no credentials from \(origin): \(error.message)")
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
      return try await loadFromSourceInEnvironment()
    case .webIdentity(let tokenFile, let role, let sessionName, let url):
      return try await service(tokenService(for: role, url: url).endpoint, through: proxies)
        .assume(role: role, tokenFile: tokenFile, sessionName: sessionName ?? "meridian")
    case .instance(let url): return try await service(Endpoint(url), through: .unset).instanceRole()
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

  /// Uses the order of Amazon's libraries.
  private func loadFromSourceInEnvironment() async throws -> AccessKey {
    guard region != nil else { throw ObjectStoreError(.denied, "set \(keyNames)") }
    if let file = environment["AWS_WEB_IDENTITY_TOKEN_FILE"], let role = environment["AWS_ROLE_ARN"] {
      let session: String? = environment["AWS_ROLE_SESSION_NAME"]
      return try await load(from: .webIdentity(tokenFile: file, role: role, sessionName: session, endpoint: nil))
    }
    if let path = environment["AWS_SHARED_CREDENTIALS_FILE"] {
      return try await load(from: .file(path: path, profile: nil))
    }
    // The remaining sources have Amazon's credentials, which Google must not receive.
    guard case .s3 = configuration.location else {
      throw ObjectStoreError(.denied, "set \(keyNames), or AWS_SHARED_CREDENTIALS_FILE")
    }
    // This file is optional, and a service's home directory is often unreadable.
    if let home = environment["HOME"],
      let key = try? await load(from: .file(path: "\(home)/.aws/credentials", profile: nil))
    {
      return key
    }
    if let container = try ContainerService(environment: environment) {
      return try await service(container.endpoint, through: .unset).containerRole(from: container)
    }
    throw ObjectStoreError(
      .denied,
      "set \(keyNames), or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or AWS_SHARED_CREDENTIALS_FILE; there is "
        + "also no key in ~/.aws/credentials, and no container role")
  }

  private func tokenService(for role: String, url: String?) throws(ObjectStoreError) -> TokenService {
    try TokenService(
      role: role, url: url, brokerRegion: configuration.brokerRegion, bucketRegion: region, environment: environment)
  }

  private func service(_ endpoint: Endpoint, through proxies: ProxyVariables) -> TemporaryCredentials {
    TemporaryCredentials(
      service: ConnectionPool(endpoint, configuration: configuration, proxies: proxies, group: group),
      retries: RetryPolicy(configuration))
  }
}
