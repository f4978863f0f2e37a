/// Where a driver gets its credentials. They are loaded on first use, and again when they expire or are rejected.
package enum ObjectStoreCredentials: Hashable, Sendable, CustomStringConvertible {
  /// An access key, as given in an offload policy. For Azure, the account's name and key.
  case key(id: String, secret: String)
  /// A file in the format of `~/.aws/credentials`. Without a profile, `AWS_PROFILE` or `default` is used. For Azure, it
  /// contains `AZURE_STORAGE_ACCOUNT=` and `AZURE_STORAGE_ACCESS_KEY=` lines.
  case file(path: String, profile: String?)
  /// The first of these that is set: `AWS_ACCESS_KEY_ID` with `AWS_SECRET_ACCESS_KEY`, `AWS_WEB_IDENTITY_TOKEN_FILE` with
  /// `AWS_ROLE_ARN`, `AWS_SHARED_CREDENTIALS_FILE`, `~/.aws/credentials`, the variables of a container's role. For Azure,
  /// `AZURE_STORAGE_ACCOUNT` with `AZURE_STORAGE_ACCESS_KEY`. It never falls back to the instance metadata service.
  case environment
  /// Exchanges the token in a file for temporary credentials. Without an endpoint, `AWS_ENDPOINT_URL_STS` or Amazon's
  /// regional Security Token Service is used.
  case webIdentity(tokenFile: String, role: String, sessionName: String?, endpoint: String?)
  /// The role of an EC2 instance, from the metadata service (IMDSv2) at this URL. There is no default URL.
  case instance(endpoint: String)

  package var description: String {
    switch self {
    case .key: "the configured access key"
    case .file(let path, _): "the file \(path)"
    case .environment: "the environment"
    case .webIdentity(let tokenFile, _, _, _): "the web identity token \(tokenFile)"
    case .instance(let endpoint): "the instance metadata service \(endpoint)"
    }
  }
}
