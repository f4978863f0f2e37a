import EventLoops

/// Says where an object store is and how to authenticate to it.
package struct ObjectStoreConfiguration: Hashable, Sendable {
  package enum Location: Hashable, Sendable {
    /// An absolute path.
    case directory(String)
    /// Amazon S3 or a compatible store. Without an endpoint it is Amazon's; without a region, `us-east-1`.
    case s3(bucket: String, region: String?, endpoint: String?)
    /// Google Cloud Storage through its S3 API, with HMAC keys. The default endpoint is Google's.
    case googleCloudStorage(bucket: String, region: String?, endpoint: String?)
    /// Azure Blob Storage. The account is the ID of the credentials, and determines the default endpoint.
    case azure(container: String, endpoint: String?)
  }

  /// Where an S3 request names its bucket.
  package enum Addressing: String, Hashable, Sendable {
    /// Virtual-host addressing for Amazon's endpoints if the bucket's name allows it, and otherwise path addressing.
    case automatic
    case path
    case virtualHost = "virtual-host"
  }

  package var location: Location
  package var credentials: ObjectStoreCredentials
  /// The ARN of a role that is assumed with `credentials`.
  package var role: String?
  package var roleSessionName: String?
  /// The AWS region in the broker's own settings. Its Security Token Service is preferred.
  package var brokerRegion: String?
  /// Whether `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` apply.
  package var usesProxyVariables: Bool = false
  package var addressing: Addressing = .automatic
  /// A PEM file of certificate authorities. Nil uses the system's.
  package var trustedCertificatesPath: String?
  /// The time that an attempt may take, plus a second for each 256 KiB that it transfers.
  package var requestTimeout: TimeAmount = .seconds(30)
  /// How often a request is sent before a temporary failure is reported.
  package var attempts: Int = 4
  /// The longest backoff before the second attempt. It doubles with each attempt.
  package var backoff: TimeAmount = .milliseconds(200)

  package init(location: Location, credentials: ObjectStoreCredentials = .environment) {
    (self.location, self.credentials) = (location, credentials)
  }
}
