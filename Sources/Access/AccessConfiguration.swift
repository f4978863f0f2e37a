import Credentials
import Transport

/// Who may come in, and do what. The table of settings says what each means.
package struct AccessConfiguration: Equatable, Sendable {
  /// Which name in a certificate is the role.
  package enum CertificateRole: String, CaseIterable, Sendable {
    case commonName = "CN", dnsName = "DNS", uri = "URI"

    func name(in certificate: TLSPeer) -> String? {
      let name: String? =
        switch self {
        case .commonName: certificate.commonName
        case .dnsName: certificate.dnsNames.first
        case .uri: certificate.uris.first
        }
      return name == "" ? nil : name
    }
  }

  package struct OpenID: Equatable, Sendable {
    package var issuers: [String] = []
    package var rules = TokenRules()
    package var needsHTTPS = true
    package var trustFile: String?
    package var timeouts: Issuer.Timeouts = .init()
    package var refreshAfter = Duration.seconds(64_800)
    package var expireAfter = Duration.seconds(86_400)
    package var refreshForUnknownKeyAfter = Duration.seconds(300)
  }

  package var authenticates = false
  package var authorizes = false
  package var onlyLogs = false
  package var guardsMetrics = false
  package var restrictsMetrics: Bool = false

  package var providers: [String] = []
  package var secretKeys = ""
  package var publicKeys = ""
  package var tokens = TokenRules()
  package var passwords = ""
  package var openID = OpenID()
  package var certificateRole = CertificateRole.commonName
  package var anonymousRole = ""
  package var checksOriginalProof = false
  package var timeToRefresh = Duration.seconds(60)

  package var authorizationProvider = "org.apache.pulsar.broker.authorization.PulsarAuthorizationProvider"
  package var superUsers: [String] = []
  package var observers: [String] = []
  package var proxies: [String] = []
  /// As `region=role`.
  package var replicators: [String] = []
  package var allowsWildcards = false

  /// How this broker says who it is.
  package var clientPlugin = ""
  package var clientParameters = ""

  package init() {}

  /// Why this broker's own credentials cannot be loaded; nil if they can, or if it has none. Blocks.
  package func ownCredentialProblem() -> String? {
    do { try ClientCredential(plugin: clientPlugin, parameters: clientParameters)?.checkLocally() } catch {
      return "\(error)"
    }
    return nil
  }
}
