import Bytes
import Catalog
import Inputs

/// The state of a region before it is joined with others.
struct JoiningRegion: Sendable {
  var name: String
  /// Where its admin API was reached.
  var adminURL: ServiceURLText
  /// Its record of itself.
  var own: ClusterData
  /// The TLS files of the broker that answered. Only earlier releases need them in a cluster record.
  var certificates: Certificates?
  /// Its CAs; nil for an earlier release or Apache Pulsar, which store no peers.
  var trust: RegionTrust?
  /// Its brokers, at the addresses of `listener`.
  var brokers: [BrokerAddress] = []
  var listener: String?
  /// The value of `--link-url` for this region.
  var linkURL: String?
  /// Its records of the other regions.
  var clusters: NameMap<ClusterData> = [:]
  var peers: [String: PeerRegion] = [:]
  /// The tenants and namespaces to join, as far as they exist here.
  var tenants: NameMap<TenantInfo> = [:]
  var namespaces: [NamespaceName: NamespacePolicies] = [:]
  var topicPolicies: [NamespaceName: [TopicPolicyEntry]] = [:]
  var homes: [NamespaceName: NamespaceHome] = [:]
  /// The regions that a superuser's residency rule denies. Read only where a ``StandbyStart`` needs them.
  var enforcedDeny: [NamespaceName: [String]] = [:]
  var authentication = Authentication()
  /// The clusters that it knows as witnesses, which includes itself if it is one; nil if its release has none.
  var witnesses: [String]?
  /// What must stay as it is in its records of the other regions.
  var preserved: Preserved = .nothing

  var isWitness: Bool { witnesses?.contains(name) == true }

  enum Preserved: Sendable { case nothing, addresses, addressesAndTrust }

  /// What the region requires of links, and what its own links present.
  struct Authentication: Sendable {
    /// Whether a certificate from a CA that it trusts for clients is enough to connect.
    var acceptsCertificates = true
    /// Whether a link that connects in this way has a role, which needs a grant.
    var needsGrants = false
    /// Whether its brokers have a credential that they send unless told otherwise.
    var hasOwnCredential = false

    init() {}

    /// - Parameter settings: under Pulsar's names.
    init(_ settings: [String: String]) {
      hasOwnCredential = settings["brokerClientAuthenticationPlugin", default: ""] != ""
      guard settings["authenticationEnabled"] == "true" else { return }
      acceptsCertificates =
        settings["authenticationProviders", default: ""].lowercased().contains("tls")
        && settings["tlsRoleSource", default: "CN"] == "CN"
      needsGrants = acceptsCertificates && settings["authorizationEnabled"] == "true"
    }
  }

  struct Certificates: Sendable, Equatable {
    var chain: String
    var key: String
    var trusted: String
  }

  /// The address fields of another region's record of this one.
  func addresses() throws(MeshError) -> ClusterData {
    var record = ClusterData(serviceUrl: own.serviceUrl, serviceUrlTls: own.serviceUrlTls, brokerServiceUrl: nil)
    guard let address = own.brokerServiceUrlTls, !address.isEmpty else {
      throw MeshError("region \(name) has no TLS port; links between regions require TLS")
    }
    record.brokerServiceUrlTls = address
    // A link that knows every broker survives the loss of any one.
    let hosts = brokers.map { $0.serviceURLTLS.trimmingPrefix("pulsar+ssl://") }
    if hosts.count > 1 || hosts.count == 1 && (listener != nil || brokers[0].serviceURLTLS != address) {
      guard !hosts.contains("") else {
        throw MeshError(
          """
          a broker in region \(name) advertises no TLS address that other regions can connect to; choose another \
          --listener
          """)
      }
      record.serviceUrl = brokers[0].webServiceURL.isEmpty ? nil : brokers[0].webServiceURL
      if !brokers[0].webServiceURLTLS.isEmpty { record.serviceUrlTls = brokers[0].webServiceURLTLS }
      // For a scheme that the listener lacks, a broker reports its internal address, which other regions cannot reach.
      let linkHost = host(of: brokers[0].serviceURLTLS)
      if listener != nil, [record.serviceUrl, record.serviceUrlTls].contains(where: { host(of: $0) == linkHost }) {
        if host(of: record.serviceUrl) != linkHost { record.serviceUrl = nil }
        if host(of: record.serviceUrlTls) != linkHost { record.serviceUrlTls = nil }
      }
      record.brokerServiceUrlTls = "pulsar+ssl://" + hosts.joined(separator: ",")
      record.listenerName = listener
    } else if let seen = adminURL.endpoints.first, !Self.isThisMachine(seen.host),
      let told = try? ServiceURLText.read(address, schemes: [.init("pulsar+ssl", port: 6651)]).endpoints.first,
      Self.isThisMachine(told.host)
    {
      // It advertises `localhost`, as in a container. Other regions reach it at the host of its admin API.
      let admin = "\(adminURL.scheme)://\(HostText(host: seen.host, port: seen.port))"
      record.serviceUrl = adminURL.scheme == "http" ? admin : nil
      record.serviceUrlTls = adminURL.scheme == "https" ? admin : nil
      record.connectOnly(to: "pulsar+ssl://\(HostText(host: seen.host, port: told.port))")
    }
    if let linkURL, linkURL != record.brokerServiceUrlTls {
      (record.brokerServiceUrlTls, record.proxyServiceUrl, record.proxyProtocol) = (linkURL, nil, nil)
      if brokers.count <= 1, listener == nil, !linkURL.contains(",") { record.connectOnly(to: linkURL) }
    }
    return record
  }

  private func host(of url: String?) -> String? {
    url.flatMap { try? ServiceURLText.read($0, schemes: ListenerAddress.allSchemes) }?.endpoints.first?.host
  }

  static func isThisMachine(_ host: String) -> Bool {
    host.lowercased() == "localhost" || host == "::1" || IPAddressText.isVersion4(host) && host.hasPrefix("127.")
  }
}

extension ClusterData {
  /// Sends every connection of a link to one address, whichever address a lookup returns.
  fileprivate mutating func connectOnly(to url: String) {
    (brokerServiceUrlTls, proxyServiceUrl, proxyProtocol) = (url, url, "SNI")
  }
}
