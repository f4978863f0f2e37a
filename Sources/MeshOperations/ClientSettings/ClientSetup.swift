import AdminClient
import Catalog
import EventLoops
import Failover
import Inputs
import PulsarClient
import PulsarWire
import Telemetry
import Transport

/// What a client needs to reach every region of a namespace: what `meridian failover client-config --json` prints.
package struct ClientSetup: Encodable, Sendable {
  package struct Region: Encodable, Sendable {
    package let name: String
    package let serviceUrl: String
  }

  /// Where applications find their token. The file is not read.
  package struct TokenFile: Sendable {
    let path: String
    /// For settings that need a URL.
    let absolute: String

    package init(path: String, absolute: String) { (self.path, self.absolute) = (path, absolute) }
  }

  package let namespace: String
  package let regions: [Region]
  package let serviceUrl: String
  /// The URL of the load balancer; nil without one.
  package let balancerUrl: String?
  /// Nil if the clients do not use TLS.
  package let trustFile: String?
  /// Source code, by language.
  package private(set) var settings: [String: String] = [:]
  /// The timeouts of `settings`, by the keys of Java's `ClientConfigurationData`.
  package let java: [String: Int]
  /// The timeouts of `settings`, by the keywords of `pulsar.Client`.
  package let python: [String: Int]
  /// What a client library cannot set.
  package private(set) var notes: [String] = []
  package private(set) var warnings: [String] = []

  /// Writes the trust bundle, and tests it against each region.
  /// - Parameter balancer: where clients will reach HAProxy, which need not run yet.
  package init(
    of namespace: NamespaceName, in mesh: FailoverMesh, trustFile: String, tokenFile: TokenFile, balancer: HostText?,
    group: any EventLoopGroup
  ) async throws {
    self.namespace = namespace.description
    let survey: FailoverSurvey = try await mesh.survey(of: namespace)
    guard survey.unreachable.isEmpty else {
      throw MeshError(
        lines: survey.unreachable.map { "region \($0) is unreachable: \($1)" }.sorted()
          + ["Nothing was written, because the settings must cover every region."])
    }
    let clients: [RegionClient] = mesh.clients(of: namespace)
    guard clients.count > 1 else {
      throw MeshError("namespace \(namespace) is not replicated to another Meridian region")
    }
    var addresses: [BrokerAddress] = []
    for client in clients {
      addresses.append(try await client.state(of: namespace).clientAddress(seenFrom: client.endpoint))
    }
    let usesTLS: Bool = addresses.allSatisfy { !$0.serviceURLTLS.isEmpty }
    regions = zip(clients, addresses).map {
      Region(name: $0.name, serviceUrl: usesTLS ? $1.serviceURLTLS : $1.serviceURL)
    }
    guard !regions.contains(where: \.serviceUrl.isEmpty) else {
      throw MeshError(
        "the regions have no scheme in common: all need a pulsar+ssl:// address, or all a pulsar:// address")
    }
    let hosts: [RegionHost] = try zip(clients, addresses).flatMap {
      try RegionHost.all(of: $0.name, at: $1, usesTLS: usesTLS)
    }
    var values = ClientSettings(namespace: namespace, hosts: hosts, activeRegion: survey.home.region)
    values.balancer = try balancer.map { try Self.endpoint(ofBalancer: $0, before: hosts, usesTLS: usesTLS) }
    (serviceUrl, balancerUrl) = (values.urlOfAllRegions, values.balancer?.url)
    self.trustFile = usesTLS ? trustFile : nil
    let isAutomatic: Bool = survey.states.values.contains { $0.auto?.isDisabled == false }
    let timeouts: ClientTimeouts = isAutomatic ? .automatic : .manual
    (java, python) = (timeouts.java, timeouts.python)
    let watch: PythonRegionWatch? =
      isAutomatic ? PythonRegionWatch(of: namespace, at: addresses, usesTLS: usesTLS) : nil
    if isAutomatic {
      notes.append(
        "Python cannot set a keep-alive interval or a maximum backoff, so it needs up to a minute to notice dropped packets. "
          + (watch == nil
            ? "Give every region an HTTP address to get settings that avoid this."
            : "ActiveRegion avoids this if the application can reach the regions' HTTP ports."))
    }
    notes.append(
      "Java's ActiveRegion polls the regions' HTTP ports. If it cannot reach them, it only leaves a host that is down.")
    notes.append(
      balancer == nil
        ? "Rust, Flink, Spark and Pulsar's connectors need one address for all regions. For their settings, add --address."
        : "Redirects bypass HAProxy, so its clients must also be able to reach each region.")
    if usesTLS {
      try await Self.writeBundle(of: clients, to: trustFile)
      notes.append(
        "Java's ControlledClusterFailover ignores tlsTrustCertsFilePath. If you use it, import the CA certificate of the "
          + "region or witness that it polls into a trust store with keytool, and set javax.net.ssl.trustStore and "
          + "javax.net.ssl.trustStorePassword.")
    }
    try await checkAddresses(of: hosts, group: group)
    let needsToken: Bool = try await checkCredentials(of: clients, namespace)
    if survey.home.region == nil {
      warnings.append(
        "All regions are active, so this URL spreads clients over them. Run first: meridian failover run \(namespace) --to REGION"
      )
    }
    (values.trustFile, values.token) = (self.trustFile, needsToken ? tokenFile : nil)
    (values.timeouts, values.watch) = (timeouts, watch)
    for language in ClientLanguage.allCases { settings[language.rawValue] = language.source(values) }
  }

  static func endpoint(ofBalancer given: HostText, before hosts: [RegionHost], usesTLS: Bool) throws
    -> RegionHost.Endpoint
  {
    let address = HostText(host: given.host, port: given.port ?? (usesTLS ? 6651 : 6650))
    if let host = hosts.first(where: { $0.service.address == address }) {
      throw MeshError("\(address) is the address of region \(host.region): expected the address of the load balancer")
    }
    if let host = hosts.first(where: { $0.web == nil }) {
      throw MeshError(
        "region \(host.region) has no HTTP address for HAProxy's health check: add one to its publicServiceUrls")
    }
    return RegionHost.Endpoint(scheme: usesTLS ? "pulsar+ssl" : "pulsar", address: address)
  }

  /// A region announces its next CA too. A proxy can have another CA, which only the operator's context shows.
  private static func writeBundle(of clients: [RegionClient], to path: String) async throws {
    var announced: [String] = []
    for client in clients {
      announced += try await client.get(AdminPath.meridian(["trust"]), as: RegionTrust.self).authorities.map(\.pem)
    }
    try await NIOThreadPool.singleton.runIfActive { [announced] in
      var all: [AuthorityCertificate] = try announced.map { try AuthorityCertificate(pem: $0) }
      for file in clients.compactMap(\.endpoint.identity.tls.trustRootsFile) {
        all += try LibraryCertificate.chain(in: file).map { try AuthorityCertificate($0) }
      }
      var seen: Set<String> = []
      try PrivateFile.write(
        all.filter { seen.insert($0.fingerprint).inserted }.map(\.pem).joined(), to: path, mode: 0o644)
    }
  }

  private mutating func checkAddresses(of hosts: [RegionHost], group: any EventLoopGroup) async throws {
    var options: ConnectionOptions = ConnectionOptions()
    options.connectionTimeout = .seconds(5)
    options.tls = try await NIOThreadPool.singleton.runIfActive { [trustFile] in
      try trustFile.map { try TLSContext(TLSConfiguration(trustRootsFile: $0), role: .client) }
    }
    for region in regions {
      if let error = await Self.failure(toReach: region.serviceUrl, options, group) {
        warnings.append("Failed to connect to \(region.name) at \(region.serviceUrl) from this machine: \(error)")
      } else if let balancerUrl, trustFile != nil {
        try await checkName(of: balancerUrl, at: hosts.filter { $0.region == region.name }, options, group)
      }
    }
  }

  /// A standby's certificate is otherwise first verified in a failover.
  private mutating func checkName(
    of url: String, at hosts: [RegionHost], _ options: ConnectionOptions, _ group: any EventLoopGroup
  ) async throws {
    for host in hosts {
      var options: ConnectionOptions = options
      options.proxy = try ServiceAddress(host.service.url)
      guard let error = await Self.failure(toReach: url, options, group) else { continue }
      // A proxy knows no broker of that name, but has then completed the handshake.
      if case PulsarClientError.broker = error { continue }
      var text: String = "Clients of \(url) cannot use \(host.region) at \(host.service.address): \(error)"
      if case PulsarClientError.tls = error {
        text += ". Add the name to its certificates: EXTRA_CERT_NAMES on a site, certificates.extraNames in the chart."
      }
      warnings.append(text)
    }
  }

  private static func failure(toReach url: String, _ options: ConnectionOptions, _ group: any EventLoopGroup) async
    -> (any Error)?
  {
    do {
      let connection: PulsarConnection = try await PulsarConnection.connect(
        to: ServiceAddress(url), options: options, on: group.any(), logger: Logger(label: "failover")
      ).get()
      connection.eventLoop.execute { connection.close() }
      return nil
    } catch PulsarClientError.broker(.authenticationError, _) {
      return nil
    } catch {
      return error
    }
  }

  /// Returns whether any region requires credentials.
  private mutating func checkCredentials(of clients: [RegionClient], _ namespace: NamespaceName) async throws -> Bool {
    var (known, isSecured, doubtful): ([RegionCredentials], Bool, Bool) = ([], false, false)
    for client in clients {
      if try await client.settings()["authenticationEnabled"] == "true" { isSecured = true }
      if let region = try await client.credentials(of: namespace) { known.append(region) } else { doubtful = true }
    }
    for region in known {
      if known.contains(where: { !$0.refusedKinds(of: region).isEmpty }) { doubtful = true }
      warnings += region.offer.credentials.unshared.map { "\(region.name) cannot share \($0)." }
    }
    if isSecured, doubtful {
      warnings.append(
        "The regions may refuse each other's credentials. Run: meridian replication enable \(namespace) --regions "
          + "\(clients.map(\.name).joined(separator: ",")) --share-credentials")
    }
    return isSecured
  }
}
