import AdminClient
import Catalog
import EventLoops
import Failover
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

  package let namespace: String
  package let regions: [Region]
  package let serviceUrl: String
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
  /// - Parameter tokenFile: only appears in the settings.
  package init(
    of namespace: NamespaceName, in mesh: FailoverMesh, trustFile: String, tokenFile: String, group: any EventLoopGroup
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
    let scheme: String = usesTLS ? "pulsar+ssl://" : "pulsar://"
    serviceUrl =
      scheme + regions.map { $0.serviceUrl.trimmingPrefix(scheme).prefix { $0 != "/" } }.joined(separator: ",")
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
    if usesTLS {
      try await Self.writeBundle(of: clients, to: trustFile)
      notes.append(
        "Java's ControlledClusterFailover ignores tlsTrustCertsFilePath. If you use it, import the CA certificate of the "
          + "region or witness that it polls into a trust store with keytool, and set javax.net.ssl.trustStore and "
          + "javax.net.ssl.trustStorePassword.")
    }
    try await checkAddresses(group: group)
    let needsToken: Bool = try await checkCredentials(of: clients, namespace)
    if survey.home.region == nil {
      warnings.append(
        "All regions are active, so this URL spreads clients over them. Run first: meridian failover run \(namespace) --to REGION"
      )
    }
    for language in ClientLanguage.allCases {
      settings[language.rawValue] = language.settings(
        url: serviceUrl, trustFile: self.trustFile, tokenFile: needsToken ? tokenFile : nil, timeouts: timeouts,
        watch: watch)
    }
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

  private mutating func checkAddresses(group: any EventLoopGroup) async throws {
    var options: ConnectionOptions = ConnectionOptions()
    options.connectionTimeout = .seconds(5)
    options.tls = try await NIOThreadPool.singleton.runIfActive { [trustFile] in
      try trustFile.map { try TLSContext(TLSConfiguration(trustRootsFile: $0), role: .client) }
    }
    for region in regions {
      do {
        let connection: PulsarConnection = try await PulsarConnection.connect(
          to: ServiceAddress(region.serviceUrl), options: options, on: group.any(), logger: Logger(label: "failover")
        ).get()
        connection.eventLoop.execute { connection.close() }
      } catch PulsarClientError.broker(.authenticationError, _) {
        continue
      } catch {
        warnings.append("Failed to connect to \(region.name) at \(region.serviceUrl) from this machine: \(error)")
      }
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
