import EventLoops
import Inputs

extension ObjectStoreConfiguration {
  private static let googleURL: String = "https://storage.googleapis.com"

  /// Throws if the names and URLs of a bucket or container can never be used.
  package func checkAddresses() throws(ObjectStoreError) {
    if case .instance(let url) = credentials { _ = try Endpoint(url) }
    switch location {
    case .directory: break
    case .s3(let bucket, let region, let url):
      _ = try S3Bucket(bucket, region: region, endpoint: url, addressing: addressing)
    case .googleCloudStorage(let bucket, let region, let url):
      _ = try S3Bucket(bucket, region: region, endpoint: url ?? Self.googleURL, addressing: addressing)
    case .azure(let container, let url):
      try Endpoint.checkName(container, of: "container")
      if let url { _ = try Endpoint(url) }
    }
  }

  /// Checks the configuration and returns its driver. It sends no request and reads no file.
  /// - Parameter environment: the process's environment variables, for credentials and proxies.
  package func open(on group: any EventLoopGroup, environment: [String: String]) throws(ObjectStoreError)
    -> any ObjectStore
  {
    func client(
      _ name: String, signer: any RequestSigner, region: String?,
      locate: @escaping @Sendable (AccessKey) throws -> Endpoint
    ) throws(ObjectStoreError) -> SignedClient {
      let proxies: ProxyVariables = try ProxyVariables(environment, isEnabled: usesProxyVariables)
      let loader: CredentialLoader = try CredentialLoader(
        self, region: region, environment: environment, proxies: proxies, group: group)
      return SignedClient(
        name: name, signer: signer, credentials: CredentialCache(group: group) { try await loader.load() },
        configuration: self, proxies: proxies, group: group, locate: locate)
    }

    func s3(_ scheme: String, _ name: String, region: String?, endpoint: String?) throws(ObjectStoreError) -> S3Store {
      let bucket: S3Bucket = try S3Bucket(name, region: region, endpoint: endpoint, addressing: addressing)
      let signer: SignatureV4 = SignatureV4(region: bucket.region)
      return S3Store(
        client: try client("\(scheme)://\(name)", signer: signer, region: bucket.region) { _ in bucket.endpoint })
    }

    switch location {
    case .directory(let path): return try DirectoryStore(path: path)
    case .s3(let bucket, let region, let endpoint): return try s3("s3", bucket, region: region, endpoint: endpoint)
    case .googleCloudStorage(let bucket, let region, let endpoint):
      return try s3("gs", bucket, region: region ?? "auto", endpoint: endpoint ?? Self.googleURL)
    case .azure(let container, let url):
      try Endpoint.checkName(container, of: "container")
      var configured: Endpoint?
      if let url { configured = try Endpoint(url) }
      let signed: SignedClient = try client("azure://\(container)", signer: SharedKeySignature(), region: nil) {
        [configured] key in
        // The name is not shown, in case the key was entered in its place.
        guard key.id.allSatisfy({ $0.isLetter || $0.isNumber }) else {
          throw ObjectStoreError(.denied, "invalid Azure account name: expected letters and digits")
        }
        var endpoint: Endpoint = try configured ?? Endpoint("https://\(key.id).blob.core.windows.net")
        endpoint.path += "/\(container)"
        return endpoint
      }
      return AzureStore(client: signed)
    }
  }
}
